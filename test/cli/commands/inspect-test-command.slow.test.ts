import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { waitUntil } from '../../support/wait-until.ts';
import { createSinks } from '../../support/pages/inspection-sink.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { createCliRunner, echoBin } from '../../support/processes/cli-runner.ts';
import { broadcastBin } from '../../support/processes/node-process.ts';

const cli = createCliRunner();
const { folder, run } = createCommandLine();
const startSink = createSinks();

const echoArgs = ['test', '-w', 'echo', '--bin', echoBin, '--node-count', '3', '--rate', '50'];
const simulationCommand =
  `test -w broadcast --bin ${broadcastBin} --node-count 3 --simulate --seed 1 --rate 20 ` +
  '--nemesis kill,partition --nemesis-interval 1 --kill-when replicated --time-limit 4';

function readStoredRecords(directory: string) {
  const text = readFileSync(join(directory, 'store/latest/inspection.ndjson'), 'utf8');
  return {
    text,
    records: text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line)),
  };
}

describe('maelstate test --inspect', () => {
  it('streams every node to a viewer, saves the records, and continues when the viewer exits', async () => {
    const viewer = await startSink();
    const started = cli.start(
      [...echoArgs, '--time-limit', '3', `--inspect=${viewer.url}`],
      'killed',
    );
    const hasAllNodes = () =>
      new Set(viewer.records.flatMap((record) => ('node' in record ? [record.node] : []))).size ===
      3;
    await waitUntil(hasAllNodes, 'every node has sent a record');
    viewer.kill();
    const { status, stdout, stderr } = await started.end;
    expect(stdout).toContain('Everything looks good!');
    expect(stdout).toMatch(/inspection {2}.*inspection\.ndjson/);
    expect(status).toBe(0);
    expect(stderr).toMatch(/^( +\d+ of \d+ s .*\n)*$/); // Only progress lines.
    expect(viewer.records[0]).toMatchObject({ type: 'run.begin', nodes: ['n0', 'n1', 'n2'] });
    const { records } = readStoredRecords(join(cli.folder, 'killed'));
    const types = new Set(records.map(({ type }) => type));
    expect(types).toEqual(
      new Set(['run.begin', '@xstate.actor', '@xstate.event', '@xstate.snapshot']),
    );
    const echoes = records.filter(
      ({ type, event }) => type === '@xstate.snapshot' && event.type === 'echo',
    );
    expect(echoes.length).toBeGreaterThan(50);
  });

  it('records identical data for the same seed, including kills and partitions', async () => {
    const inspect = async () => {
      expect((await run(`${simulationCommand} --inspect=ws://127.0.0.1:9`)).status).toBe(0);
      return readStoredRecords(folder);
    };
    const [first, second] = [await inspect(), await inspect()];
    expect(second.text === first.text).toBe(true);
    expect(first.records.some(({ type }) => type === 'node.gone')).toBe(true);
    const cuts = first.records.flatMap(({ type, links }) => (type === 'links.cut' ? [links] : []));
    expect(cuts[0]).toContainEqual(expect.stringMatching(/^n\d n\d$/));
    expect(cuts.at(-1)).toEqual([]);
    const times = first.records.flatMap(({ at }) => at ?? []) as number[];
    expect(times).toEqual(times.toSorted((a, b) => a - b));
  });

  it.each([['--simulate'], ['--quiet-time=0.1']])(
    'marks only the node that a fault killed, with %s',
    async (flag) => {
      const viewer = await startSink();
      const schedule = join(cli.folder, 'kill.json');
      writeFileSync(schedule, JSON.stringify([{ kind: 'kill', from: 1, to: 1.2, nodes: ['n2'] }]));
      const flags = [
        flag,
        '--time-limit',
        '1.5',
        '--schedule',
        schedule,
        `--inspect=${viewer.url}`,
      ];
      await cli.run([...echoArgs, ...flags], 'kill');
      const { records } = readStoredRecords(join(cli.folder, 'kill'));
      const kills = records.filter(({ isKilled }) => isKilled);
      expect(kills).toEqual([expect.objectContaining({ type: 'node.gone', node: 'n2' })]);
    },
  );

  it('attributes each reply to the event of its request', async () => {
    const test = `test -w broadcast --bin ${broadcastBin} --node-count 3 --simulate --time-limit 2 --rate 20 --seed 1`;
    expect((await run(`${test} --inspect=ws://127.0.0.1:9`)).status).toBe(0);
    const replies = readStoredRecords(folder).records.flatMap(({ sessionId, event, sent = [] }) =>
      sent
        .filter(({ body }: { body: { type: string } }) => body.type === 'broadcast_ok')
        .map(() => `${sessionId.replace(/^n\d/, '')} ${event.type}`),
    );
    expect(replies.length).toBeGreaterThan(2);
    expect(new Set(replies)).toEqual(new Set(['/x:0 broadcast']));
  });

  it('records the blocked links when partitions overlap', async () => {
    const createPartition = (from: number, to: number, node: string, blockedNode: string) => ({
      kind: 'partition',
      from,
      to,
      shape: 'one',
      cuts: { [node]: [blockedNode] },
    });
    const schedule = join(folder, 'overlapping.json');
    const faults = [createPartition(0.5, 1.5, 'n0', 'n1'), createPartition(1, 2, 'n2', 'n1')];
    writeFileSync(schedule, JSON.stringify(faults));
    const test = `test -w echo --bin ${echoBin} --node-count 3 --simulate --time-limit 3`;
    const { status } = await run(`${test} --schedule ${schedule} --inspect=ws://127.0.0.1:9`);
    expect(status).toBe(0);
    const { records } = readStoredRecords(folder);
    const cuts = records.flatMap(({ type, links }) => (type === 'links.cut' ? [links] : []));
    expect(cuts).toEqual([['n0 n1'], ['n0 n1', 'n1 n2'], ['n1 n2'], []]);
  });

  it('runs a simulation at half speed with --speed 0.5', async () => {
    const slow = `--node-count 1 --simulate --time-limit 1 --speed 0.5`;
    const { stdout } = await run(`test -w echo --bin ${echoBin} ${slow}`);
    const [, simulatedSeconds, seconds] =
      /simulated {2}([\d.]+) s in ([\d.]+) s/.exec(stdout) ?? [];
    expect(Number(seconds)).toBeGreaterThan(1.9 * Number(simulatedSeconds));
    expect(Number(seconds)).toBeLessThan(3 * Number(simulatedSeconds));
  });
});
