import { expect, test } from '@jest/globals';
import { createMachine } from 'xstate';
import { eventually } from '../../support/wait-until.ts';
import { account } from '../../support/postgres/account.ts';
import { call } from '../../support/postgres/call.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';

const ROWS = 20_000;
const deposit = { type: 'deposit' } as const;

const closable = createMachine({
  id: 'account',
  initial: 'open',
  states: { open: { on: { deposit: { actions: () => {} } } }, closed: { on: { reopen: 'open' } } },
});

describeOnPostgres('with large tables', () => {
  const postgres = usePostgres();
  const { start, query } = postgres;

  /** Returns how many rows of a table have been read. No service may be running. */
  async function countReads(table: string): Promise<number> {
    // A session reports its statistics when it ends.
    const sessions = `SELECT FROM pg_stat_activity WHERE usename = 'app'`;
    await eventually(async () => expect(await query(sessions)).toEqual([]));
    const [row] = await query(`SELECT seq_tup_read + idx_tup_fetch AS count
      FROM pg_stat_user_tables WHERE relid = '@.${table}'::regclass`);
    return Number(row?.['count']);
  }

  const waitForHeaders = (count: number, pattern: string) =>
    eventually(async () => {
      const rows = await query(`SELECT FROM @.machines WHERE machine ~ '#' AND header ~ $1`, [
        pattern,
      ]);
      expect(rows).toHaveLength(count);
    });

  test('the shards of a process share their scans', async () => {
    const first = await start(account);
    await first.send('template', deposit);
    await first.close();
    await query(`INSERT INTO @.actors
      SELECT machine, n, status, value, context, changed_at, replace(data, 'template', n::text)
      FROM @.actors, generate_series(2, ${ROWS}) AS n;
      INSERT INTO @.history SELECT machine, n, version, seq, data FROM @.history, generate_series(2, ${ROWS}) AS n`);
    const before = { actors: await countReads('actors'), history: await countReads('history') };

    const service = await start(account, { shards: 16 });
    await eventually(async () => {
      const { body } = await call(service, 'GET', '/account?count=state');
      expect(body.statuses.active).toBe(ROWS);
    });
    await waitForHeaders(16, 'migratedTo');
    await service.close();
    // Separate scans would read the actors 32 times and the history 16 times. A slow start can add a few.
    expect(((await countReads('actors')) - before.actors) / ROWS).toBeLessThan(12);
    expect(((await countReads('history')) - before.history) / ROWS).toBeLessThan(8);
  }, 120_000);

  const erase = async (service: any) =>
    expect((await call(service, 'POST', '/erase', {})).status).toBe(200);

  async function deleteActor(service: any, id: string): Promise<void> {
    for (const _ of ['stop', 'delete']) await service.end(id);
  }

  /** Copies the idempotency key `template` of an actor. */
  const copyKeys = (id: string, count: number) =>
    query(
      `INSERT INTO @.idempotency_keys
       SELECT machine, replace(key, 'template', n::text), id, replace(data, 'template', n::text), created_at
       FROM @.idempotency_keys, generate_series(1, ${count}) AS n WHERE id = $1`,
      [id],
    );

  const listKeyOwners = async () =>
    (await query('SELECT DISTINCT id FROM @.idempotency_keys ORDER BY id')).map(({ id }) => id);

  test.each([{}, { shards: 16 }])(
    "an erasure doesn't read other actors' keys, with %j",
    async (options) => {
      const first = await start(account, options);
      for (const id of ['ann', 'ann2', 'shop']) await first.send(id, deposit, { key: 'template' });
      await erase(first); // Waits for the background work of the first start.
      await first.close();
      await copyKeys('shop', ROWS);
      const before = await countReads('idempotency_keys');

      const second = await start(account, options);
      await second.undelivered(); // Waits for every shard, because a retry this soon after an erasure fails.
      await deleteActor(second, 'ann');
      await erase(second);
      await second.close();
      expect((await countReads('idempotency_keys')) - before).toBeLessThan(ROWS / 10);
      expect(await listKeyOwners()).toEqual(['', 'ann2', 'shop']);
    },
    120_000,
  );

  test('an erasure leaves a generated key that was stored after it started', async () => {
    const service = await start(account);
    for (const id of ['early', 'late']) {
      await service.send(id, deposit);
      await deleteActor(service, id);
    }
    await query(`UPDATE @.idempotency_keys SET created_at = created_at + 60000 WHERE id = 'late';
      UPDATE @.idempotency_keys SET orphaned_at = NULL`);
    await erase(service);
    expect(await listKeyOwners()).toEqual(['late']);
  });

  test.each([
    ['this release', async () => {}],
    [
      'an earlier release',
      () =>
        query(`DELETE FROM @.idempotency_keys WHERE machine <> 'account'; 
          UPDATE @.machines SET header = jsonb_set(header::jsonb, '{members,token}', to_jsonb(token + 1))`),
    ],
  ])(
    'an erasure finds every key of the actors that %s deleted',
    async (_, prepare) => {
      const deleted = ['many', 'a"b\\', 'nul\0', '\uD800', 'é,', 'x'.repeat(200), 'y'.repeat(500)];
      const first = await start(closable);
      await first.send('many', deposit, { key: 'template' });
      await copyKeys('many', 6000);
      for (const id of [...deleted, 'kept', 'reused']) {
        for (const key of ['short', 'k'.repeat(255)]) await first.send(id, deposit, { key });
        if (id !== 'kept') await deleteActor(first, id);
      }
      await first.send('reused', deposit);
      // An unhandled retry stores its key without creating an actor.
      const retry = { id: 'absent', event: { type: 'reopen' }, key: 'k', repeated_after_ms: 1 };
      expect((await call(first, 'POST', '/send', retry)).body.taken).toBe(false);
      expect(await listKeyOwners()).toContain('absent');
      await first.close();
      await prepare();
      await erase(await start(closable, { shards: 3 }));
      expect(await listKeyOwners()).toEqual(['', 'kept', 'reused']);
    },
    120_000,
  );
});
