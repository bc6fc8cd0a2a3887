import { expect, it } from '@jest/globals';
import type { NodeDefinition } from 'maelstate';
import gCounter from '../../machines/g-counter/g-counter.ts';
import gSet from '../../machines/g-set/g-set.ts';
import type { NodeProgram } from '../../src/node/api/define-node.ts';
import { Random } from '../../src/harness/cluster/time/random.ts';
import type { Fault, FaultKind } from '../../src/harness/faults/fault.ts';
import { Budget } from '../../src/harness/fuzzer/budget.ts';
import { type FailingTest } from '../../src/harness/fuzzer/shrinking-test.ts';
import { shrink } from '../../src/harness/fuzzer/shrink.ts';
import { runSimulation } from '../../src/harness/runner/simulate.ts';
import { completeOptions, resolveFaultSchedule } from '../../src/harness/runner/test-options.ts';
import { parseNodeArguments } from '../../src/node/runtime/options/command-line.ts';
import { countersWithBugs, withBug } from '../support/gossip/injected-bugs.ts';
import { hasBrokenRule, hasStrictFailure } from '../support/is-wrong.ts';
import { override } from '../support/override.ts';
import { simulateWithInvariantFindings } from '../support/raft/raft-invariants.ts';
import {
  type RaftTestOptions,
  createRaftTest,
  createLinKvProgram,
} from '../support/raft/raft-test.ts';
import { runs, some } from '../support/runs.ts';
import { bugs, diskBugs } from '../replication/raft/injected-bugs.ts';

/**
 * A program with an injected bug, its correct counterpart, and a seeded test that can expose the
 * bug.
 */
interface BugCase {
  program: NodeProgram;
  correctProgram: NodeProgram;
  createTest: (seed: number, program: NodeProgram) => FailingTest;
  /** The kind of fault that is required to expose the bug. */
  requiredFault: FaultKind;
  fails?: typeof hasStrictFailure;
}

const createRaftCase = (bug: string, test: RaftTestOptions): BugCase => ({
  program: ({ ...bugs, ...diskBugs } as Record<string, NodeProgram>)[bug] as NodeProgram,
  correctProgram: createLinKvProgram(),
  createTest: (seed, program) => ({
    ...createRaftTest(seed, { intervalSeconds: 0.7, seconds: 4, ...test, program }),
    ...(test.disk && { run: simulateWithInvariantFindings }),
  }),
  requiredFault: test.kinds?.[0] as FaultKind,
});

const createCounterCase = (
  bug: string,
  nemesis: FaultKind[],
  disk: 'keep' | 'lose-unsynced',
): BugCase => {
  const load = { nodeCount: 3, timeLimit: 5, rate: 60, latency: 10, nemesisInterval: 0.7 };
  return {
    program: parseNodeArguments(countersWithBugs[bug] as NodeDefinition, []),
    correctProgram: parseNodeArguments(gCounter, []),
    createTest: (seed, program) => ({
      options: completeOptions({ workload: 'g-counter', ...load, nemesis, disk, seed }),
      program,
    }),
    requiredFault: nemesis[0] as FaultKind,
  };
};

/**
 * Generates back-to-back partitions that each isolate one random node. Each lasts about as long as
 * an election, so the isolated node is often a newly elected leader.
 */
function generateIsolations(random: Random, seconds: number): Fault[] {
  const nodes = ['n0', 'n1', 'n2'];
  const faults: Fault[] = [];
  for (let from = 0.5; from < seconds - 2; from = faults.at(-1)?.to as number) {
    const isolated = random.pick(nodes);
    const others = nodes.filter((node) => node !== isolated);
    const cuts = Object.fromEntries(
      nodes.map((node) => [node, node === isolated ? others : [isolated]]),
    );
    const to = Math.round((from + 0.7 + random.below(0.7)) * 1000) / 1000;
    faults.push({ kind: 'partition', from, to, shape: 'one', cuts });
  }
  return faults;
}

const onDisk: RaftTestOptions = {
  disk: 'lose-unsynced',
  kinds: ['kill', 'partition', 'slow-disk'],
  seconds: 8,
};

/** The test options that expose each Raft bug. The first fault kind is the required one. */
const raftBugOptions: Record<string, RaftTestOptions> = {
  'votes again after a restart': { kinds: ['kill', 'partition'] },
  'serves reads without confirming its leadership': { kinds: ['partition'] },
  'reports a definite failure for forwarded commands': { kinds: ['partition', 'loss'] },
  'acknowledges entries before syncing them': { ...onDisk, killed: 2 },
  'sends a vote before syncing it': { ...onDisk, killed: 3, intervalSeconds: 0.25, rate: 20 },
};

const bugCases: [bug: string, hunt: BugCase][] = [
  ...Object.entries(raftBugOptions).map(([bug, test]): [string, BugCase] => [
    bug,
    createRaftCase(bug, test),
  ]),
  [
    'commits earlier-term entries by counting replicas, as in Figure 8 of the Raft paper',
    {
      program: bugs['commits earlier-term entries by counting replicas'],
      correctProgram: createLinKvProgram(),
      createTest: (seed, program) => {
        // With this few operations, a new leader's first replicated entry is often from an earlier
        // term.
        const test = createRaftTest(seed, { program, kinds: [], seconds: 25, rate: 2 });
        const schedule = generateIsolations(Random.fromSeed(seed), 25);
        return { ...test, options: { ...test.options, schedule } };
      },
      requiredFault: 'partition',
      fails: hasBrokenRule,
    },
  ],
  ...(
    [
      ['acknowledges writes before syncing them', ['kill', 'slow-disk'], 'lose-unsynced'],
      ['reports success after a disk failure', ['full-disk', 'partition'], 'keep'],
    ] as const
  ).map(([bug, kinds, disk]): [string, BugCase] => [bug, createCounterCase(bug, [...kinds], disk)]),
];

it.each(some(bugCases, 1))(
  'random testing detects a node that %s, and shrinking reduces the failure',
  async (
    _bug,
    { program, correctProgram, createTest, requiredFault, fails = hasStrictFailure },
  ) => {
    const isFound = async (test: FailingTest) =>
      fails((await (test.run ?? runSimulation)(test)).results);
    let seed = 13; // The failure for seed 12 needs nearly all of its faults, so it barely shrinks.
    while (!(await isFound(createTest(seed, program)))) expect(++seed).toBeLessThan(500);
    const failing = createTest(seed, program);
    const { options } = await shrink(failing, new Budget({ runs: runs(30, 600), seconds: 600 }));
    const { schedule = [], operations = [] } = options;
    expect(schedule.length).toBeLessThan(resolveFaultSchedule(failing.options).length);
    // Delayed messages alone can have the same effect as a partition.
    expect(schedule.length === 0 || schedule.some(({ kind }) => kind === requiredFault)).toBe(true);
    expect(operations.length).toBeLessThan(0.6 * failing.options.rate * failing.options.timeLimit);
    expect(await isFound({ ...failing, options })).toBe(true);
    expect(await isFound({ ...failing, options, program: correctProgram })).toBe(false);
  },
  900_000,
);

it('shrinking leaves time for an idle gossip node that restarts without data', async () => {
  const neverConnects = withBug(gSet, (chart) => override(chart, { delays: { setupWait: 1e9 } }));
  const program = parseNodeArguments(neverConnects, []);
  const test = completeOptions({
    workload: 'g-set',
    nodeCount: 2,
    timeLimit: 4,
    seed: 1,
    operations: [{ time: 0, worker: 0, f: 'add', value: 1 }],
    schedule: [{ kind: 'kill', from: 3, to: 3.1, nodes: ['n1'] }],
  });
  const { options } = await shrink(
    { options: test, program },
    new Budget({ runs: 200, seconds: 60 }),
  );
  const fails = async (node: NodeProgram) =>
    hasStrictFailure((await runSimulation({ options, program: node })).results);
  expect(options.quietTime).toBeLessThan(test.quietTime);
  expect([await fails(program), await fails(parseNodeArguments(gSet, []))]).toEqual([true, false]);
});
