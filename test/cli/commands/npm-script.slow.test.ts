import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();
const echo = join(import.meta.dirname, '../../../bin/echo');
const scripts = { start: 'npm run echo', echo: `'${echo}'` };
writeFileSync(join(cli.folder, 'package.json'), JSON.stringify({ name: 'a', scripts }));

const runTest = (bin: string) =>
  cli.start(
    [...'test -w echo --node-count 1 --time-limit 1 --rate 20 --bin'.split(' '), bin],
    '.',
    {
      npm_config_loglevel: 'notice',
    },
  ).end;

it('a node that nested npm scripts start is valid', async () => {
  expect((await runTest('npm start')).stdout).toMatch(/^VALID/);
});

it('the failure of a missing npm script says that npm was silent', async () => {
  expect((await runTest('npm run missing')).stdout).toMatch(/^INVALID[^]*silent\s+mode/);
});
