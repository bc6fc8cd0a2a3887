import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { inspect } from 'node:util';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { serve, type Served, type ServeOptions } from 'maelstate/service';
import pg from 'pg';
import { createMachine } from 'xstate';
import { eventually } from '../../support/wait-until.ts';
import { Database } from '../../../src/actors/postgres/connection/database.ts';
import { Lease } from '../../../src/actors/postgres/tables/lease.ts';
import { prepareSchema } from '../../../src/actors/postgres/tables/schema.ts';
import order from '../../examples/marketplace/order.ts';
import shipment from '../../examples/marketplace/shipment.ts';
import * as warehouse from '../../examples/marketplace/warehouse.ts';
import { account } from '../../support/postgres/account.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { PostgresServer } from '../../support/postgres/postgres-server.ts';

const deposit = { type: 'deposit' } as const;

/** The ErrorResponse message that older versions of PgBouncer send when they lose their server connection. */
const POOLER_ERROR = 'E\0\0\0\u0029SERROR\0C08P01\0Mserver conn crashed?\0\0';

const describeWithOpenssl =
  spawnSync('openssl', ['version']).status === 0 ? describe : describe.skip;

const post = (service: Served, path: string, event: object) =>
  service.fetch(
    new Request(`http://localhost${path}`, { method: 'POST', body: JSON.stringify(event) }),
    () => true,
  );

const getReadiness = async (service: Served): Promise<any> =>
  (await service.fetch(new Request('http://localhost/ready'))).json();

test.each<[ServeOptions, RegExp]>([
  [{ postgres: '' }, /undefined or empty/],
  [{ postgres: 'localhost' }, /Invalid postgres/],
  [{ postgres: 'postgres://app:hunter2@127.0.0.1:1,127.0.0.1:2/db' }, /several hosts/],
  [{ postgres: 'postgres://app:hunter2@localhost,127.0.0.1/db' }, /several hosts/],
  [{ postgres: 'postgres://app:hunter2@/db?host=localhost,127.0.0.1' }, /several hosts/],
  [{ postgres: 'postgres://app:hunter2@127.0.0.1/db', leaseTimeout: 10 }, /Invalid leaseTimeout/],
  [{ cacheSize: 1 }, /cacheSize requires postgres/],
  [{ postgres: 'postgres://app:1/hunter2@127.0.0.1/db' }, /Percent-encode/],
  [{ postgres: 'postgres://app:hunter2@127.0.0.1/db', postgresSchema: 'a"b' }, /postgresSchema/],
  [{ postgres: 'postgres://app:hunter2@127.0.0.1/db', nodes: ['n0'] }, /cannot be combined/],
])('serve rejects the options %j without showing the password', async (options, message) => {
  const error = await serve(account, options).catch((thrown: Error) => thrown);
  expect(inspect(error)).toMatch(message);
  expect(inspect(error)).not.toContain('hunter2');
});

test('serve rejects machines that would share their rows in PostgreSQL', async () => {
  const options = { postgres: 'invalid' };
  await expect(serve({ a: account, b: account }, options)).rejects.toThrow('same machine ID');
  await expect(serve(createMachine({}), options)).rejects.toThrow('machine with an ID');
});

describeOnPostgres('the PostgreSQL back end', () => {
  const cleanups: (() => unknown)[] = [];
  let server: PostgresServer;
  let schemaCount = 0;
  let schema: string;
  beforeAll(async () => void (server = await PostgresServer.start()));
  beforeEach(() => void (schema = `s${++schemaCount}`));
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
  });
  afterAll(() => server.stop());

  async function start(options?: ServeOptions) {
    const service = await serve(account, {
      postgres: server.getUrl(),
      postgresSchema: schema,
      totalTimeoutMs: 30_000,
      log: () => {},
      ...options,
    });
    cleanups.push(() => service.close());
    return service;
  }

  /** Starts a TCP proxy to the server. `intercept` can take over a connection when the client sends a chunk. */
  async function startProxy(
    intercept: (chunk: Buffer) => 'drop response' | Promise<void> | void,
    replacement = '',
  ) {
    const proxy = createServer((client) => {
      const upstream = connect(server.port, '127.0.0.1');
      let dropsResponse = false;
      let forwarded = Promise.resolve();
      client.on('data', (chunk: Buffer) => {
        const action = intercept(chunk);
        dropsResponse ||= action === 'drop response';
        forwarded = forwarded.then(() => action).then(() => void upstream.write(chunk));
      });
      upstream.on('data', (chunk: Buffer) => {
        // The server sends ReadyForQuery after the commit.
        if (!dropsResponse) client.write(chunk);
        else if (chunk.includes('Z\0\0\0\u0005')) client.end(replacement);
      });
      client.on('error', () => {}).on('close', () => forwarded.then(() => upstream.end()));
      upstream.on('error', () => {}).on('close', () => client.destroy());
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    cleanups.push(() => proxy.close());
    return server.getUrl(undefined, (proxy.address() as AddressInfo).port);
  }

  async function openLease(processId: string) {
    const database = await Database.open(server.getUrl(), 'postgres');
    cleanups.push(() => database.close());
    await prepareSchema(database, schema);
    const lease = new Lease(
      { database, schema, machine: 'account', leaseName: 'account', processId },
      3000,
    );
    await lease.register();
    return lease;
  }

  test("leaves no statement waiting on the server while the machine's row is locked", async () => {
    const lease = await openLease('owner');
    const { seq = NaN } = (await lease.acquire()) ?? {};
    const blocker = new pg.Client(server.getUrl());
    await blocker.connect();
    cleanups.push(() => blocker.end());
    await blocker.query(`BEGIN; SELECT FROM ${schema}.machines FOR UPDATE`);
    expect(await lease.write(seq, 0, {})).toMatchObject({ stage: 'lease', code: '55P03' });
    const attempts = await Promise.allSettled([lease.renew(0), lease.acquire(), lease.release()]);
    for (const attempt of attempts)
      expect(attempt).toMatchObject({ reason: { isTransient: true } });
    const waiting = `SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'`;
    await eventually(async () => expect(await server.query(waiting)).toEqual([]));
  });

  test('responds to the right request when a drop request has the message ID of a send request', async () => {
    const service = await start();
    for (let round = 0; round < 3; round++) {
      const responses = await Promise.all([
        post(service, '/drop', { id: 'a' }),
        post(service, '/account/a', deposit),
      ]);
      expect(await Promise.all(responses.map((response) => response.json()))).toMatchObject([
        { events: 0 },
        { context: { balance: round + 1 } },
      ]);
    }
  });

  test('delivers events between machines that share a schema', async () => {
    const options = { postgres: server.getUrl(), postgresSchema: schema, totalTimeoutMs: 30_000 };
    const market = await serve({ order, shipment, warehouse }, { ...options, log: () => {} });
    cleanups.push(() => market.close());
    await market.warehouse.start('lima', { stock: 1 });
    await market.order.send('1', { type: 'buy', city: 'lima' });
    await market.order.waitFor('1', 'delivered');
    expect(await server.query(`SELECT machine, id FROM ${schema}.actors ORDER BY 1`)).toEqual([
      { machine: 'order', id: '1' },
      { machine: 'shipment', id: '1' },
      { machine: 'warehouse', id: 'lima' },
    ]);
  });

  describeWithOpenssl('over TLS', () => {
    test('connects only if it can verify the certificate', async () => {
      const certificate = await server.enableTls();
      const postgres = `${server.getUrl().replace('127.0.0.1', 'localhost')}?sslmode=verify-full`;
      await expect(start({ postgres })).rejects.toThrow('Check sslmode and sslrootcert');
      const service = await start({ postgres: `${postgres}&sslrootcert=${certificate}` });
      expect((await service.send('a', deposit)).context.balance).toBe(1);
      expect(await server.query('SELECT FROM pg_stat_ssl WHERE ssl')).not.toEqual([]);
    });
  });

  test('fences the writes and renewals of a replaced owner', async () => {
    const former = await openLease('former');
    const current = await openLease('current');
    const write = async (lease: Lease, seq: number, data: string) =>
      (await lease.write(seq, 0, { entries: [['k', data]] })).stage ?? 'committed';
    const { seq: formerSeq = NaN } = (await former.acquire()) ?? {};
    await server.query(`UPDATE ${schema}.machines SET lease_until = '-infinity'`);
    const { seq = NaN } = (await current.acquire()) ?? {};
    expect(await write(current, seq, 'first')).toBe('committed');
    expect(await write(current, seq + 1, 'latest')).toBe('committed');

    expect(await write(former, formerSeq, 'stale')).toBe('fenced');
    expect(await write(former, seq + 2, 'wrong owner')).toBe('fenced');
    expect(await write(current, seq, 'delayed duplicate')).toBe('fenced');
    expect(await former.renew(0)).toBeUndefined();
    for (const _ of ['first', 'repeated'])
      expect(await current.settle(seq + 2)).toEqual({ seq: seq + 4, hasCommitted: false });
    expect(await write(current, seq + 2, 'settled as lost')).toBe('fenced');
    expect(await server.query(`SELECT data FROM ${schema}.entries`)).toEqual([{ data: 'latest' }]);
  });

  test('a stalled owner neither overwrites nor hides the writes of its successor', async () => {
    let stall: Promise<void> | undefined;
    let resume = () => {};
    const former = await start({ postgres: await startProxy(() => stall) });
    await former.send('a', deposit);
    stall = new Promise((resolve) => (resume = resolve));
    cleanups.push(() => resume());
    const late = post(former, '/account/a', { type: 'annotate', note: 'late' });
    await server.query(`UPDATE ${schema}.machines SET lease_until = '-infinity'`);
    const successor = await start();
    await successor.send('a', deposit);
    const read = former.get('a');
    resume();
    expect((await read).context.balance).toBe(2);
    await late;
    expect(await server.query(`SELECT context->'balance' AS n FROM ${schema}.actors`)).toEqual([
      { n: 2 },
    ]);
  });

  test.each([
    ['lost', ''],
    ["replaced with a pooler's error", POOLER_ERROR],
  ])(
    'applies an event without a key once if the response to its commit is %s',
    async (_, replacement) => {
      let drops = 0;
      const postgres = await startProxy(
        (chunk) => (chunk.includes('balance') && drops++ === 0 ? 'drop response' : undefined),
        replacement,
      );
      const service = await start({ postgres });
      await eventually(async () => expect(await service.undelivered()).toEqual([]));
      expect((await post(service, '/account/a', deposit)).status).toBe(200);
      expect(drops).toBe(1);
      expect((await service.get('a')).context.balance).toBe(1);
      expect(await server.query(`SELECT id FROM ${schema}.history`)).toEqual([{ id: 'a' }]);
    },
  );

  test('releases the lease on close, and a standby takes over', async () => {
    const owner = await start();
    await owner.send('a', deposit);
    const standby = await start();
    expect((await getReadiness(standby)).service.role).toBe('standby');
    const { node } = await getReadiness(owner);
    await owner.close();
    expect(await server.query(`SELECT FROM ${schema}.machines WHERE owner = $1`, [node])).toEqual(
      [],
    );
    expect((await standby.send('a', deposit)).context.balance).toBe(2);
  });

  test('closes while a client watches an actor', async () => {
    const owner = await start();
    await owner.send('a', deposit);
    const standby = await start();
    const watching = new AbortController();
    const init = { headers: { accept: 'text/event-stream' }, signal: watching.signal };
    const { body } = await owner.fetch(new Request('http://localhost/account/a', init), () => true);
    const reading = body?.pipeTo(new WritableStream(), { signal: watching.signal }).catch(() => {});
    await owner.send('a', deposit);
    await owner.close();
    watching.abort();
    await reading;
    expect((await standby.send('a', deposit)).context.balance).toBe(3);
  });

  test('is unavailable during a database crash and keeps acknowledged events', async () => {
    const service = await start();
    await service.send('a', deposit);
    await server.crash();
    try {
      await eventually(async () => expect((await getReadiness(service)).ready).toBe(false));
      // Only a request that is rejected without waiting for an owner gets the database's error.
      for (const response of [
        await post(service, '/account/a', deposit),
        await service.fetch(new Request('http://localhost/backup'), () => true),
      ]) {
        expect([response.status, await response.text()]).toEqual([
          503,
          expect.stringContaining('PostgreSQL: '),
        ]);
      }
    } finally {
      await server.resume();
    }
    expect((await service.send('a', deposit)).context.balance).toBe(2);
  });

  test("stores queryable rows through the application's pool and leaves the pool open", async () => {
    const pool = new pg.Pool({ connectionString: server.getUrl(), max: 1 });
    cleanups.push(() => pool.end());
    const service = await start({ postgres: pool });
    await service.send('a"1', { type: 'annotate', note: 'tea' });
    await service.send('b', deposit);
    await service.close();
    const { rows } = await pool.query(
      `SELECT machine, id, status FROM ${schema}.actors WHERE value = '"open"' AND context->>'note' = 'tea'`,
    );
    expect(rows).toEqual([{ machine: 'account', id: 'a"1', status: 'active' }]);
  });

  test('trims the oldest history entries when the size limit is reached', async () => {
    const service = await start({ historySize: 0.02 });
    for (let index = 0; index < 40; index++) {
      await service.send(`a${index}`, { type: 'annotate', note: 'x'.repeat(1000) });
    }
    await eventually(async () => {
      const ids = (await server.query(`SELECT id FROM ${schema}.history`)).map(({ id }) => id);
      expect(ids).toContain('a39');
      expect(ids).not.toContain('a0');
    });
  });

  test('explains a wrong password without showing it', async () => {
    const error = await start({ postgres: server.getUrl('app:hunter2') }).catch((thrown) => thrown);
    expect(inspect(error)).toContain('Check the user and password');
    expect(inspect(error)).not.toContain('hunter2');
  });

  test('explains missing privileges, and needs none for DDL once the tables exist', async () => {
    await server.query(`CREATE ROLE limited LOGIN PASSWORD 'limited-secret'`);
    const options = { postgres: server.getUrl('limited:limited-secret') };
    await expect(start(options)).rejects.toThrow('needs CREATE');
    await (await start()).close();
    const grant = (privileges: string) =>
      server.query(`GRANT ${privileges} ON ALL TABLES IN SCHEMA ${schema} TO limited`);
    await server.query(`GRANT USAGE ON SCHEMA ${schema} TO limited`);
    await grant('SELECT, INSERT, UPDATE');
    await expect(start(options)).rejects.toThrow('permission denied');
    await grant('DELETE');
    expect((await (await start(options)).send('a', deposit)).context.balance).toBe(1);
  });

  test('creates the schema once for concurrent starts, and rejects a newer schema', async () => {
    await Promise.all([start(), start(), start()]);
    expect(await server.query(`TABLE ${schema}.schema_versions ORDER BY 1`)).toEqual([
      { version: 0 },
      { version: 1 },
    ]);
    await server.query(`INSERT INTO ${schema}.schema_versions VALUES (2)`);
    await expect(start()).rejects.toThrow('Upgrade maelstate');
  });
});
