import { readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { compareRuns } from '../../../../src/harness/report/compare/compare-runs.ts';
import { createCliRunner, echoBin } from '../../../support/processes/cli-runner.ts';

const cli = createCliRunner();
const gossip = readFileSync(
  join(import.meta.dirname, '../../../../machines/simple-gossip/simple-gossip.ts'),
  'utf8',
);

/** Tests a node and returns the directory of the saved run. */
async function runTest(name: string, code: string, ...options: string[]): Promise<string> {
  writeFileSync(join(cli.folder, name), code);
  const test = `test -w broadcast --bin ${name} --time-limit 2 --rate 20 --seed 5`;
  const { stdout } = await cli.run([...test.split(' '), ...options]);
  expect(stdout).toContain('results');
  return realpathSync(join(cli.folder, 'store/latest'));
}

describe('compareRuns', () => {
  it('finds the first differing message after a code change, and lists differing options', async () => {
    const before = await runTest('before.ts', gossip, '--simulate');
    const forgetful = gossip.replace(
      'union(context.messages, event.body.known)',
      'event.body.known',
    );
    const after = await runTest('after.ts', forgetful, '--simulate');
    const { summaryLines, options, runs } = compareRuns([before, after], (folder) => folder);
    expect(summaryLines).toEqual([
      expect.stringMatching(
        /^The runs are identical until \d\.\d\d s\. Then n\d sends gossip to n\d in both runs, but the contents differ\.$/,
      ),
      expect.stringMatching(
        /^In both runs, the last message that n\d received before the divergence was gossip from n\d at/,
      ),
    ]);
    expect(options).toEqual([]);
    expect(runs.map(({ verdict }) => verdict['valid?'])).toEqual([true, false]);
    const [a, b] = runs.map(({ messages, next }) => messages.filter(({ id }) => id < next!.id));
    expect(a!.length).toBeGreaterThan(5);
    expect(a).toEqual(b);

    const { stdout } = await cli.run(['report', before, after]);
    expect(stdout.split('\n')).toEqual([...summaryLines, join(after, 'comparison.html'), '']);
    expect(compareRuns([before, before], String).summaryLines).toEqual([
      'The runs are identical: every message is the same.',
    ]);

    const slower = await runTest('before.ts', gossip, '--simulate', '--latency', '10');
    expect(compareRuns([before, slower], String).summaryLines.at(-1)).toMatch(
      /^The runs used different options: latency \(0 ms in A, 10 ms in B\)/,
    );
  });

  it('rejects runs that were not simulated', async () => {
    const test = `test -w echo --bin ${echoBin} --time-limit 1`;
    await cli.run(test.split(' '));
    const { stderr, status } = await cli.run(['report', 'store/latest', 'store/latest']);
    expect(stderr).toMatch(/Cannot compare .* because it was not simulated.* with --simulate/);
    expect(status).not.toBe(0);
  });
});
