import { cpSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { compareRuns } from '../../../../src/harness/report/compare/compare-runs.ts';
import { createCliRunner } from '../../../support/processes/cli-runner.ts';
import { broadcastBin } from '../../../support/processes/node-process.ts';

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
    const [table, text] = stdout.split('\n\n');
    expect(table).toMatch(
      /^ +A +B\nprogram +before\.ts +after\.ts\nverdict +valid +invalid\nmessages per operation /,
    );
    expect(text?.split('\n')).toEqual([...summaryLines, join(after, 'comparison.html'), '']);
    expect(compareRuns([before, before], String).summaryLines).toEqual([
      'The runs are identical: every message is the same.',
    ]);

    const slower = await runTest('before.ts', gossip, '--simulate', '--latency', '10');
    expect(compareRuns([before, slower], String).summaryLines.at(-1)).toMatch(
      /^The runs used different options: latency \(0 ms in A, 10 ms in B\)/,
    );
  });

  it("lists the node's arguments, --strict, and schedules that differ", async () => {
    const runWith = async (to: number, ...flags: string[]) => {
      const schedule = [{ kind: 'pause', from: 0, to, nodes: ['n0'] }];
      writeFileSync(join(cli.folder, 'faults.json'), JSON.stringify(schedule));
      const test = `test -w broadcast --bin ${broadcastBin} --simulate --time-limit 1 --seed 5`;
      await cli.run([...test.split(' '), '--schedule', 'faults.json', ...flags]);
      return realpathSync(join(cli.folder, 'store/latest'));
    };
    const first = await runWith(0.5);
    const second = await runWith(0.8, '--strict', '--', '--staleness', '300');
    expect(compareRuns([first, second], String).options).toEqual([
      ['schedule', '1 (specified explicitly)', 'other entries'],
      ['strict', 'false', 'true'],
      ['node arguments', 'none', '--staleness 300'],
    ]);
    expect(compareRuns([second, second], String).options).toEqual([]);
  });

  it('compares the costs of real processes and of a run that was saved without bytes', async () => {
    const accented = gossip.replaceAll(/\bknown\b/g, 'déjàVu');
    const real = await runTest('accented.ts', accented, '--quiet-time', '1', '--node-count', '2');
    const read = (file: string) => readFileSync(join(real, file), 'utf8');
    const sizes = read('messages.ndjson')
      .split('\n')
      .flatMap((line) => /"src":"n\d","dest":"n\d","body":(.*)}$/.exec(line)?.[1] ?? [])
      .map((body) => Buffer.byteLength(body));
    const bytes = sizes.reduce((sum, size) => sum + size);
    const results = JSON.parse(read('results.json'));
    const { bytes: savedBytes, 'by-type': byType, ...servers } = results.net.servers;
    expect([savedBytes, byType]).toEqual([bytes, { gossip: { 'msg-count': sizes.length, bytes } }]);
    expect(read('results.edn')).not.toContain('bytes');

    const old = join(cli.folder, 'old');
    cpSync(real, old, { recursive: true });
    const oldResults = { ...results, net: { ...results.net, servers } };
    writeFileSync(join(old, 'results.json'), JSON.stringify(oldResults));
    const perOperation = `${Number((bytes / results.stats.count).toPrecision(3))} B`;
    const { figures, summaryLines } = compareRuns([old, real], String);
    const inBoth = (name: string, figure: unknown) => [name, figure, figure];
    const { '0.5': median, '1': maximum } = results.workload['stable-latencies'];
    expect(figures).toEqual([
      inBoth('program', 'accented.ts'),
      inBoth('verdict', 'valid'),
      inBoth('messages per operation', (sizes.length / results.stats.count).toFixed(2)),
      ['bytes per operation', 'n/a', perOperation],
      inBoth('median operation latency', expect.stringMatching(/^[\d.]+ ms$/)),
      inBoth('maximum operation latency', expect.stringMatching(/^[\d.]+ ms$/)),
      inBoth('median stable latency', `${median} ms`),
      inBoth('maximum stable latency', `${maximum} ms`),
      inBoth('availability', '100.0 %'),
    ]);
    expect(summaryLines).toEqual([expect.stringMatching(/^A and B used real processes\./)]);

    writeFileSync(join(old, 'history.ndjson'), '{"index":0,"ti');
    const latencies = ['median operation latency', 'n/a', expect.stringMatching(/ ms$/)];
    expect(compareRuns([old, real], String).figures).toContainEqual(latencies);
  });
});
