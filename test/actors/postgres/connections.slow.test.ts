import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import pg from 'pg';
import { eventually } from '../../support/wait-until.ts';
import { Database } from '../../../src/actors/postgres/connection/database.ts';
import { notes, sender } from '../../support/actors/note-machines.ts';
import { account } from '../../support/postgres/account.ts';
import { call } from '../../support/postgres/call.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { TcpProxy } from '../../support/postgres/tcp-proxy.ts';

const deposit = { type: 'deposit' } as const;

describeOnPostgres('the connections to PostgreSQL', () => {
  const postgres = usePostgres();
  const { start, query, onCleanup } = postgres;

  test.each(['URL', 'pool'])("ignore the application's type parsers, with a %s", async (target) => {
    for (const oid of Object.values(pg.types.builtins)) {
      const original = pg.types.getTypeParser(oid);
      onCleanup(() => pg.types.setTypeParser(oid, original));
      pg.types.setTypeParser(oid, Symbol);
    }
    const url = postgres.server.getUrl();
    const pool = new pg.Pool({ connectionString: url });
    onCleanup(() => pool.end());
    const service = await start(account, { postgres: target === 'URL' ? url : pool, shards: 2 });
    await service.send('a', { type: 'transfer', to: 'b' });
    await service.send('a', { type: 'charge' });
    await service.waitFor('a', 'settled');
    await eventually(async () => expect((await service.get('b')).context.balance).toBe(1));
    expect((await call(service, 'GET', '/account?count=state')).body.statuses.active).toBe(2);
    expect(postgres.logs.filter((line) => line.includes('retrying'))).toEqual([]);
  });

  test('are not used while the application has left a transaction open', async () => {
    const pool = new pg.Pool({ connectionString: postgres.server.getUrl(), max: 2 });
    const database = await Database.open(pool, 'postgres');
    onCleanup(async () => (await database.close(), pool.end()));
    await database.write('SELECT');
    await pool.query('BEGIN; CREATE TEMPORARY TABLE uncommitted ()');
    expect(await database.write("SELECT to_regclass('uncommitted') AS name")).toEqual([
      { name: null },
    ]);
    await expect(database.transaction(async () => {})).rejects.toThrow('open transaction');
    await pool.query('SELECT FROM uncommitted; COMMIT');
    await eventually(async () => expect(await database.write('SELECT 1 AS n')).toEqual([{ n: 1 }]));
  });

  test('skip an open transaction if the pool has room for another connection', async () => {
    const pool = new pg.Pool({ connectionString: postgres.server.getUrl() });
    const database = await Database.open(pool, 'postgres');
    onCleanup(async () => (await database.close(), pool.end()));
    await Promise.all(
      [database.write, database.control, database.scan].map((run) => run('SELECT')),
    );
    await pool.query('BEGIN; CREATE TEMPORARY TABLE uncommitted ()');
    await database.transaction(async (run) => {
      expect(await run("SELECT to_regclass('uncommitted') AS name")).toEqual([{ name: null }]);
      await pool.query('SELECT FROM uncommitted; COMMIT');
    });
  });

  test('skip a transaction that is already open at startup', async () => {
    const pool = new pg.Pool({ connectionString: postgres.server.getUrl() });
    await pool.query('BEGIN; CREATE TEMPORARY TABLE uncommitted ()');
    const database = await Database.open(pool, 'postgres');
    onCleanup(async () => (await database.close(), pool.end()));
    for (const run of [database.control, database.write, database.scan])
      expect(await run("SELECT to_regclass('uncommitted') AS name")).toEqual([{ name: null }]);
  });

  test.each([1, 5])('are not used if all %i are in a transaction', async (max) => {
    const pool = new pg.Pool({ connectionString: postgres.server.getUrl(), max });
    pool.on('connect', (client) => void client.query('BEGIN'));
    const database = await Database.open(pool, 'postgres');
    onCleanup(async () => (await database.close(), pool.end()));
    await expect(database.write('SELECT')).rejects.toThrow('open transaction');
  });

  test('can come from a new pool when a member of a group restarts', async () => {
    const withNewPool = () => {
      const pool = new pg.Pool({ connectionString: postgres.server.getUrl() });
      onCleanup(() => pool.end());
      return { postgres: pool };
    };
    const group = await start({ sender, notes }, withNewPool());
    await group.notes.close();
    const restarted = await start(notes, withNewPool());
    await group.sender.send('a', { type: 'tell', to: { machine: 'notes', id: 'b' } });
    await eventually(async () => expect((await restarted.get('b')).context.count).toBe(1));
  });

  test('can come from a wrapper whose query method accepts only a string', async () => {
    const pool = new pg.Pool({ connectionString: postgres.server.getUrl() });
    onCleanup(() => pool.end());
    const connect = async () => {
      const client = await pool.connect();
      const [release, on, off] = [client.release, client.on.bind(client), client.off.bind(client)];
      return { query: (text: string) => client.query(text.trim()), release, on, off };
    };
    const [on, off] = [pool.on.bind(pool), pool.off.bind(pool)];
    const wrapper = { connect, on, off, end: () => pool.end(), totalCount: 0 };
    const service = await start(account, { postgres: wrapper });
    expect(await service.send('a', deposit)).toMatchObject({ context: { balance: 1 } });
  });

  test.each(['URL', 'pool'])(
    'are all replaced if one gets no response, with a %s',
    async (target) => {
      const proxy = await TcpProxy.start(postgres.server.port);
      const url = postgres.server.getUrl(undefined, proxy.port);
      const pool = new pg.Pool({ connectionString: url });
      const database = await Database.open(target === 'URL' ? url : pool, 'postgres');
      onCleanup(async () => (proxy.stop(), await database.close(), pool.end()));
      const sleep = 'SELECT pg_sleep(0.1)';
      const { control, write, scan } = database;
      await Promise.all([control(sleep), write(sleep), scan(sleep)]);
      if (target === 'pool') await Promise.all([1, 2, 3].map(() => pool.query(sleep)));
      proxy.dropPackets();
      // Each of these would wait for 10 minutes on a dead connection.
      const waiting = scan('SELECT 1', [], 600_000);
      await Promise.all(
        [waiting, control('SELECT 1')].map((result) =>
          expect(result).rejects.toThrow('PostgreSQL'),
        ),
      );
      for (const lane of [scan, write])
        await eventually(async () =>
          expect(await lane('SELECT 1 AS n', [], 600_000)).toEqual([{ n: 1 }]),
        );
    },
  );

  test('are rejected if synchronous_commit = local would skip a synchronous standby', async () => {
    const { server } = postgres;
    onCleanup(async () => {
      await server.configure('synchronous_standby_names', '');
      await server.configure('synchronous_commit', 'on');
    });
    await server.configure('synchronous_commit', 'local');
    await (await start(account)).close();
    await server.configure('synchronous_standby_names', 'absent');
    await expect(start(account)).rejects.toThrow('SET synchronous_commit = on');
  });

  test('stay within their limit while the synchronous standby is away', async () => {
    const service = await start(account, { shards: 16 });
    await service.send('a', deposit);
    onCleanup(() => postgres.server.configure('synchronous_standby_names', ''));
    await postgres.server.configure('synchronous_standby_names', 'absent');
    const waiting = `SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'`;
    await eventually(async () => expect(await query(waiting)).not.toEqual([]));
    const pending = call(service, 'POST', '/account/a', deposit);
    // Each lane would replace its connection at least twice in this time.
    for (let round = 0; round < 12; round++, await delay(1000)) {
      void call(service, 'POST', `/account/other${round}`, deposit);
      await eventually(async () => {
        const sessions = await query(`SELECT FROM pg_stat_activity WHERE usename = 'app'`);
        expect(sessions.length).toBeLessThanOrEqual(4);
      });
    }
    expect([503, 504]).toContain((await pending).status);
    await eventually(async () => expect(postgres.logs.join()).toContain('Restore the standby'));
    expect((await call(service, 'GET', '/ready')).status).toBe(503);

    await postgres.server.configure('synchronous_standby_names', '');
    const balance = (await service.send('a', deposit)).context.balance;
    expect((await pending).status === 503 ? [2] : [2, 3]).toContain(balance);
  }, 120_000);

  test('move to a promoted standby while the former primary still waits for it', async () => {
    const { server } = postgres;
    const endpoint = await TcpProxy.start(server.port);
    onCleanup(() => endpoint.stop());
    const service = await start(account, { postgres: server.getUrl(undefined, endpoint.port) });
    const replica = await server.startSynchronousReplica();
    onCleanup(() => replica.stop());
    onCleanup(() => server.configure('synchronous_standby_names', ''));
    await service.send('a', deposit);
    await replica.query('SELECT pg_promote()');
    await call(service, 'POST', '/account/b', deposit);
    await eventually(async () => expect(postgres.logs.join()).toContain('Restore the standby'));
    endpoint.targetPort = replica.port;
    expect((await service.send('a', deposit)).context.balance).toBe(2);
  }, 120_000);

  test('are replaced even if the role cannot read pg_stat_activity', async () => {
    await query('REVOKE SELECT ON pg_stat_activity FROM PUBLIC');
    onCleanup(() => query('GRANT SELECT ON pg_stat_activity TO PUBLIC'));
    const network = await TcpProxy.start(postgres.server.port);
    onCleanup(() => network.stop());
    const url = postgres.server.getUrl(undefined, network.port);
    const service = await start(account, { postgres: url });
    const cut = network.cutBeforeSync('last words');
    const sent = service.send('a', { type: 'annotate', note: 'last words' });
    await cut;
    network.reconnect();
    expect((await sent).context.note).toBe('last words');
    expect((await service.send('a', deposit)).context.balance).toBe(1);
  }, 120_000);
});
