import { expect, test } from '@jest/globals';
import { account, eventually } from '../../support/postgres/account.ts';
import { call } from '../../support/postgres/call.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';

const ROWS = 20_000;
const deposit = { type: 'deposit' } as const;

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
});
