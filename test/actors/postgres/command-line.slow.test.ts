import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { connect } from 'maelstate/client';
import { eventually } from '../../support/wait-until.ts';
import { findFreePort } from '../../support/free-port.ts';
import type { account } from '../../support/postgres/account.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { PostgresServer } from '../../support/postgres/postgres-server.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

/** More than two pages of the statements that restore and load the state. */
const ACTORS = 2100;

const env = { ...process.env };
const cli = createCliRunner(env);
const { run } = createCommandLine();
const file = join(cli.folder, 'account.ts');
const source = join(import.meta.dirname, '../../support/postgres/account.ts');
writeFileSync(file, `export { account as default } from ${JSON.stringify(source)};`);

async function startService(...args: string[]) {
  const port = await findFreePort();
  const address = `http://127.0.0.1:${port}`;
  const { child, end } = cli.start(['run', file, '--port', String(port), ...args]);
  await eventually(async () => expect((await fetch(`${address}/ready`)).status).toBe(200));
  const client = await connect<typeof account>('account', { address, totalTimeoutMs: 30_000 });
  const stop = async () => {
    await client.close();
    child.kill('SIGTERM');
    return end;
  };
  return { address, client, stop };
}

describeOnPostgres('maelstate run with PostgreSQL', () => {
  let server: PostgresServer;
  beforeAll(async () => void (server = await PostgresServer.start()));
  afterAll(() => server.stop());

  test('imports the log of a data directory, shows the owner, and hands over on SIGTERM', async () => {
    const disk = await startService('--data-dir', 'data');
    for (let start = 0; start < ACTORS; start += 100) {
      const ids = Array.from({ length: 100 }, (_, index) => `a${start + index}`);
      await Promise.all(ids.map((id) => disk.client.send(id, { type: 'deposit' })));
    }
    await disk.stop();

    const flags = ['--postgres', server.getUrl(), '--postgres-schema', 'shop'];
    const owner = await startService(...flags, '--restore', 'data/n0/log');
    Object.assign(env, { MAELSTATE_POSTGRES: server.getUrl(), MAELSTATE_POSTGRES_SCHEMA: 'shop' });
    const standby = await startService();
    const [lease] = await server.query('SELECT owner FROM shop.machines');
    const { status, stdout } = await run(`status --address ${standby.address}`);
    expect(status).toBe(0);
    expect(stdout).toMatch(/^PROCESS +ROLE$/m);
    expect(stdout).toMatch(new RegExp(`^${lease?.['owner']} +owner$`, 'm'));
    expect(stdout).toMatch(/ standby$/m);

    const ended = await owner.stop();
    expect(ended).toMatchObject({
      status: 0,
      stderr: expect.stringContaining(`${lease?.['owner']} shut down`),
    });
    let total = 0;
    for await (const { id } of standby.client.list()) total += Number(id.startsWith('a'));
    expect(total).toBe(ACTORS);
    expect((await standby.client.send('a2099', { type: 'deposit' })).context.balance).toBe(2);
    expect(ended.stderr + (await standby.stop()).stderr).not.toContain('app-secret');
  }, 600_000);
});
