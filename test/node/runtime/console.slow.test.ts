import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { cliBin } from '../../support/processes/cli-runner.ts';
import { NodeProcess } from '../../support/processes/node-process.ts';

const directory = mkdtempSync(join(import.meta.dirname, 'console-'));
afterAll(() => rmSync(directory, { recursive: true }));

it('a node process redirects console.log to stderr', async () => {
  const module = join(directory, 'talks.mjs');
  const file = join(directory, 'talks');
  writeFileSync(
    module,
    `import { defineProtocol, reply, request } from 'maelstate';
import { setup } from 'xstate';
export default setup({ schemas: defineProtocol({ go: request() }) }).createMachine({
  on: { go: { actions: [() => console.log('it goes'), reply()] } },
});`,
  );
  execFileSync(cliBin, ['build', module, '-o', file]);
  const node = new NodeProcess([], {}, file);
  await node.init();
  expect(await node.ask({ type: 'go' })).toMatchObject({ type: 'go_ok' });
  node.child.stdin.end();
  await node.exit();
  expect(node.stderr).toContain('it goes');
});

it("a simulated node's console output goes to its log file instead of the terminal", () => {
  const module = join(directory, 'echoes.mjs');
  writeFileSync(
    module,
    `import { defineProtocol, Json, reply, request } from 'maelstate';
import { setup } from 'xstate';
export default setup({ schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }) }) }).createMachine({
  on: { echo: { actions: [() => console.log('it goes', 7), () => console.dir({ on: 8 }), reply(({ event }) => ({ echo: event.body.echo }))] } },
});`,
  );
  const options = ['--simulate', '--node-count', '1', '--time-limit', '2'];
  const args = ['test', '-w', 'echo', '--bin', module, ...options];
  expect(String(execFileSync(cliBin, args, { cwd: directory }))).not.toMatch(/it goes|on: 8/);
  const log = readFileSync(join(directory, 'store/latest/node-logs/n0.log'), 'utf8');
  expect(log).toMatch(/^it goes 7\n\{ on: 8 \}\n/);
});
