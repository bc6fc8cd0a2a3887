import { readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { beforeAll, describe, expect, it } from '@jest/globals';
import { SAVED_RUN_LIMITS } from '../../../src/cli/commands/play.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { readInspectorUrl } from '../../support/processes/inspector-url.ts';

const cli = createCliRunner();
const { folder } = cli;

const flood = readFileSync(join(import.meta.dirname, '../../support/nodes/flood.ts'), 'utf8');
const writeSetting = (isBroken: boolean) =>
  writeFileSync(join(folder, 'setting.ts'), `export const isBroken = ${isBroken};`);

/** A clock that runs until the first line of progress, and then stops just past the time limit of shrinking. */
const fakeClock = `
let [now, step] = [0, 1000];
performance.now = () => (now += step);
const write = process.stderr.write.bind(process.stderr);
process.stderr.write = (text) => {
  if (step > 0) now += ${SAVED_RUN_LIMITS.shrinkSeconds * 1000};
  step = 0;
  return write(text);
};`;

describe('the player for a failed run', () => {
  beforeAll(async () => {
    const node = flood.replace(
      "'gossip', messages }",
      "'gossip', messages: isBroken ? [] : messages }",
    );
    writeFileSync(join(folder, 'node.ts'), `import { isBroken } from './setting.ts';\n${node}`);
    writeSetting(true);
    const test =
      'test -w broadcast --bin node.ts --simulate --node-count 2 --time-limit 1 --seed 1';
    const { status, stderr } = await cli.run([
      ...test.split(' '),
      '--rate',
      '20',
      '--quiet-time',
      '1',
    ]);
    if (status !== 1) throw new Error(`The test must be invalid: ${stderr}`);
  });

  it('says in the page that shrinking reached its time limit', async () => {
    writeFileSync(join(folder, 'clock.cjs'), fakeClock);
    const variables = { NODE_OPTIONS: '--require ./clock.cjs' };
    const { stderr } = await cli.start(['play', 'store/latest', '-o', 'page.html'], '.', variables)
      .end;
    const [notice = 'no notice'] =
      /Shrinking reached its time limit at \d+ steps\./.exec(stderr) ?? [];
    expect(readFileSync(join(folder, 'page.html'), 'utf8').includes(notice)).toBe(true);
    expect(stderr).not.toContain('has changed');
  });

  it('is replaced by a styled page that names the changed file after a fix', async () => {
    writeSetting(false);
    const address = await readInspectorUrl(
      cli.start(['serve', join(folder, 'store'), '--port', '0']),
    );
    const name = basename(realpathSync(join(folder, 'store/latest')));
    const page = await (await fetch(new URL(`/play?run=broadcast/${name}`, address))).text();
    expect(page).toContain('<style>');
    expect(/<p class="reason">([^<]*)/.exec(page)?.[1]?.split('\n')).toEqual([
      'The code has changed since this run (setting.ts), and the player runs the current code.',
      expect.stringMatching(
        /^The failure could not be reproduced with the current code\. .* --seed 1/,
      ),
    ]);
  });
});
