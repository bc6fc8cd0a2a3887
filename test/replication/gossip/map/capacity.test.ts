import { expect, it } from '@jest/globals';
import {
  defineReplicated,
  Json,
  lastWriterWins,
  type ReplicatedValue,
  request,
} from 'maelstate/gossip';
import fc from '../../../support/fast-check.ts';
import { GossipCluster } from '../../../support/gossip/cluster.ts';
import { runs } from '../../../support/runs.ts';

/** A cluster may use half of this memory for its log. */
const MEMORY_BYTES = 2e6;
/** A value of this length takes a hundredth of the log's limit. */
const PERCENT_LENGTH = 4700;

const map = lastWriterWins<Json>();

function startCluster(value: ReplicatedValue<any, any> = map) {
  const node = defineReplicated({
    requests: { put: request({ change: Json }) },
    value,
    answer: { put: (_, { change }) => ({ change, reply: {} }) },
  });
  const options = { nodeCount: 2, hasDisks: true, isService: true, memoryLimit: MEMORY_BYTES };
  const cluster = new GossipCluster(node, options);
  cluster.start(0);
  let writer = 0;
  function put(change: object): boolean {
    let isAccepted = false;
    cluster.ask(writer, { type: 'put', change }, ({ type }) => (isAccepted = type === 'put_ok'));
    cluster.run(5);
    return isAccepted;
  }
  const putText = (key: number | string, length = PERCENT_LENGTH) =>
    put({ [key]: 'x'.repeat(length) });
  return {
    put,
    putText,
    hasDropped: () => cluster.hosts[writer]!.snapshot !== undefined,
    overwrite(count: number, length?: number) {
      for (let index = 0; index < count; index++) putText('busy', length);
    },
    fill(length?: number) {
      let count = 0;
      while (putText(count, length)) count++;
      return count;
    },
    restart: () => cluster.start(writer),
    /** Moves the map to the other node, which starts with an empty disk. */
    move() {
      cluster.start(1 - writer);
      cluster.run(5000);
      cluster.erase(writer);
      writer = 1 - writer;
    },
  };
}

const anyStep = fc.record({
  event: fc.constantFrom(undefined, 'restart' as const, 'move' as const),
  keyCount: fc.constantFrom(1, 3, 50),
  length: fc.constantFrom(1, 100, 3000),
  isOverwrite: fc.boolean(),
});

// A map with its own function keeps every entry, as every map of `3c8b9a11` does.
it('a map that drops its history accepts every change that fits with the whole history', () => {
  const property = fc.property(fc.array(anyStep, { minLength: 1, maxLength: 4 }), (steps) => {
    const dropping = startCluster();
    const keeping = startCluster({ ...map, valueOf: map.valueOf.bind(map) });
    for (const cluster of [dropping, keeping]) cluster.overwrite(30);
    expect([dropping.hasDropped(), keeping.hasDropped()]).toEqual([true, false]);
    for (let index = 0; ; index++) {
      const { event, keyCount, length, isOverwrite } = steps[index % steps.length]!;
      if (event && index < steps.length) dropping[event]();
      const keys = Array.from({ length: keyCount }, (_, key) => `${isOverwrite || index}/${key}`);
      const change = Object.fromEntries(keys.map((key) => [key, 'x'.repeat(length)]));
      if (!keeping.put(change)) return;
      expect(dropping.put(change)).toBe(true);
    }
  });
  fc.assert(property, { numRuns: runs(8, 300) });
});

it.each(['restart', 'move'] as const)(
  'a map with a long history leaves room for a second copy, also after a %s',
  (event) => {
    const cluster = startCluster();
    cluster.overwrite(200);
    cluster[event]();
    expect(cluster.fill()).toBe(50);
  },
);

it.each([
  [40, true],
  [28, false],
])('a full map whose history took %d percent of the limit accepts overwrites: %s', (count, can) => {
  const cluster = startCluster();
  cluster.overwrite(count);
  cluster.fill();
  const results = [cluster.hasDropped(), cluster.putText(0), cluster.putText(1, 10)];
  expect(results).toEqual([true, can, true]);
});

it('a full map stays full, and accepts the same overwrites, after a restart or a move', () => {
  const anyHistory = fc.record({
    event: fc.constantFrom('restart' as const, 'move' as const),
    overwrites: fc.integer({ min: 0, max: 120 }),
    length: fc.constantFrom(PERCENT_LENGTH, 1),
    earlierKeys: fc.integer({ min: 0, max: 60 }),
  });
  const property = fc.property(anyHistory, ({ event, overwrites, length, earlierKeys }) => {
    const [steady, disrupted] = [startCluster(), startCluster()];
    for (const cluster of [steady, disrupted]) {
      for (let index = 0; index < earlierKeys; index++) cluster.putText(`early${index}`);
      cluster.overwrite(length === 1 ? 15 * overwrites : overwrites, length);
      cluster.fill();
    }
    disrupted[event]();
    const probe = (cluster: typeof steady) => [cluster.putText('new'), cluster.putText(0)];
    expect(probe(disrupted)).toEqual(probe(steady));
  });
  const examples = [
    [{ event: 'restart', overwrites: 40, length: PERCENT_LENGTH, earlierKeys: 0 }],
  ] as any;
  fc.assert(property, { numRuns: runs(12, 300), examples });
});

it.each([2.5, 4, 5])(
  'an often overwritten map that grows in steps of %d percent accepts overwrites when it is full',
  (percent) => {
    const cluster = startCluster();
    cluster.overwrite(40);
    cluster.restart();
    cluster.fill(percent * PERCENT_LENGTH);
    cluster.restart();
    expect([cluster.putText('new'), cluster.putText('busy')]).toEqual([false, true]);
  },
);

it('a large map with many small overwrites accepts as many more after a restart', () => {
  const counts = [false, true].map((restarts) => {
    const cluster = startCluster();
    for (let key = 0; key < 80; key++) cluster.putText(key);
    cluster.overwrite(400, 1);
    if (restarts) cluster.restart();
    let count = 0;
    while (cluster.putText('busy', 1)) count++;
    return count;
  });
  expect(counts[0]).toBeGreaterThan(0);
  expect(counts[1]).toBe(counts[0]);
});
