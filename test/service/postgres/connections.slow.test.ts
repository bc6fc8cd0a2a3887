import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import pg from 'pg';
import { account, eventually } from '../../support/postgres/account.ts';
import { call } from '../../support/postgres/call.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';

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
});
