import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { connect } from 'maelstate/client';
import { assign, createMachine, fromPromise } from 'xstate';
import { eventually } from '../../support/wait-until.ts';
import { type Backup, writeBackup } from '../../../src/service/backup/backup.ts';
import { getShardIndex, toShardIndexSql } from '../../../src/actors/postgres/tables/layout.ts';
import { getShare } from '../../../src/actors/postgres/shards/membership.ts';
import { toRowKey } from '../../../src/actors/state/row-key.ts';
import fc from '../../support/fast-check.ts';
import { findFreePort } from '../../support/free-port.ts';
import { account } from '../../support/postgres/account.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { call } from '../../support/postgres/call.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { expectShares, getStatus } from '../../support/postgres/shards.ts';

const deposit = { type: 'deposit' } as const;
const ids = Array.from({ length: 24 }, (_, index) => `a${index}`);
const SHARDS = { shards: 4 };

test('the shares of all processes are even and add up to the number of shards', () => {
  const members = fc.uniqueArray(fc.constantFrom(...'abcde'), { minLength: 1 });
  const owners = fc.array(fc.constantFrom('', 'gone', ...'abcde'), { minLength: 1, maxLength: 16 });
  fc.assert(
    fc.property(members, owners, (processes, shardOwners) => {
      const shares = processes.map((id) =>
        getShare(
          id,
          processes.filter((other) => other !== id),
          shardOwners,
        ),
      );
      expect(shares.reduce((sum, share) => sum + share)).toBe(shardOwners.length);
      expect(Math.max(...shares) - Math.min(...shares)).toBeLessThanOrEqual(1);
    }),
  );
});

describeOnPostgres('a machine with shards', () => {
  const postgres = usePostgres();
  const { start, query } = postgres;
  const getMetrics = async (service: any): Promise<string> =>
    (await service.fetch(new Request('http://localhost/metrics'), () => true)).text();

  async function startThree(source: object, options = {}) {
    const services = [];
    for (let count = 0; count < 3; count++)
      services.push(await start(source, { ...SHARDS, ...options }));
    await expectShares(services, [1, 1, 2]);
    return services;
  }

  test('computes the same shard in SQL', async () => {
    const samples = [...ids, 'é', '😀', 'nul\0', 'x'.repeat(500)];
    const rows = await query(
      `SELECT ${toShardIndexSql(3)} AS index FROM unnest($1::text[]) AS id`,
      [samples.map(toRowKey)],
    );
    expect(rows.map(({ index }) => index)).toEqual(samples.map((id) => getShardIndex(id, 3)));
  });

  test('divides the shards as processes join and leave, and reports the whole machine everywhere', async () => {
    const [first, second, third] = await startThree(account);
    await Promise.all(ids.map((id) => first.send(id, { type: 'transfer', to: `${id}-to` })));
    await eventually(async () => expect(await second.undelivered()).toEqual([]));
    for (const service of [first, second, third]) {
      expect((await call(service, 'GET', '/account?count=state')).body).toMatchObject({
        statuses: { active: 48 },
        traffic: [
          { way: 'from', count: 24 },
          { way: 'to', count: 24 },
        ],
      });
      const metrics = await getMetrics(service);
      expect(metrics).toMatch(/^maelstate_actors\{status="active"\} 48$/m);
      expect(metrics).toMatch(/^maelstate_shard_owned\{shard="\d"\} 1$/m);
    }
    await first.close();
    await expectShares([second, third], [2, 2]);
    expect((await call(third, 'GET', '/account')).body.actors).toHaveLength(48);
  });

  test('is divided while it is running, and keeps keys, timers, outboxes, and history', async () => {
    const unsharded = await start(account);
    for (const id of ids) await unsharded.send(id, deposit, { key: 'k' });
    await unsharded.start('closed');
    await unsharded.end('closed');
    for (const id of ids) await unsharded.send(id, { type: 'transfer', to: 'closed' });
    await eventually(async () =>
      expect(await unsharded.undelivered({ status: 'refused' })).toHaveLength(24),
    );
    await Promise.all(ids.map((id) => unsharded.send(id, { type: 'charge' })));
    const [service] = await startThree(account, { timeoutMs: 30_000 });
    expect(await unsharded.ended).toMatch(/has 4 shards .* configured with none/);
    await expect(start(account, { shards: 2 })).rejects.toThrow('configured with 2');
    await expect(start(account)).rejects.toThrow('configured with none');

    await eventually(async () =>
      expect(await query(`SELECT FROM @.actors WHERE value = '"settled"'`)).toHaveLength(24),
    );
    for (const id of ids) {
      expect((await service.send(id, deposit, { key: 'k' })).context.balance).toBe(1);
      expect((await service.get(id)).undelivered).toHaveLength(1);
      expect((await service.history(id)).entries[0].events).toContainEqual(deposit);
    }
    await service.end('closed');
    expect(await service.resend()).toBe(24);
    await eventually(async () => expect((await service.get('closed')).context.balance).toBe(24));
  });

  test('recognizes a repeated delivery after it is divided, and after a restore with another number', async () => {
    const deliver = async (service: any, id: string, number: number) => {
      const from = { machine: 'other', id: '1', sessionId: 's' };
      const body = {
        id,
        key: `s.${number}`,
        stream: 's',
        number,
        hops: 1,
        from,
        packed: '[{"type":1},"deposit"]',
      };
      expect((await call(service, 'POST', '/receive', body)).status).toBe(200);
    };
    const unsharded = await start(account);
    for (const [index, id] of ids.slice(0, 12).entries()) await deliver(unsharded, id, index + 1);
    await unsharded.close();
    const sharded = await start(account, SHARDS);
    for (const [index, id] of ids.entries()) await deliver(sharded, id, index + 1);
    await sharded.send('keyed', deposit, { key: 'k' });
    const restore = join(mkdtempSync(join(tmpdir(), 'shards-')), 'backup');
    writeBackup(restore, (await call(sharded, 'GET', '/backup')).body as Backup);
    await sharded.close();
    const restored = await start(account, { shards: 3, restore, postgresSchema: 'restored' });
    for (const [index, id] of ids.entries()) await deliver(restored, id, index + 1);
    await restored.send('keyed', deposit, { key: 'k' });
    expect(
      await query(`SELECT context->'balance' AS n, count(*)::int FROM restored.actors GROUP BY 1`),
    ).toEqual([{ n: 1, count: 25 }]);
  });

  test('stores the deliveries that each shard receives as one range per stream', async () => {
    const service = await start(account, SHARDS);
    for (const to of [...ids, ...ids]) await service.send('sender', { type: 'transfer', to });
    await eventually(async () => expect(await service.undelivered()).toEqual([]));
    const rows = await query(`SELECT data FROM @.entries WHERE key LIKE 'arrived %'`);
    expect(new Set(rows.map(({ data }) => JSON.parse(data)[2].numbers.length))).toEqual(
      new Set([1]),
    );
  });

  test('keeps a concurrency limit for the whole machine, and uses all of it', async () => {
    let [active, mostActive] = [0, 0];
    const work = fromPromise(async () => {
      mostActive = Math.max(mostActive, ++active);
      await eventually(async () => expect(mostActive).toBeGreaterThanOrEqual(3));
      await delay(50);
      active--;
    });
    const machine = createMachine(
      {
        id: 'job',
        initial: 'busy',
        states: { busy: { invoke: { src: 'work', onDone: 'idle' } }, idle: {} },
      },
      { actors: { work } },
    );
    const [service] = await startThree({ default: machine, limits: { work: { concurrency: 3 } } });
    await Promise.all(ids.map((id) => service.start(id)));
    for (const id of ids) await service.waitFor(id, 'idle');
    expect(mostActive).toBe(3);
  });

  test('migrates each actor once in a rolling deployment, and then discards the old version', async () => {
    const createVersion = (version: string, state: string) =>
      createMachine({
        id: 'wallet',
        version,
        context: { balance: 0 },
        initial: state,
        states: { [state]: {} },
        on: { add: { actions: assign({ balance: ({ context }) => context.balance + 1 }) } },
      });
    const services = await startThree({ default: createVersion('1', 'open') });
    for (const id of ids) await services[0].send(id, { type: 'add' });
    const migrate = { 2: ({ context }: any) => ({ context: { balance: 100 * context.balance } }) };
    const next = { default: createVersion('2', 'active'), renamed: { open: 'active' }, migrate };
    for (const [index, old] of [...services].entries()) {
      await old.close();
      services[index] = await start(next, SHARDS);
      await expectShares(services, [1, 1, 2]);
    }
    const migrated = `SELECT FROM @.actors WHERE status = 'active' AND value = '"active"' AND context->'balance' = '100'`;
    await eventually(async () => expect(await query(migrated)).toHaveLength(24));
    await services[0].close();
    await expectShares(services.slice(1), [2, 2]);
    const [{ header } = {}] = await query(`SELECT header FROM @.machines WHERE machine = 'wallet'`);
    expect(JSON.parse(header).charts.current).toBe(2);
  });

  test('reports the changes of a remote shard while a local one changes constantly', async () => {
    const [service] = await startThree(account);
    for (const id of ids) await service.start(id);
    const { node, service: status } = await getStatus(service);
    const [busy, quiet] = [true, false].map((isLocal) =>
      ids.find((id) => (status.shards[getShardIndex(id, 4)] === node) === isLocal),
    ) as [string, string];
    await service.send(quiet, deposit);
    await eventually(async () => {
      const { body } = await call(service, 'POST', '/latest', {
        since: [
          [busy, 0],
          [quiet, 0],
        ],
      });
      expect(body.changes.map(([id]: string[]) => id)).toContain(quiet);
    });
  });

  test('gets requests directly from a client with several addresses, also after a process leaves', async () => {
    const ports = [await findFreePort(), await findFreePort()];
    const services = [];
    for (const port of ports) services.push(await start(account, { ...SHARDS, port }));
    await expectShares(services, [2, 2]);
    const address = ports.map((port) => `http://127.0.0.1:${port}`);
    const client = await connect<typeof account>('account', {
      address,
      totalTimeoutMs: 30_000,
      timeoutMs: 5000,
    });
    postgres.onCleanup(() => client.close());
    for (const id of ids) await client.send(id, deposit);
    await query(`CREATE TABLE @.forwarded (body text); GRANT INSERT ON @.forwarded TO app;
      CREATE FUNCTION @.record() RETURNS trigger LANGUAGE plpgsql
      AS $$ BEGIN INSERT INTO @.forwarded VALUES (NEW.body); RETURN NEW; END $$;
      CREATE TRIGGER record AFTER INSERT ON @.messages FOR EACH ROW
      WHEN (NEW.body LIKE '%deposit%') EXECUTE FUNCTION @.record()`);
    for (const id of ids) await client.send(`new-${id}`, deposit);
    expect(await query('TABLE @.forwarded')).toEqual([]);
    for (const id of ids) await services[0].send(id, deposit);
    expect(await query('TABLE @.forwarded')).not.toEqual([]);
    await services[1].close();
    for (const id of ids) expect((await client.send(id, deposit)).context.balance).toBe(3);
  });
});
