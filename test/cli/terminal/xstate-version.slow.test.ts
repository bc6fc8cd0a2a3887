import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';

const cwd = mkdtempSync(join(tmpdir(), 'xstate-version-'));
mkdirSync(join(cwd, 'node_modules/xstate'), { recursive: true });
writeFileSync(join(cwd, 'node_modules/xstate/package.json'), '{"version":"6.0.0","type":"module"}');
writeFileSync(join(cwd, 'node_modules/xstate/index.js'), 'export const createMachine = () => {};');
writeFileSync(join(cwd, 'order.ts'), "import { assign } from 'xstate'; export default assign({});");
afterAll(() => rmSync(cwd, { recursive: true }));

const run = (command: string) =>
  spawnSync(join(import.meta.dirname, '../../../bin/maelstate'), command.split(' '), {
    cwd,
    encoding: 'utf8',
  });

it.each(['diagram order.ts', 'verify -w echo --bin order.ts'])(
  'with XState 6, %s reports which version to install',
  (command) => {
    expect(run(command)).toMatchObject({
      status: 254,
      stderr: expect.stringMatching(/XState 6\.0\.0.*npm install xstate@5/),
    });
  },
);

it('with XState 6, a command that loads no machine still works', () => {
  expect(run('--help')).toMatchObject({ status: 0, stderr: '' });
});
