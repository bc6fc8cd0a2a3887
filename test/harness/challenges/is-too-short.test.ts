import { expect, it } from '@jest/globals';
import { assessChallenge } from '../../../src/harness/challenges/assess.ts';
import { completeOptions } from '../../../src/harness/runner/test-options.ts';

const cut = (from: number, to: number) => ({ kind: 'partition', from, to, cuts: { n0: ['n1'] } });

/** A valid test of 8 s that began at 1 s. It has one message, which arrived if it has a time. */
function createTest({
  workload = 'txn-rw-register',
  nodeCount = 2,
  schedule = [cut(0, 8)] as object[],
  dest = 'n1',
  arrivedAt = undefined as number | undefined,
  faultsBeganAt = 0,
  healedAt = 8,
} = {}) {
  const time = (1 + (arrivedAt ?? 1)) * 1e9;
  const lines = [
    { type: 'send', id: 0, time, src: 'n0', dest, body: {} },
    ...(arrivedAt === undefined ? [] : [{ type: 'recv', id: 0, time }]),
  ];
  const events = [
    { process: 'nemesis', f: 'no-heal', time: 0 },
    { process: 'nemesis', f: 'start-partition', time: faultsBeganAt * 1e9 },
    { process: 'nemesis', f: 'start-loss', time: 3e9 },
    { process: 'nemesis', f: 'stop-partition', time: healedAt * 1e9 },
  ];
  const options = completeOptions({ workload, nodeCount, timeLimit: 8 });
  return {
    verdict: { 'valid?': true, reason: null },
    results: { findings: [], workload: {} },
    run: { options, schedule, loadBeganAt: 1e9, messages: () => lines, events: () => events },
  } as never;
}

it.each<[string, Parameters<typeof createTest>[0]]>([
  ['one partition lasts throughout', {}],
  ['several faults do', { schedule: [{ kind: 'loss', from: 3, to: 9 }, cut(0, 3)] }],
  ['a message arrives only during setup', { arrivedAt: 0 }],
  ['a message arrives only before a late timer', { arrivedAt: 0.001, faultsBeganAt: 0.002 }],
  ['a message arrives only after an early timer', { arrivedAt: 7.999, healedAt: 7.997 }],
  ['a message arrives only after the last operation', { arrivedAt: 8 }],
  ['a node reaches only itself', { dest: 'n0', arrivedAt: 1 }],
  ['a node reaches only its clients', { dest: 'c1', arrivedAt: 1 }],
  ['a node reaches only the timestamp service', { dest: 'lin-tso', arrivedAt: 1 }],
])('a challenge fails as too short if %s', (_, changes) => {
  const { passed, missed } = assessChallenge({}, [createTest(changes)]);
  expect([passed, missed]).toEqual([false, [expect.stringMatching(/^The test was too short/)]]);
});

it.each<[string, Parameters<typeof createTest>[0]]>([
  ['a message arrives', { arrivedAt: 1 }],
  ['a message arrives before the final reads', { workload: 'broadcast', arrivedAt: 9 }],
  ['the nodes use a key-value service', { dest: 'seq-kv', arrivedAt: 1 }],
  ['the faults have a gap', { schedule: [cut(0, 3), cut(4, 8)] }],
  ['the partition cuts no link', { schedule: [{ ...cut(0, 8), cuts: {} }] }],
  ['the workload needs no replication', { workload: 'unique-ids' }],
  ['it has one node', { nodeCount: 1 }],
])('a challenge is not too short if %s', (_, changes) => {
  expect(assessChallenge({}, [createTest(changes)])).toEqual({
    passed: true,
    reached: [],
    missed: [],
  });
});

it('a challenge only warns about a short test if its other test had no faults', () => {
  const { passed, reached } = assessChallenge({}, [createTest({ schedule: [] }), createTest()]);
  expect([passed, reached]).toEqual([true, [expect.stringMatching(/^Warning: .* too short/)]]);
});
