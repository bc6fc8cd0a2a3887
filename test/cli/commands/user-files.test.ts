import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { resolveLaunchCommand } from '../../../src/bundler/launch/launch.ts';
import { checkBinary } from '../../../src/harness/runner/check-binary.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { createCliRunner, echoBin } from '../../support/processes/cli-runner.ts';

const { folder, run } = createCommandLine();
const save = (name: string, text: string, mode = 0o644) =>
  writeFileSync(join(folder, name), text, { mode });
const cli = createCliRunner();
const verify = (...args: string[]) =>
  cli.run([
    'verify',
    '-w',
    'echo',
    '--bin',
    echoBin,
    '--script',
    join(folder, 'script.txt'),
    ...args,
  ]);

it.each([
  ['', true],
  ['\ufeff\r\n# To do\r\n', true],
  ['start 1', false],
])('verify warns that the script %j has no operations: %s', async (text, warns) => {
  save('script.txt', text);
  const { status, stdout } = await verify('--node-count', '1');
  expect([status, stdout.includes('The script has no operations')]).toEqual([0, warns]);
});

it.each(['\u00a0', '\u202f', '\t'])('%j separates words, but stays in a string', async (space) => {
  const operation = `echo${space}"a\u00a0b"`;
  save('script.txt', `start${space}1\nask${space}n0${space}${operation}${space}#${space}note`);
  const { stdout } = await verify('--operations', operation);
  expect(stdout).toContain('clients  echo "a\u00a0b"; echo "a\u00a0b"');
});

it('an ideographic space stays in a bare word', async () => {
  save('script.txt', 'start 1\nask n0 echo a\u3000b');
  const { stdout } = await verify('--operations', 'echo c\u3000d');
  expect(stdout).toMatch(/^VALID/m);
});

const fault = '{"kind": "kill", "from": 1, "to": 2, "nodes": ["n0"]}';

it('the error for a missing comma in a schedule names its position', async () => {
  save('faults.json', `[${fault}${fault}]`);
  const { status, stderr } = await run(`test -w echo --bin ${echoBin} --schedule faults.json`);
  expect([status, stderr]).toEqual([254, expect.stringContaining(`position ${fault.length + 1}`)]);
});

it.each([
  ['test -w echo --bin', 'a.MTS'],
  ['test -w echo --simulate --bin', 'a.MTS'],
  ['verify -w echo --bin', 'a.Ts'],
  ['build -o out', 'a.MJS'],
  ['diagram', 'a.MTS'],
  ['test -w echo --bin', 'a.PY'],
  ['challenge 1 --bin', 'executable.PY'],
  ['test -w echo --bin', 'a.GO'],
])('%s %s names the extension', async (command, name) => {
  save(name, 'export default {};', name.startsWith('executable') ? 0o755 : 0o644);
  const { status, stdout, stderr } = await run(`${command} ${name}`);
  expect(stdout + stderr).toContain(`has the extension .${name.split('.')[1]}, but`);
  expect(status).not.toBe(0);
});

it('an executable script can have an uppercase extension', async () => {
  save('node.SH', '#!/bin/sh\n', 0o755);
  const { bin } = await resolveLaunchCommand(join(folder, 'node.SH'), []);
  expect(() => checkBinary(bin)).not.toThrow();
});
