import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, test } from '@jest/globals';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';

const TIMEOUT_MS = 180_000;

function run(script: string, options: object) {
  const args = ['--import', 'maelstate/typescript', script, JSON.stringify(options)];
  return promisify(execFile)(process.execPath, args, {
    cwd: import.meta.dirname,
    timeout: TIMEOUT_MS,
  });
}

function testErrors(getStorage: () => object): void {
  test(
    'every bug in user code is reported on every trigger',
    async () => {
      const { stdout } = await run('failure-table.ts', getStorage());
      const { expected, observed, leaks } = JSON.parse(stdout);
      expect(observed).toEqual(expected);
      expect(leaks).toEqual([]);
    },
    TIMEOUT_MS,
  );

  test(
    'a list of active actors retries a migration that threw',
    async () => {
      const { stdout } = await run('late-migration.ts', getStorage());
      expect(JSON.parse(stdout)).toEqual({ before: 0, after: 1001 });
    },
    TIMEOUT_MS,
  );

  test(
    'an error after close() goes to the log, or to stderr if the log throws',
    async () => {
      const { stdout, stderr } = await run('late-errors.ts', getStorage());
      expect(stdout).toMatch(
        /a: Uncaught .* first receipt failed, apiKey: \(hidden\)\n +at sendReceipt/,
      );
      expect(stderr).toMatch(
        /a: Uncaught .* second receipt failed, apiKey: \(hidden\)\n +at sendReceipt/,
      );
    },
    TIMEOUT_MS,
  );
}

describe('in a data directory', () => {
  const root = mkdtempSync(join(tmpdir(), 'failure-table-'));
  afterAll(() => rmSync(root, { recursive: true }));
  testErrors(() => ({ dataDir: mkdtempSync(join(root, 'data-')) }));
});

describeOnPostgres('on PostgreSQL', () => {
  const postgres = usePostgres();
  testErrors(() => ({ postgres: postgres.server.getUrl(), postgresSchema: postgres.schema }));
});
