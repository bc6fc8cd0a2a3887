import { describe, expect, it } from '@jest/globals';
import type { NodeDefinition } from 'maelstate';
import { defineReplicated, request, Type } from 'maelstate/gossip';
import { type FaultKind, type SimulatedTest, simulate } from 'maelstate/testing';
import broadcast from '../../../machines/broadcast/broadcast.ts';
import gCounter from '../../../machines/g-counter/g-counter.ts';
import gSet from '../../../machines/g-set/g-set.ts';
import pnCounter from '../../../machines/pn-counter/pn-counter.ts';
import registers from '../../../machines/txn-rw-register/txn-rw-register.ts';
import { diskModes } from '../../../src/harness/cluster/disks/disk-mode.ts';
import { countersWithBugs, broadcastsWithBugs } from '../../support/gossip/injected-bugs.ts';
import { sum } from '../../support/gossip/sum.ts';
import { runs, some } from '../../support/runs.ts';

const nodes = {
  broadcast,
  'g-set': gSet,
  'g-counter': gCounter,
  'pn-counter': pnCounter,
  'txn-rw-register': registers,
};
type Name = keyof typeof nodes;

const customCounter = defineReplicated({
  requests: {
    add: request({ delta: Type.Integer() }),
    read: request({}, { value: Type.Number() }),
  },
  value: sum,
  answer: {
    add: (_, { delta }) => ({ change: delta, reply: {} }),
    read: (value) => ({ reply: { value } }),
  },
});

const networkFaults: FaultKind[] = [
  'partition',
  'one-way',
  'loss',
  'duplicate',
  'reorder',
  'slow',
  'pause',
];

/**
 * Simulates a node under faults generated from the seed. Returns the summary if the result is
 * invalid.
 */
async function findViolation(
  name: Name,
  seed: number,
  test: Partial<SimulatedTest> = {},
): Promise<string | undefined> {
  const { results, summary } = await simulate({
    node: nodes[name],
    workload: name,
    settings: name === 'txn-rw-register' ? { consistencyModels: ['read-committed'] } : {},
    nodeCount: 3 + (seed % 3),
    rate: 20,
    latency: 20,
    latencyDist: 'exponential',
    nemesis: networkFaults,
    seed,
    ...test,
  });
  return results.workload['valid?'] === false ? summary : undefined;
}

/** Returns the first seed that exposes a bug in the node, or `undefined` if 30 seeds pass. */
async function findFailingSeed(
  name: Name,
  node: NodeDefinition,
  test: Partial<SimulatedTest> = {},
) {
  for (let seed = 1; seed <= 30; seed++)
    if (await findViolation(name, seed, { ...test, node })) return seed;
  return undefined;
}

/** Nodes without a disk are killed only after their values have been replicated. */
const killAfterReplication: Partial<SimulatedTest> = {
  nemesis: [...networkFaults, 'kill'],
  killWhen: 'replicated',
};
/** Nodes with a disk can be killed at any time. */
const killAtAnyTime: Partial<SimulatedTest> = {
  nemesis: ['kill', 'partition', 'loss', 'duplicate', 'reorder', 'pause'],
  nemesisInterval: 0.5,
  rate: 30,
  timeLimit: 5,
};

/** One node for each data type. At full size, also the other nodes with the same types. */
const names = some<Name>(['broadcast', 'pn-counter', 'txn-rw-register', 'g-set', 'g-counter'], 3);
const seeds = (count: number) => Array.from({ length: count }, (_, index) => index + 1);

describe('gossip nodes under faults', () => {
  // For longer runs, use `npm run campaign`.
  it.each(names)('%s loses no acknowledged updates under network faults', async (name) => {
    for (const seed of seeds(runs(2, 50)))
      expect([seed, await findViolation(name, seed)]).toEqual([seed, undefined]);
  });

  it('a custom value applies each update once under network faults', async () => {
    const test = { node: customCounter, nemesisInterval: 1, timeLimit: 5 };
    for (const seed of seeds(runs(2, 50)))
      expect([seed, await findViolation('g-counter', seed, test)]).toEqual([seed, undefined]);
  });

  it('broadcast loses no replicated values when nodes without a disk are killed', async () => {
    for (const seed of seeds(runs(3, 50))) {
      expect([seed, await findViolation('broadcast', seed, killAfterReplication)]).toEqual([
        seed,
        undefined,
      ]);
    }
  });

  it.each(names.flatMap((name) => diskModes.map((disk) => [name, disk] as const)))(
    '%s loses no acknowledged updates when killed at any time with disk mode %s',
    async (name, disk) => {
      for (const seed of seeds(runs(1, 50))) {
        expect([seed, await findViolation(name, seed, { ...killAtAnyTime, disk })]).toEqual([
          seed,
          undefined,
        ]);
      }
    },
  );
});

describe('fault injection', () => {
  it.each(Object.entries(broadcastsWithBugs))(
    'detects a broadcast node that %s',
    async (_, node) => {
      // With heavy message loss, an early seed exposes the bug before the faulty state grows large.
      expect(
        await findFailingSeed('broadcast', node, {
          ...killAfterReplication,
          loss: 0.8,
          timeLimit: 4,
        }),
      ).toBeDefined();
    },
  );

  const disk = 'lose-unsynced' as const;
  it.each<[string, Partial<SimulatedTest>]>([
    ['applies duplicate gossip twice', {}],
    ['acknowledges writes before syncing them', { disk, nemesis: ['kill', 'slow-disk'] }],
    ['reports success after a disk failure', { disk, nemesis: ['full-disk', 'partition'] }],
  ])('detects a counter that %s', async (bug, test) => {
    const node = countersWithBugs[bug] as NodeDefinition;
    expect(
      await findFailingSeed(
        'g-counter',
        node,
        test.disk ? { ...killAtAnyTime, rate: 60, ...test } : test,
      ),
    ).toBeDefined();
  });
});
