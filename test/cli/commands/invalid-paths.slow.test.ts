import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();
const { folder, run } = createCommandLine();
mkdirSync(join(folder, 'place'));
writeFileSync(join(folder, 'text'), '');

describe('an invalid path argument', () => {
  it.each([
    ['test -w echo --bin place', /place is a directory\. Specify a file/],
    ['test -w ./place/ --bin text', /place is a directory\. Specify a file/],
    ['test -w echo --bin text --schedule place', /'place' .* place is a directory, not a file/],
    ['build place', /place is a directory\. Specify a file/],
    ['run place', /place is a directory\. Specify a file/],
    ['verify -w echo --bin text --script place', /place is a directory, not a file/],
    ['play -w echo --bin text --script none', /none does not exist/],
    ['check none', /none does not exist/],
    ['check place', /No history file found in place\. Pass a history file or a run directory/],
    ['report place', /Cannot read a finished run from place: run\.json does not exist/],
    ['report', /store\/latest does not exist/],
    ['report none', /none does not exist/],
    ['backup --check none', /none does not exist/],
    ['plan none.ts --backup text', /File not found: .*none\.ts/],
    ['challenge --all --bin-dir none', /none does not exist/],
    ['store text', /'text' .* Expected a directory of saved runs, such as store/],
    ['serve none', /'none' .* Expected a directory of saved runs, such as store/],
  ])('causes a usage error that names the path: %s', async (args, message) => {
    expect(await run(args)).toMatchObject({
      status: 254,
      stderr: expect.stringMatching(message),
      stdout: '',
    });
  });
});

it('reports a missing backup as a usage error in plan', async () => {
  writeFileSync(
    join(cli.folder, 'order.ts'),
    "import { createMachine } from 'xstate'; export default createMachine({ id: 'order' });",
  );
  expect(await cli.run(['plan', 'order.ts', '--backup', 'none'])).toMatchObject({
    status: 254,
    stderr: expect.stringContaining('none does not exist'),
  });
});
