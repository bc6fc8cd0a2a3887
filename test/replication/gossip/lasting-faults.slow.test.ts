import { describe, expect, it } from '@jest/globals';
import type { NodeDefinition } from 'maelstate';
import { type Fault, simulate } from 'maelstate/testing';
import broadcast from '../../../machines/broadcast/broadcast.ts';
import gCounter from '../../../machines/g-counter/g-counter.ts';
import registers from '../../../machines/txn-rw-register/txn-rw-register.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

/*
 * The guarantee: while a fault lasts, an entry reaches every running node that is connected to its
 * origin by links that work in both directions. The oracle is reachability in the network's graph.
 */

/** How long after the last change of the network an entry may still be missing. */
const DEADLINE_SECONDS = 30;

/** A change of the cluster. Links are written as `0-1` for both directions, or `0>1` for one. */
interface Change {
  /** The time since the previous change. */
  afterSeconds: number;
  /** Whether the links that broke earlier work again. Otherwise, the cuts accumulate. */
  heals?: boolean;
  cuts?: string[];
  restarts?: number[];
}

interface Scenario {
  nodeCount: number;
  changes: Change[];
  /** The nodes that die with the last change. */
  dead?: number[];
  /** The nodes that clients write to. */
  writers: number[];
  /** An idle cluster gets one write after each change. A steady stream of writes never pauses. */
  load: 'idle' | 'steady' | 'steady after the last change';
  hasDisks?: boolean;
  isService?: boolean;
  latency?: number;
}

/** How to write a writer's nth value, and how many of its writes a read reflects. */
interface DataType {
  node: NodeDefinition;
  workload: string;
  write(writer: number, n: number): { f: string; value: any };
  read: { f: string; value: any };
  countWrites(result: any, writer: number): number;
}

const dataTypes: Record<string, DataType> = {
  set: {
    node: broadcast,
    workload: 'broadcast',
    write: (writer, n) => ({ f: 'broadcast', value: 1000 * writer + n }),
    read: { f: 'read', value: null },
    countWrites(values: number[], writer) {
      const seen = new Set(values);
      let count = 0;
      while (seen.has(1000 * writer + count + 1)) count++;
      return count;
    },
  },
  counter: {
    node: gCounter,
    workload: 'g-counter',
    write: (writer) => ({ f: 'add', value: 1000 ** writer }),
    read: { f: 'read', value: null },
    countWrites: (total: number, writer) => Math.floor(total / 1000 ** writer) % 1000,
  },
  registers: {
    node: registers,
    workload: 'txn-rw-register',
    write: (writer, n) => ({ f: 'txn', value: [['w', writer, n]] }),
    read: { f: 'txn', value: [0, 1, 2].map((key) => ['r', key, null]) },
    countWrites: (reads: [string, number, number | null][], writer) => reads[writer]![2] ?? 0,
  },
};

const range = (count: number) => Array.from({ length: count }, (_, index) => index);
const toId = (node: number | string) => `n${node}`;

/** Turns a scenario into faults. Also returns the directions that stay broken, such as `0>1`. */
function planFaults({ changes, dead = [] }: Scenario) {
  const times = changes.map((_, index) =>
    changes.slice(0, index + 1).reduce((sum, { afterSeconds }) => sum + afterSeconds, 0),
  );
  const lastChange = times.at(-1)!;
  const end = lastChange + DEADLINE_SECONDS + 4;
  const schedule: Fault[] = [];
  let broken: string[] = [];
  for (const [index, { heals, cuts = [], restarts = [] }] of changes.entries()) {
    const from = times[index]!;
    const directions = cuts.flatMap((cut) => {
      const [a, b] = cut.split(/[->]/);
      return cut.includes('-') ? [`${a}>${b}`, `${b}>${a}`] : [cut];
    });
    broken = [...new Set([...(heals ? [] : broken), ...directions])];
    const ignored: Record<string, string[]> = {};
    for (const [src, dest] of broken.map((direction) => direction.split('>').map(toId)))
      (ignored[dest!] ??= []).push(src!);
    const to = times[index + 1] ?? end;
    if (broken.length > 0)
      schedule.push({ kind: 'one-way', shape: 'links', from, to, cuts: ignored });
    const nodes = restarts.filter((node) => !dead.includes(node)).map(toId);
    if (nodes.length > 0) schedule.push({ kind: 'kill', from, to: from + 0.2, nodes });
  }
  if (dead.length > 0)
    schedule.push({ kind: 'kill', from: lastChange, to: end, nodes: dead.map(toId) });
  return { schedule, broken, times, lastChange, end };
}

function findComponent({ nodeCount, dead = [] }: Scenario, broken: string[], origin: number) {
  const component = new Set([origin]);
  for (const a of component) {
    for (const b of range(nodeCount)) {
      const works = !broken.includes(`${a}>${b}`) && !broken.includes(`${b}>${a}`);
      if (works && !dead.includes(b)) component.add(b);
    }
  }
  return [...component];
}

/** Runs a scenario, and describes each node that lacks a write after the deadline. */
async function findMissingWrites(scenario: Scenario, type: DataType): Promise<string[]> {
  const { nodeCount, writers, load, dead = [], hasDisks, latency = 20 } = scenario;
  const { schedule, broken, times, lastChange, end } = planFaults(scenario);
  // A simulated disk syncs in one latency, and a client must finish a write before its next one.
  const writeInterval = hasDisks && latency > 200 ? 0.5 : 0.25;
  const streamStart = load === 'steady' ? 0 : lastChange;
  const streamLength = Math.floor((end - 1 - streamStart) / writeInterval);
  // No write is sent to a node that is restarting.
  const writeTimes = (
    load === 'idle'
      ? times.map((time) => time + 0.5)
      : range(streamLength).map((index) => streamStart + index * writeInterval)
  ).filter((time) => !times.some((change) => Math.abs(time - change - 0.1) < 0.2));
  const readTime = lastChange + 1 + DEADLINE_SECONDS;
  const readers = range(nodeCount).filter((node) => !dead.includes(node));
  const operations = [
    ...writeTimes.flatMap((time, index) =>
      writers.map((worker, writer) => ({ time, worker, ...type.write(writer, index + 1) })),
    ),
    ...readers.map((worker) => ({ time: readTime, worker, ...type.read })),
  ]
    .map((operation) => ({ ...operation, time: Math.round(operation.time * 1e9) }))
    .toSorted((a, b) => a.time - b.time);

  const { history } = await simulate({
    node: type.node,
    options: { asService: scenario.isService ?? false },
    workload: type.workload,
    nodeCount,
    latency,
    timeLimit: end,
    quietTime: 0,
    schedule,
    operations,
    ...(hasDisks && { disk: 'lose-unsynced' }),
  });

  const results = new Map<number, unknown>();
  for (const { type: outcome, f, process, value, time } of history) {
    const isRead = f === type.read.f && (f !== 'txn' || (value as string[][])[0]![0] === 'r');
    if (outcome === 'ok' && isRead && time < end * 1e9)
      results.set(Number(process) % nodeCount, value);
  }
  expect([...results.keys()].toSorted()).toEqual(readers);
  const due = writeTimes.filter((time) => time <= lastChange + 1).length;
  return writers.flatMap((origin, writer) =>
    findComponent(scenario, broken, origin).flatMap((node) => {
      const count = type.countWrites(results.get(node), writer);
      return count < due ? `n${node} has ${count} of the first ${due} writes of n${origin}` : [];
    }),
  );
}

/** Lists the links to cut so that only the links between neighbors in `order` remain. */
const cutToLine = (order: number[]) =>
  order.flatMap((a, index) => order.slice(index + 2).map((b) => `${a}-${b}`));

const scenarios: Record<string, Omit<Scenario, 'load'>> = {
  'a bridge': {
    nodeCount: 5,
    changes: [{ afterSeconds: 6, cuts: ['0-1', '0-2', '3-1', '3-2'] }],
    writers: [1],
  },
  'two cut links of the hub': {
    nodeCount: 5,
    changes: [{ afterSeconds: 6, cuts: ['0-1', '0-2'] }],
    writers: [1, 4],
  },
  'a hub that sends but does not receive': {
    nodeCount: 4,
    changes: [{ afterSeconds: 6, cuts: ['1>0', '2>0', '3>0'] }],
    writers: [0, 3],
  },
  'a line behind a dead hub': {
    nodeCount: 5,
    changes: [{ afterSeconds: 6, cuts: cutToLine([1, 3, 4, 2]) }],
    dead: [0],
    writers: [1],
  },
  'two hubs that each lose a peer': {
    nodeCount: 4,
    changes: [
      { afterSeconds: 6, cuts: ['0-1', '0-3'] },
      { afterSeconds: 10, cuts: ['1-2'] },
    ],
    writers: [0, 1],
  },
  'a secondary hub that only receives, and loses its source': {
    nodeCount: 4,
    changes: [
      { afterSeconds: 6, cuts: ['0-1', '0-3'] },
      { afterSeconds: 25, cuts: ['1-2'] },
    ],
    writers: [2],
  },
  'a secondary hub that a peer stops hearing': {
    nodeCount: 4,
    changes: [
      { afterSeconds: 6, cuts: ['0-1', '0-3'] },
      { afterSeconds: 25, cuts: ['1>2'] },
    ],
    writers: [2],
  },
};

/**
 * Each change breaks about half of the links. The lasting cuts spare a random line through the
 * nodes, so that the network stays connected unless a node on that line dies.
 */
const generatedScenario = fc.integer({ min: 4, max: 6 }).chain((nodeCount) => {
  const nodes = range(nodeCount);
  const links = nodes.flatMap((b) => range(b).map((a) => [a, b]));
  const cuts = fc.tuple(
    ...links.map(([a, b]) =>
      fc.constantFrom('', '', '', `${a}-${b}`, `${a}-${b}`, `${a}>${b}`, `${b}>${a}`),
    ),
  );
  const someNodes = (minLength: number, maxLength: number) =>
    fc.subarray(nodes, { minLength, maxLength });
  const change = fc.record({
    // The longest wait lets idle nodes notice the previous change.
    afterSeconds: fc.constantFrom(1, 4, 8, 25),
    heals: fc.constantFrom(false, false, false, true),
    cuts,
    restarts: someNodes(0, 1),
  });
  return fc
    .record({
      line: fc.shuffledSubarray(nodes, { minLength: nodeCount }),
      changes: fc.array(change, { minLength: 1, maxLength: 3 }),
      dead: someNodes(0, 1),
      writers: someNodes(1, 3),
      load: fc.constantFrom<Scenario['load']>('idle', 'steady', 'steady after the last change'),
      hasDisks: fc.boolean(),
      isService: fc.boolean(),
      latency: fc.constantFrom(0, 20, 100, 300),
    })
    .map(({ line, ...drawn }): Scenario => {
      const isOnLine = (cut: string) =>
        Math.abs(line.indexOf(Number(cut[0])) - line.indexOf(Number(cut[2]))) === 1;
      // A writer must keep its own entries, so it never dies, and restarts only with a disk.
      const isReader = (node: number) => !drawn.writers.includes(node);
      const changes = drawn.changes.map((drawnChange, index) => {
        const lasts = !drawn.changes.slice(index + 1).some(({ heals }) => heals);
        return {
          ...drawnChange,
          cuts: drawnChange.cuts.filter((cut) => cut !== '' && !(lasts && isOnLine(cut))),
          restarts: drawnChange.restarts.filter((node) => drawn.hasDisks || isReader(node)),
        };
      });
      return { ...drawn, nodeCount, changes, dead: drawn.dead.filter(isReader) };
    });
});

describe('while a fault lasts, gossip reaches every connected node', () => {
  const loads = ['idle', 'steady'] as const;
  it.each(Object.keys(scenarios).flatMap((name) => loads.map((load) => [name, load] as const)))(
    'with %s and %s load',
    async (name, load) => {
      expect(await findMissingWrites({ ...scenarios[name]!, load }, dataTypes['set']!)).toEqual([]);
    },
  );

  it.each(Object.keys(dataTypes))(
    'with generated cuts and restarts: %s',
    async (name) => {
      await fc.assert(
        fc.asyncProperty(generatedScenario, async (scenario) => {
          expect(await findMissingWrites(scenario, dataTypes[name]!)).toEqual([]);
        }),
        { numRuns: runs(10, 300) },
      );
    },
    1_200_000,
  );
});
