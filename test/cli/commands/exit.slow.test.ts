import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createEchoSource } from '../../support/nodes/echo-source.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();
const echo = readFileSync(join(import.meta.dirname, '../../../machines/echo/echo.ts'), 'utf8');

it('maelstate play -o exits although the module has an interval', async () => {
  writeFileSync(join(cli.folder, 'node.ts'), `${echo}\nsetInterval(() => {}, 1000);`);
  expect(await cli.run('play -o page.html -w echo --bin node.ts'.split(' '))).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('call unref()'),
  });
});

it("maelstate waits for the work of a module's beforeExit listener", async () => {
  const listener = "process.once('beforeExit', () => setTimeout(console.error, 5500, 'flushed'));";
  writeFileSync(join(cli.folder, 'node.ts'), `${echo}\n${listener}`);
  const { stderr } = await cli.run(
    'test --simulate --time-limit 1 -w echo --bin node.ts'.split(' '),
  );
  expect(stderr).toContain('flushed');
});

it("maelstate waits for a module's delayed write", async () => {
  const timer = "setTimeout(console.error, 12_000, 'flushed');";
  writeFileSync(join(cli.folder, 'node.ts'), `${echo}\n${timer}`);
  const { stderr } = await cli.run('verify --node-count 1 -w echo --bin node.ts'.split(' '));
  expect(stderr).toContain('flushed');
  expect(stderr).toContain('finished, but waiting');
});

const oneNode = '-w echo --bin node.ts --node-count 1';

it.each(['test --simulate', 'verify', 'explore --runs 2 --jobs 1 --shrink-time 1'])(
  'maelstate %s is invalid if the node calls process.exit(0)',
  async (command) => {
    writeFileSync(join(cli.folder, 'node.ts'), createEchoSource('process.exit(0)'));
    expect(await cli.run(`${command} ${oneNode}`.split(' '))).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/INVALID[^]*called process\.exit\(0\)/),
    });
  },
);

it('maelstate fails if the top-level code of a module calls process.exit(0)', async () => {
  writeFileSync(join(cli.folder, 'node.ts'), `${echo}\nprocess.exit(0);`);
  expect(await cli.run(`test --simulate ${oneNode}`.split(' '))).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('process.exit()'),
  });
});

it('maelstate keeps the exit code of a failure if the module calls process.exit(0) later', async () => {
  const listener = "process.once('beforeExit', () => process.exit(0));";
  writeFileSync(join(cli.folder, 'node.ts'), createEchoSource('0') + listener);
  expect(
    (await cli.run(`test --simulate --time-limit 1 --seed 1 ${oneNode}`.split(' '))).status,
  ).toBe(1);
});

it.each([
  ['its node', 'process.exit(0)', 1],
  ['the script itself', '0', 0],
])(
  'a test script in which %s calls process.exit(0) has the right exit code',
  (_, entry, status) => {
    const script = `import { defineProtocol } from 'maelstate';
    import { startNode } from 'maelstate/testing';
    import { setup } from 'xstate';
    await startNode(setup({ schemas: defineProtocol({}) }).createMachine({ entry: () => ${entry} })).pass(1);
    process.exit(0);`;
    expect(spawnSync(process.execPath, ['--input-type=module', '-e', script]).status).toBe(status);
  },
);
