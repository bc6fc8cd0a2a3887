import { expect, it } from '@jest/globals';
import {
  defineReplicated,
  EntryLog,
  growingSet,
  Json,
  lastWriterWins,
  Registers,
  type ReplicatedValue,
  request,
  Type,
  view,
} from 'maelstate/gossip';
import { verify } from 'maelstate/testing';
import fc from '../../support/fast-check.ts';
import { GossipCluster } from '../../support/gossip/cluster.ts';
import { runs } from '../../support/runs.ts';

const NODES = [0, 1, 2];
const YEAR_MS = 365 * 86_400_000;

const anyNode = fc.constantFrom(...NODES);
const scenario = fc.record({
  hasDisks: fc.boolean(),
  syncMs: fc.constantFrom(2, 300),
  hasCorrectClocks: fc.boolean(),
  steps: fc.array(
    fc.oneof(
      { weight: 6, arbitrary: fc.record({ write: anyNode, key: fc.constantFrom('a', 'b') }) },
      { weight: 3, arbitrary: fc.record({ waitMs: fc.constantFrom(1, 100, 2000, 20_000) }) },
      { weight: 2, arbitrary: fc.record({ isolate: fc.subarray(NODES) }) },
      { weight: 1, arbitrary: fc.record({ restart: anyNode }) },
      {
        weight: 2,
        arbitrary: fc.record({
          skew: anyNode,
          ms: fc.constantFrom(-YEAR_MS, -5000, 5000, YEAR_MS),
        }),
      },
    ),
    { minLength: 10, maxLength: 30 },
  ),
});
type Scenario = typeof scenario extends fc.Arbitrary<infer T> ? T : never;

/** Each write stores its own index, so a higher value is a later write. */
function check(value: ReplicatedValue<any, any>, plan: Scenario): void {
  const { hasDisks, syncMs, hasCorrectClocks, steps } = plan;
  const map = defineReplicated({
    name: 'map',
    requests: {
      put: request({ key: Type.String(), index: Type.Integer() }),
      get: request({}, { values: Json }),
    },
    isRead: ({ type }) => type === 'get',
    value,
    answer: {
      put: (_, { key, index }) => ({ change: { [key]: index }, reply: {} }),
      get: (values) => ({ reply: { values } }),
    },
  });
  const cluster = new GossipCluster(map, { nodeCount: NODES.length, hasDisks });
  const read = (node: number): Record<string, number> => cluster.ask(node, { type: 'get' }).values;
  let isolated: number[] = [];
  cluster.getDelays = (from, to) => (isolated.includes(from) || isolated.includes(to) ? [] : [10]);
  for (const node of NODES) {
    cluster.hosts[node]!.syncMs = syncMs;
    cluster.start(node);
  }

  /** The acknowledged writes that no restart can have erased, each with the value that it replaced. */
  let writes: { node: number; key: string; index: number; replaced: number | undefined }[] = [];
  for (const [index, step] of steps.entries()) {
    if ('write' in step) {
      const { write: node, key } = step;
      const replaced = read(node)[key];
      cluster.ask(node, { type: 'put', key, index }, () =>
        writes.push({ node, key, index, replaced }),
      );
      cluster.run(1);
    } else if ('waitMs' in step) cluster.run(step.waitMs);
    else if ('isolate' in step) isolated = step.isolate;
    else if ('skew' in step) cluster.hosts[step.skew]!.skewMs = hasCorrectClocks ? 0 : step.ms;
    else {
      if (!hasDisks) writes = writes.filter(({ node }) => node !== step.restart);
      cluster.start(step.restart);
    }
  }
  isolated = [];
  cluster.run(45_000);

  const result = read(0);
  expect(NODES.map(read)).toEqual([result, result, result]);
  for (const { key, index, replaced } of writes) {
    expect(result[key]).toBeDefined();
    expect(result[key]).not.toBe(replaced);
    if (hasCorrectClocks) expect(result[key]).toBeGreaterThanOrEqual(index);
  }
}

const map = lastWriterWins<number>();
const property = (value: ReplicatedValue<any, any>) =>
  fc.property(scenario, (plan) => check(value, plan));

it.each<[string, typeof map]>([
  ['lastWriterWins', map],
  ['a wrapper', { ...map, entryOf: (log, change, origin) => map.entryOf(log, change, origin) }],
])('%s keeps the later write despite restarts, partitions, and wrong clocks', (_, value) => {
  expect(() => fc.assert(property(value), { numRuns: runs(20, 1000) })).not.toThrow();
});

it.each<[string, typeof map]>([
  ['a Lamport clock alone', { ...map, nothing: EntryLog.of(Registers.empty) }],
  [
    'timestamps that ignore received writes',
    { ...map, entryOf: (_, change, origin) => map.entryOf(map.nothing, change, origin) },
  ],
])('the generated test detects %s', (_, value) => {
  expect(fc.check(property(value), { numRuns: 100, endOnFailure: true }).failed).toBe(true);
});

it('the model checker finishes the search of a map on one node', async () => {
  const node = defineReplicated({
    requests: { add: request({ element: Json }), read: request({}, { value: Json }) },
    isRead: ({ type }) => type === 'read',
    value: lastWriterWins<boolean>(),
    answer: {
      add: (_, { element }) => ({ change: { [String(element)]: true }, reply: {} }),
      read: (keys) => ({ reply: { value: Object.keys(keys).map(Number) } }),
    },
  });
  const search = { workload: 'g-set', nodeCount: 1, operations: 2, timeLimit: 25 } as const;
  expect(await verify({ node, view, ...search })).toMatchObject({ complete: true });
});

it('only a handler of a map can delete, and a wrapper keeps the type of its changes', () => {
  const texts = lastWriterWins<string>();
  const trimmed: typeof texts = {
    ...texts,
    entryOf(log, change, origin) {
      const entries = Object.entries(change).map(([key, text]) => [key, text.trim()]);
      return texts.entryOf(log, Object.fromEntries(entries), origin);
    },
  };
  const requests = { put: request() };
  const answer = { put: () => ({ change: { a: undefined }, reply: {} }) };
  defineReplicated({ requests, value: texts, answer });
  // @ts-expect-error A set's change must be JSON.
  defineReplicated({ requests, value: growingSet, answer });
  expect(trimmed.entryOf(trimmed.nothing, { a: ' x ' }, 'n0:1')).toMatchObject({
    writes: [['a', 'x']],
  });
});

it('a change can have a literal type, also under a computed key', () => {
  const requests = { put: request({ key: Type.String() }) };
  const flags = defineReplicated({
    requests,
    value: lastWriterWins<true>(),
    answer: { put: (_, { key }) => ({ change: { [key]: true }, reply: {} }) },
  });
  defineReplicated({
    requests,
    value: lastWriterWins<{ status: 'up' | 'down'; ports: (80 | 443)[] }>(),
    answer: {
      put: (_, { key }) => ({ change: { [key]: { status: 'up', ports: [80] } }, reply: {} }),
    },
  });
  defineReplicated({
    requests,
    value: lastWriterWins<true>(),
    // @ts-expect-error The value must be `true`.
    answer: { put: (_, { key }) => ({ change: { [key]: false }, reply: {} }) },
  });
  expect(flags.requests).toBe(requests);
});
