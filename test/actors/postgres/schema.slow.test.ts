import { execFileSync, spawnSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { account } from '../../support/postgres/account.ts';
import { REMOVE_ADDITIONS } from '../../support/postgres/copy-actors.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { getProgram } from '../../support/postgres/postgres-server.ts';

const deposit = { type: 'deposit' } as const;

describeOnPostgres('the PostgreSQL schema', () => {
  const postgres = usePostgres();
  const { start, query } = postgres;

  /** Starts a process, sends one deposit, and returns the balance. */
  async function depositOnce(key: string, options = {}): Promise<number> {
    const service = await start(account, options);
    const { context } = await service.send('a', deposit, { key });
    await service.close();
    return context.balance;
  }

  test('can be renamed, also while another schema takes its former name', async () => {
    await depositOnce('first');
    const renamed = { postgresSchema: `${postgres.schema}_renamed` };
    await query(`ALTER SCHEMA ${postgres.schema} RENAME TO ${renamed.postgresSchema}`);
    expect(await depositOnce('second')).toBe(1);
    expect(await depositOnce('second', renamed)).toBe(2);
    expect(await depositOnce('third')).toBe(2);
  });

  test('works after a rename once an administrator has run the SQL that a limited role prints', async () => {
    const { schema } = postgres;
    await depositOnce('first', { postgresSchema: 'former' });
    await query(`ALTER SCHEMA former RENAME TO ${schema};
      CREATE ROLE limited LOGIN PASSWORD 'secret'; GRANT USAGE ON SCHEMA ${schema} TO limited;
      GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA ${schema} TO limited`);
    const options = { postgres: postgres.server.getUrl('limited:secret') };
    const { message } = await start(account, options).catch((error) => error);
    await query(message.slice(message.indexOf('BEGIN;')));
    expect(await depositOnce('second', options)).toBe(2);
  });

  test.each([
    ['before', true],
    ['after', false],
  ])(
    'has only the keys of a dump from %s the additions, once that is restored over it',
    async (_, isOld) => {
      const url = postgres.server.getUrl();
      await depositOnce('first');
      if (isOld)
        await query(`${REMOVE_ADDITIONS}; DELETE FROM @.schema_versions WHERE version = 0`);
      const input = execFileSync(getProgram('pg_dump'), [url, '-n', postgres.schema, '-Fc']);
      expect(await depositOnce('second')).toBe(2);
      // If the dump lacks tables, this reports errors for the schema itself and restores the rest.
      spawnSync(getProgram('pg_restore'), ['-d', url, '--clean', '--if-exists'], { input });
      expect(await depositOnce('first')).toBe(1);
      expect(await depositOnce('second')).toBe(2);
    },
  );
});
