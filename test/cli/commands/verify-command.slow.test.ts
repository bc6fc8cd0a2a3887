import { readFileSync, appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { parseScenario } from '../../../src/harness/stepper/step.ts';
import { createEchoSource } from '../../support/nodes/echo-source.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const { folder, run } = createCommandLine();
const cli = createCliRunner();
const raft = join(import.meta.dirname, '../../../bin/lin-kv');

it.each([
  ['--operations 0', '--node-count 2 --timers 2'],
  ['--operations 1', '--node-count 2 --timers 2'],
  ['--operations 2', '--node-count 2 --operations 1 --timers 2'],
])(
  'verify reports partial coverage and suggests lower bounds when it times out with %s',
  async (args, lowerBounds) => {
    const bounds = `${args} --timers 3 --time-limit 0.01`;
    const { stdout, status } = await run(`verify -w lin-kv --bin ${raft} ${bounds}`);
    expect(stdout).toMatch(
      /^UNKNOWN {2}lin-kv: 3 nodes, some interleavings with at most 3 timers\n/,
    );
    expect(stdout).not.toContain('all interleavings');
    expect(stdout).toContain(`try lower bounds: ${lowerBounds}\n`);
    expect(status).not.toBe(0);
  },
);

const registers = `-w txn-rw-register --bin ${join(import.meta.dirname, '../../../bin/txn-rw-register')}`;

it('verify passes its consistency models to the replay command and the regression test', async () => {
  const bounds = '--node-count 2 --timers 0 --operations 4 --consistency-models serializable';
  const { stdout, status } = await run(`verify ${registers} ${bounds}`);
  expect(status).toBe(1);
  expect(stdout).toMatch(/hint .* --consistency-models read-committed/);
  expect(stdout).toMatch(/ play .* --consistency-models serializable\n/);
  expect(readFileSync(join(folder, 'store/wrong.test.ts'), 'utf8')).toContain('["serializable"]');
});

it.each(['verify', 'play'])('%s rejects --consistency-models for lin-kv', async (command) => {
  const flags = `-w lin-kv --bin ${raft} --consistency-models serializable`;
  const { stderr, status } = await run(`${command} ${flags}`);
  expect([status, stderr]).toEqual([254, expect.stringContaining('is for txn-list-append')]);
});

it('verify -o saves the steps intact, and replaces only an unedited generated test', async () => {
  const read = (name: string) => readFileSync(join(cli.folder, name), 'utf8');
  const verify = (operation: string) =>
    cli.run([
      ...'verify -w echo --bin echo.ts --node-count 1 -o echo.txt --operations'.split(' '),
      operation,
    ]);
  writeFileSync(join(cli.folder, 'echo.ts'), createEchoSource('event.body.echo + 1'));
  writeFileSync(join(cli.folder, 'echo.test.ts'), '// Handwritten');
  const operation = String.raw`echo "a #1;\nb"`;
  await verify(operation);
  expect(parseScenario(read('echo.txt'))).toEqual(['start 1', `ask n0 ${operation}`]);
  await verify('echo second');
  appendFileSync(join(cli.folder, 'echo-2.test.ts'), '// Edited');
  expect((await verify('echo third')).stdout).toContain('echo-3.test.ts');
  expect(read('echo.test.ts')).toBe('// Handwritten');
  expect(read('echo-2.test.ts')).toMatch(/second[^]*Edited/);
});
