import { expect, it } from '@jest/globals';
import { defineReplicated, lastWriterWins, request, Type } from 'maelstate/gossip';
import fc from '../../support/fast-check.ts';
import { GossipCluster } from '../../support/gossip/cluster.ts';
import { runs } from '../../support/runs.ts';

/*
 * The guarantee of lasting-faults.slow.test.ts, for the faults that a schedule can't express: a node
 * that keeps crashing, and member lists that differ. The oracle is reachability among the healthy nodes,
 * two of which are connected if each lists the other.
 */

const DEADLINE_MS = 30_000;

const node = defineReplicated({
  requests: {
    put: request({ key: Type.String(), length: Type.Integer() }),
    keys: request({}, { keys: Type.Array(Type.String()) }),
  },
  isRead: ({ type }) => type === 'keys',
  value: lastWriterWins<string>(),
  answer: {
    put: (_, { key, length }) => ({ change: { [key]: 'x'.repeat(length) }, reply: {} }),
    keys: (map) => ({ reply: { keys: Object.keys(map) } }),
  },
});

interface Scenario {
  nodeCount: number;
  hasDisks: boolean;
  /** `[a, b]` means that `a` doesn't list `b`. */
  omissions: number[][];
  /** Whether the network drops every `suspect` in the first 10 s of the faults. */
  losesSuspects?: boolean;
  crash?:
    | {
        node: number;
        on: 'receiving entries' | 'sending entries' | 'sending a state';
        downMs: number;
      }
    | undefined;
  /** A node that restarts empty when the faults start, and then needs the map's state. */
  erased?: number | undefined;
}

const range = (count: number) => Array.from({ length: count }, (_, index) => index);

/** Runs a scenario. Returns the writes that are missing after the deadline, and the number of crashes. */
function run({ nodeCount, hasDisks, omissions, losesSuspects, crash, erased }: Scenario) {
  const options = { nodeCount, hasDisks, isService: true, memoryLimit: 1_000_000 };
  const cluster = new GossipCluster(node, options);
  const nodes = range(nodeCount);
  const lists = (a: number, b: number) => !omissions.some(([x, y]) => x === a && y === b);
  const setMembers = (index: number) => {
    const nodeIds = cluster.ids.filter((_, other) => lists(index, other));
    cluster.hosts[index]!.actor!.send({ type: 'members.changed', nodeIds, lost: [] });
  };
  const restart = (index: number) => {
    cluster.start(index);
    setMembers(index);
  };

  for (const index of nodes) cluster.start(index);
  for (let count = 0; count < 40; count++) {
    cluster.ask(0, { type: 'put', key: 'old', length: 10_000 });
    cluster.run(150);
  }

  let crashes = 0;
  const lossEndsAt = cluster.time + (losesSuspects ? 10_000 : 0);
  cluster.getDelays = (from, to, { type, news, values }) => {
    if (!lists(from, to) || !lists(to, from)) return [];
    if (type === 'suspect' && cluster.time < lossEndsAt) return [];
    const isFatal = {
      'receiving entries': to === crash?.node && (news || values),
      'sending entries': from === crash?.node && (news || values),
      'sending a state': from === crash?.node && news?.[0].mapState,
    };
    if (!crash || !isFatal[crash.on]) return [10];
    const { actor } = cluster.hosts[crash.node]!;
    cluster.schedule(from === crash.node ? 0 : 10, () => {
      if (!actor || actor !== cluster.hosts[crash.node]!.actor) return;
      crashes++;
      cluster.stop(crash.node);
      cluster.schedule(crash.downMs, () => restart(crash.node));
    });
    return [];
  };
  nodes.forEach(setMembers);
  if (erased !== undefined) {
    cluster.erase(erased);
    restart(erased);
  }
  const healthy = nodes.filter((index) => index !== crash?.node);
  for (const index of healthy) cluster.ask(index, { type: 'put', key: `n${index}`, length: 1 });
  cluster.run(lossEndsAt + DEADLINE_MS - cluster.time);

  const missing = healthy.flatMap((reader) => {
    const component = new Set([reader]);
    for (const a of component)
      for (const b of healthy) if (lists(a, b) && lists(b, a)) component.add(b);
    const expected = [...component].map((index) => `n${index}`);
    if ([...component].some((index) => index !== erased)) expected.push('old');
    const { keys } = cluster.ask(reader, { type: 'keys' });
    return expected.filter((key) => !keys.includes(key)).map((key) => `n${reader} lacks ${key}`);
  });
  return { missing, crashes };
}

const triggers = ['receiving entries', 'sending entries', 'sending a state'] as const;

it.each(triggers.flatMap((on) => [true, false].map((hasDisks) => [on, hasDisks] as const)))(
  'nodes route around a hub that crashes on %s (disks: %s)',
  (on, hasDisks) => {
    const crash = { node: 0, on, downMs: 100 };
    const { missing, crashes } = run({ nodeCount: 4, hasDisks, omissions: [], crash, erased: 3 });
    expect(missing).toEqual([]);
    expect(crashes).toBeGreaterThan(1);
  },
);

it.each([
  ['a node omits the hub, which still lists it', [[1, 0]]],
  ['a node and the hub omit each other', ['01', '10']],
  ['the only link between two hubs joins their followers', ['01', '10', '03', '30', '12', '21']],
])('entries reach every node if %s', (_, pairs) => {
  const omissions = pairs.map((pair) => [...pair].map(Number));
  expect(run({ nodeCount: 4, hasDisks: true, omissions }).missing).toEqual([]);
});

it.each([false, true])(
  'two followers link if only they can join their primary hubs (lost suspects: %s)',
  (losesSuspects) => {
    const omissions = ['01', '10', '21', '30'].map((pair) => [...pair].map(Number));
    expect(run({ nodeCount: 4, hasDisks: true, omissions, losesSuspects }).missing).toEqual([]);
  },
);

const generatedScenario = fc.integer({ min: 4, max: 6 }).chain((nodeCount) => {
  const pairs = range(nodeCount).flatMap((b) => range(b).map((a) => [a, b] as const));
  const anyNode = fc.nat(nodeCount - 1);
  const omissions = fc.tuple(
    ...pairs.map(([a, b]) => {
      const [forward, backward] = [
        [a, b],
        [b, a],
      ];
      return fc.constantFrom<number[][]>(
        [],
        [],
        [],
        [forward, backward],
        [forward, backward],
        [forward],
        [backward],
      );
    }),
  );
  // Independent omissions rarely produce two primary hubs that list each other's followers.
  const twoHubs = fc.tuple(
    fc.constant([[1, 0]]),
    fc.subarray([[0, 1]]),
    ...range(nodeCount - 2).map((index) => fc.nat(1).map((hub) => [[index + 2, hub]])),
    fc.subarray(pairs.filter(([a]) => a > 1).map(([a, b]) => [a, b])),
  );
  const crash = fc.record({
    node: fc.oneof(fc.nat(1), anyNode),
    on: fc.constantFrom(...triggers),
    downMs: fc.constantFrom(20, 100, 500, 3000),
  });
  return fc
    .record({
      hasDisks: fc.boolean(),
      omissions: fc.oneof(fc.constant([]), omissions, omissions, twoHubs, twoHubs),
      losesSuspects: fc.boolean(),
      crash: fc.option(crash, { nil: undefined, freq: 3 }),
      erased: fc.option(anyNode, { nil: undefined, freq: 3 }),
    })
    .map((drawn): Scenario => ({ ...drawn, nodeCount, omissions: drawn.omissions.flat() }));
});

it('gossip reaches every connected node despite generated member lists and crashes', () => {
  fc.assert(
    fc.property(generatedScenario, (scenario) => void expect(run(scenario).missing).toEqual([])),
    { numRuns: runs(10, 1000) },
  );
}, 1_200_000);
