import { constants } from 'node:buffer';
import { rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { eventually } from '../../support/wait-until.ts';
import type { BackupPages } from '../../../src/actors/backup/backup-pages.ts';
import {
  checkBackup,
  withBackupFile,
  writePagedBackup,
} from '../../../src/actors/backup/paged-backup.ts';
import { readBackup } from '../../../src/service/backup/backup.ts';
import { findFreePort } from '../../support/free-port.ts';
import { account } from '../../support/postgres/account.ts';
import { addOldKeys, copyActors } from '../../support/postgres/copy-actors.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { PostgresServer } from '../../support/postgres/postgres-server.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { runs } from '../../support/runs.ts';

const HEAP_MB = 64;
const NOTE = 'x'.repeat(100_000);
/** Twice the heap, or more than a string can hold. */
const COPIES = runs(1300, 6000);
const TIMEOUT_MS = 900_000;

const cli = createCliRunner({ ...process.env, NODE_OPTIONS: `--max-old-space-size=${HEAP_MB}` });

test(
  'a backup that exceeds the string limit has a format that only streams can read',
  async () => {
    const file = join(cli.folder, 'large');
    const count = Math.ceil(constants.MAX_STRING_LENGTH / NOTE.length);
    async function* createPages() {
      for (let id = 0; id < count; id++) yield { map: 'actors', text: `"${id}":"${NOTE}"` };
    }
    const backup = { kind: 'a-actors', snapshot: { applied: { state: { token: 1 } } } };
    await writePagedBackup(file, backup, createPages() as unknown as BackupPages);
    expect(() => readBackup(file)).toThrow(/too large for a data directory.*PostgreSQL/);
    let found = 0;
    await withBackupFile(file, backup.kind, async (_, pages) => {
      for await (const { map } of pages ?? []) found += Number(map === 'actors');
    });
    expect(found).toBe(count);
    truncateSync(file, statSync(file).size - 1);
    expect(() => checkBackup(file)).toThrow('incomplete');
    rmSync(file);
  },
  TIMEOUT_MS,
);

describeOnPostgres('a state that exceeds the heap', () => {
  let server: PostgresServer;
  beforeAll(async () => {
    server = await PostgresServer.start();
    const service = await serve(account, { postgres: server.getUrl(), log: () => {} });
    await service.send('template', { type: 'annotate', note: NOTE });
    await service.close();
    await copyActors(server, 'maelstate', COPIES);
    await addOldKeys(server, 'maelstate', runs(1000, 1_000_000));
  }, TIMEOUT_MS);
  afterAll(() => server.stop());

  async function start(...options: string[]) {
    const port = String(await findFreePort());
    const started = cli.start([
      'run',
      'account.ts',
      '--postgres',
      server.getUrl(),
      '--port',
      port,
      ...options,
    ]);
    await new Promise((resolve, reject) => {
      started.child.stderr?.on('data', (chunk) => /listening on/.test(chunk) && resolve(undefined));
      void started.end.then(({ stderr }) => reject(new Error(stderr)));
    });
    return { ...started, address: `http://127.0.0.1:${port}` };
  }

  test(
    'is backed up, checked, planned, and restored',
    async () => {
      const source = JSON.stringify(join(import.meta.dirname, '../../support/postgres/account.ts'));
      writeFileSync(
        join(cli.folder, 'account.ts'),
        `export { account as default } from ${source};`,
      );
      writeFileSync(
        join(cli.folder, 'next.ts'),
        `import { createMachine } from 'xstate'; export default createMachine({ id: 'account' });`,
      );
      const { address, child } = await start();
      for (const [command, status, output] of [
        [`backup --out saved --address ${address}`, 0, 'Saved'],
        ['backup --check saved', 0, 'is a complete backup'],
        [`plan account.ts --address ${address}`, 0, `Unchanged: ${COPIES + 1}\n`],
        ['plan next.ts --backup saved', 1, `  ${COPIES + 1} (for example, actor copy1)`],
      ] as const) {
        const stdout = expect.stringContaining(output);
        expect(await cli.run(command.split(' '))).toMatchObject({ status, stdout, stderr: '' });
      }
      expect(statSync(join(cli.folder, 'saved')).size).toBeGreaterThan(2 * HEAP_MB * 1e6);
      child.kill();
      const restored = await start('--postgres-schema', 'copy', '--restore', 'saved');
      const summarize = (schema: string) =>
        server.query(`SELECT count(*), sum(hashtext(data)), (SELECT count(*) FROM ${schema}.idempotency_keys) AS keys
        FROM ${schema}.actors`);
      expect(await summarize('copy')).toEqual(await summarize('maelstate'));
      const response = await fetch(`${restored.address}/account/copy${COPIES}`);
      expect((await response.text()).includes(NOTE)).toBe(true);
      restored.child.kill();
    },
    TIMEOUT_MS,
  );

  test(
    'releases the connection of a backup whose client stalls',
    async () => {
      const service = await serve(account, { postgres: server.getUrl(), log: () => {} });
      try {
        const requestBackup = () =>
          service.fetch(new Request('http://localhost/backup'), () => true);
        const stalled = await requestBackup();
        expect((await requestBackup()).status).toBe(503);
        await eventually(async () => expect((await requestBackup()).status).toBe(200));
        await expect(stalled.text()).rejects.toThrow('stopped reading');
      } finally {
        await service.close();
      }
    },
    TIMEOUT_MS,
  );
});
