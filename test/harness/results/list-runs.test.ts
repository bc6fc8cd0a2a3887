import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals';
import { listRuns, pruneRuns } from '../../../src/harness/results/list-runs.ts';
import { RunWriter } from '../../../src/harness/results/run-writer.ts';
import { openRun } from '../../../src/harness/results/saved-run.ts';
import { pointLink } from '../../../src/harness/results/store-links.ts';
import { runSimulation } from '../../../src/harness/runner/simulate.ts';
import { completeOptions } from '../../../src/harness/runner/test-options.ts';
import { createMachineProgram } from '../../support/simulated-test.ts';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'store-'));
});
afterEach(() => rmSync(root, { recursive: true }));

const getRunName = (day: number) => `2026010${day}T000000.000Z`;

/**
 * Saves a run that started on `day`. The run counts as in progress if `pid` is a running process.
 */
function addRun(workload: string, day: number, pid = 2 ** 22 + 1): string {
  const folder = join(root, workload, getRunName(day));
  mkdirSync(join(folder, 'node-logs'), { recursive: true });
  writeFileSync(join(folder, 'node-logs/n0.log'), 'y'.repeat(day));
  const options = completeOptions({ workload: 'echo', seed: 1 });
  const node = { bin: 'node', args: [] };
  const run = { startedAt: 'now', pid, isSimulated: true, command: 'test', node, options };
  writeFileSync(join(folder, 'run.json'), JSON.stringify(run));
  return folder;
}

describe('pruneRuns', () => {
  it('deletes old runs but keeps the newest runs and runs in progress', () => {
    const folders = [
      addRun('echo', 1),
      addRun('broadcast', 2, process.pid),
      addRun('echo', 3),
      addRun('echo', 4),
    ];
    mkdirSync(join(root, 'echo/notes'));
    expect(pruneRuns(root, 2).map(({ name }) => name)).toEqual([getRunName(1)]);
    expect(folders.map((folder) => existsSync(folder))).toEqual([false, true, true, true]);
    expect(existsSync(join(root, 'echo/notes'))).toBe(true);
  });

  it("deletes a damaged run, but doesn't delete or count another program's directories", () => {
    const foreign = [1, 4].map((day) => join(root, 'snapshots', getRunName(day)));
    for (const folder of foreign) mkdirSync(folder, { recursive: true });
    writeFileSync(join(addRun('echo', 2), 'run.json'), '');
    addRun('echo', 3);
    expect(pruneRuns(root, 1).map(({ name }) => name)).toEqual([getRunName(2)]);
    expect(foreign.every(existsSync)).toBe(true);
  });
});

it.each(['current', 'latest', 'broadcast/latest', 'latest/notes'])(
  'RunWriter warns instead of replacing the file %s with a link',
  async (name) => {
    const file = join(root, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, 'order 7');
    const options = completeOptions({ workload: 'broadcast', nodeCount: 1, timeLimit: 1, seed: 1 });
    const outcome = await runSimulation({ options, program: createMachineProgram() });
    const run = { options, isSimulated: true, node: { bin: 'node', args: [] } };
    const writer = new RunWriter(root, run, () => 'test');
    const warnings: unknown[] = [];
    const spy = jest
      .spyOn(process.stderr, 'write')
      .mockImplementation((text) => warnings.push(text) > 0);
    await writer.end(outcome, { 'valid?': true, reason: null }).finally(() => spy.mockRestore());
    expect(readFileSync(file, 'utf8')).toBe('order 7');
    expect(warnings).toEqual([expect.stringContaining('Cannot link')]);
  },
);

function addMaelstromRun(path: string, files = ['jepsen.log', 'results.edn']): string {
  const folder = join(root, path);
  mkdirSync(folder, { recursive: true });
  for (const name of files) writeFileSync(join(folder, name), '');
  return folder;
}

const readLinks = (...links: string[]) => links.map((link) => readlinkSync(join(root, link)));

describe('a store that is shared with Maelstrom', () => {
  it('has `current` point to a run when it starts, and all links when it ends', async () => {
    const old = addMaelstromRun(`broadcast/${getRunName(1)}`);
    const links = ['current', 'latest', 'broadcast/latest'];
    for (const link of links) pointLink(join(root, link), old);

    const options = completeOptions({ workload: 'broadcast', nodeCount: 1, timeLimit: 1, seed: 1 });
    const run = { options, isSimulated: true, node: { bin: 'node', args: [] } };
    const writer = new RunWriter(root, run, () => 'test');
    const name = listRuns(root)[0]?.name;
    expect(readLinks(...links)).toEqual([
      `broadcast/${name}`,
      `broadcast/${getRunName(1)}`,
      getRunName(1),
    ]);

    const program = createMachineProgram();
    const outcome = await runSimulation({ options, program, journals: [writer] });
    await writer.end(outcome, { 'valid?': true, reason: null });
    expect(readLinks(...links)).toEqual([`broadcast/${name}`, `broadcast/${name}`, name]);
  });

  it("doesn't list, count, or delete Maelstrom's runs", () => {
    const theirs = [
      addMaelstromRun(`echo/${getRunName(1)}`),
      addMaelstromRun(`echo/${getRunName(5)}`, ['jepsen.log']),
      addMaelstromRun('echo/20260106T000000.000-0500'),
    ];
    addRun('echo', 2);
    addRun('echo', 3);
    expect(pruneRuns(root, 1).map(({ name }) => name)).toEqual([getRunName(2)]);
    expect(listRuns(root).map(({ name }) => name)).toEqual([getRunName(3)]);
    expect(theirs.every(existsSync)).toBe(true);
    expect(() => openRun(theirs[0]!, () => 'No run')).toThrow(/Maelstrom saved it/);
  });

  it('has no dangling links after pruning', () => {
    // The first name sorts last, but its run started earlier.
    addMaelstromRun('echo/20260101T080000.000+0900');
    addMaelstromRun('echo/20260101T000000.000-0500');
    const [echo, kafka] = [addRun('echo', 2), addRun('kafka', 3)];
    addRun('g-set', 4); // This run has no results.
    pointLink(join(root, 'echo/latest'), echo);
    for (const link of ['current', 'latest', 'kafka/latest']) pointLink(join(root, link), kafka);

    pruneRuns(root, 1);
    expect(readLinks('current', 'latest', 'echo/latest')).toEqual([
      `g-set/${getRunName(4)}`,
      'echo/20260101T000000.000-0500',
      '20260101T000000.000-0500',
    ]);
    expect(readdirSync(join(root, 'kafka'))).toEqual([]);
  });
});
