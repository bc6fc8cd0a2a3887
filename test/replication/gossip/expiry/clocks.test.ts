import { expect, it } from '@jest/globals';
import { counterMap, lastWriterWins } from 'maelstate/gossip';
import { MapCluster } from '../../../support/gossip/map-cluster.ts';

const TTL_MS = 10_000;
const expiring = lastWriterWins({ ttlMs: TTL_MS });

it.each([
  ['a map', expiring, 11_000, 1],
  ['counters', counterMap({ ttlMs: TTL_MS }), 11_000, 1],
  ['a map', expiring, 9000, 0],
  ['a map without ttlMs', lastWriterWins(), 1e9, 0],
] as const)(
  '%s warns only about a writer that is over a lifetime ahead (%#)',
  (_, value, skewMs, count) => {
    const cluster = new MapCluster(value, { nodeCount: 2 });
    cluster.hosts[1]!.skewMs = skewMs;
    cluster.startAll();
    for (let key = 0; key < 20; key++) {
      cluster.put(key % 2, { [key]: 1 });
      cluster.run(1000);
    }
    const warning = expect.stringMatching(
      /^A write by n1:\S+ is 1\d.* s ahead of the system clock of n0/,
    );
    expect(cluster.hosts.map(({ logs }) => logs)).toEqual([Array(count).fill(warning), []]);
  },
);

it('a node warns about a future timestamp in a state', () => {
  const cluster = new MapCluster(expiring, { nodeCount: 2, memoryLimit: 1e5 });
  cluster.hosts[0]!.skewMs = 60_000;
  cluster.start(0);
  for (let count = 0; count < 100; count++) cluster.put(0, { a: count });
  cluster.start(1);
  cluster.run(2000);
  expect(cluster.getContext(1).log.toJSON()).toEqual([]);
  expect(cluster.hosts[1]!.logs).toEqual([expect.stringContaining('A write by n0')]);
});

it.each<[string, (cluster: MapCluster) => unknown]>([
  ['a read', (cluster) => cluster.get(0)],
  ['a write', (cluster) => cluster.put(0, { b: 1 })],
  ['its timer', (cluster) => cluster.run(TTL_MS)],
])('a node warns once about each jump of its clock that %s reveals', (_, act) => {
  const cluster = new MapCluster(expiring, { nodeCount: 1 }).startAll();
  for (const skewMs of [9000, 0, 60_000, 60_000, 0]) {
    cluster.put(0, { a: 1 });
    cluster.hosts[0]!.skewMs = skewMs;
    act(cluster);
  }
  expect(cluster.hosts[0]!.logs).toEqual([
    expect.stringContaining('jumped ahead by 60 s'),
    expect.stringContaining('jumped back by 60 s'),
  ]);
});

it('a node warns about a jump of more than a lifetime, however short that is', () => {
  const cluster = new MapCluster(lastWriterWins({ ttlMs: 30 }), { nodeCount: 1 }).startAll();
  cluster.hosts[0]!.skewMs = 80;
  cluster.put(0, { a: 1 });
  expect(cluster.hosts[0]!.logs).toEqual([expect.stringContaining('jumped ahead by 0.08 s')]);
});
