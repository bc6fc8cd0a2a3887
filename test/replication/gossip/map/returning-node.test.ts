import { expect, it } from '@jest/globals';
import { lastWriterWins } from 'maelstate/gossip';
import { MapCluster } from '../../../support/gossip/map-cluster.ts';

/** The log may use half of this memory. */
const MEMORY_BYTES = 2e6;
/** A value of this length takes a hundredth of the log's limit. */
const PERCENT_TEXT = ' '.repeat(4700);

function startCluster() {
  const options = { nodeCount: 3, hasDisks: true, memoryLimit: MEMORY_BYTES };
  const cluster = new MapCluster(lastWriterWins(), options).startAll();
  cluster.run(6000);
  /** Returns how many of the changes the node accepts. */
  function write(node: number, count: number, getChange: (index: number) => object): number {
    let accepted = 0;
    for (let index = 0; index < count; index++) {
      const body = { type: 'put', change: getChange(index) };
      cluster.ask(node, body, ({ type }) => (accepted += Number(type === 'put_ok')));
      cluster.run(50);
    }
    return accepted;
  }
  const getPercent = (node: number) => cluster.getStatus(node).logBytes! / (MEMORY_BYTES / 200);
  return { cluster, write, getPercent };
}

const busy = () => ({ busy: PERCENT_TEXT });
const withPrefix = (prefix: string) => (index: number) => ({ [prefix + index]: PERCENT_TEXT });

it.each([52, 60])(
  'a node that missed the first drop stays bounded while its peers overwrite a map of %d percent',
  (percent) => {
    const { cluster, write, getPercent } = startCluster();
    write(0, 22, busy);
    cluster.run(2000);
    cluster.stop(2);
    write(0, 8, busy);
    write(1, percent, withPrefix('k'));
    cluster.start(2);
    cluster.run(3000);
    for (let round = 0; round < 6; round++) {
      expect(write(0, 50, busy)).toBe(50);
      expect(getPercent(2)).toBeLessThan(130);
    }
    expect(write(2, 1, busy)).toBe(1);
    expect(JSON.stringify(cluster.hosts[2]!.disk).length).toBeLessThan(30 * PERCENT_TEXT.length);
  },
);

it('a full map with many overwrites gets room again as soon as it deletes values', () => {
  const { cluster, write } = startCluster();
  write(0, 70, withPrefix('k'));
  write(0, 100, busy);
  expect(write(0, 1, withPrefix('new'))).toBe(0);
  cluster.put(0, {}, ['k0', 'k1', 'k2', 'k3']);
  expect(write(0, 1, withPrefix('new'))).toBe(1);
});

/** Writes one of `count` batches of small values. Each batch weighs 2.5% of the limit. */
const inBatches = (count: number) => (index: number) =>
  Object.fromEntries(Array.from({ length: 50 }, (_, key) => [`${index % count}/${key}`, index]));

it('a full map of often refreshed small values gets room on every node after a deletion', () => {
  const { cluster, write } = startCluster();
  write(0, 10, withPrefix('k'));
  expect(write(0, 200, inBatches(36))).toBeLessThan(200);
  const largeKeys = Array.from({ length: 10 }, (_, index) => `k${index}`);
  cluster.put(0, {}, largeKeys);
  cluster.run(2000);
  expect([0, 1, 2].map((node) => write(node, 1, () => ({ [node]: 1 })))).toEqual([1, 1, 1]);
});

it('a large map that only seemed full while it was catching up accepts new keys afterward', () => {
  const { cluster, write, getPercent } = startCluster();
  write(0, 70, inBatches(26));
  cluster.run(2000);
  cluster.stop(2);
  write(0, 100, () => ({ small: 1 }));
  cluster.getDelays = (_, to, body) => (to === 2 && (body.news ?? body.values) ? [] : [10]);
  cluster.start(2);
  cluster.run(30_000);
  write(2, 1, () => ({ small: 2 }));
  expect(getPercent(2)).toBeGreaterThan(100);
  cluster.getDelays = () => [10];
  cluster.run(60_000);
  expect(write(2, 1, withPrefix('new'))).toBe(1);
});

it.each([
  ['was stopped', 1],
  ['was stopped', 20],
  ['was cut off', 1],
])('a node that %s accepts writes while it gets overwrites of %d keys each', (fault, keyCount) => {
  const { cluster, write, getPercent } = startCluster();
  const text = keyCount === 1 ? PERCENT_TEXT : '';
  const refresh = (index: number) =>
    Object.fromEntries(
      Array.from({ length: keyCount }, (_, key) => [`${index % 20}/${key}`, text]),
    );
  write(0, 80, refresh);
  cluster.run(2000);
  if (fault === 'was stopped') cluster.stop(2);
  cluster.getDelays = (from, to) => (from === 2 || to === 2 ? [] : [10]);
  write(0, 300, refresh);
  // Only the version vectors arrive.
  cluster.getDelays = (_, to, body) => (to === 2 && (body.news ?? body.values) ? [] : [10]);
  if (fault === 'was stopped') cluster.start(2);
  cluster.run(30_000);
  expect(cluster.getContext(2).announced).not.toEqual({});
  expect(write(2, 5, withPrefix('new'))).toBe(5);
  expect([getPercent(2) < 60, cluster.hosts[2]!.logs]).toEqual([true, []]);
});

it('a node that has seen only new keys leaves room for the entries that its peers announce', () => {
  const { cluster, write } = startCluster();
  write(0, 50, withPrefix('a'));
  cluster.run(2000);
  cluster.stop(2);
  write(0, 45, withPrefix('b'));
  cluster.getDelays = (_, to, body) => (to === 2 && (body.news ?? body.values) ? [] : [10]);
  cluster.start(2);
  cluster.run(30_000);
  expect(write(2, 50, withPrefix('c'))).toBeLessThan(10);
});
