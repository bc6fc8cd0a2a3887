import { expect, it } from '@jest/globals';
import { getPart, LARGE_KEY_COUNT, ServiceCluster } from './membership/service-cluster.ts';

it('a node gets the state from a peer if its hub always crashes after the first part', () => {
  const cluster = new ServiceCluster(3, { hasDisks: true, started: [0, 1] });
  cluster.loadHistory(0);
  let crashes = 0;
  cluster.drop((from, _to, body) => {
    if (from !== 0 || !(getPart(body)?.first > 0)) return false;
    crashes++;
    cluster.schedule(0, () => cluster.start(0));
    return true;
  });
  cluster.start(2);
  cluster.run(6000);
  expect(crashes).toBeGreaterThan(1);
  expect(cluster.readKeys(2)).toHaveLength(LARGE_KEY_COUNT);
  cluster.run(10_000);
  expect(cluster.getStatus(2)).toMatchObject({ hub: 'n0', unreached: [] });
});

it.each([
  [15_000, 'n0'],
  [1000, 'n1'],
])('after five restarts of n0 that are %d ms apart, the hub is %s', (intervalMs, hub) => {
  const cluster = new ServiceCluster(3, { hasDisks: true });
  for (let count = 0; count < 5; count++) {
    cluster.run(intervalMs);
    cluster.put(2, `key${count}`);
    cluster.start(0);
  }
  cluster.run(1000);
  expect(cluster.getStatus(2).hub).toBe(hub);
  cluster.run(10_000);
  expect(cluster.getStatus(2).hub).toBe('n0');
  expect(cluster.readKeys(0)).toHaveLength(5);
});

it.each([500, 5000, 30_000])(
  'a write bypasses a hub that restarts every %d ms without completing a sync',
  (periodMs) => {
    const cluster = new ServiceCluster(4, { hasDisks: true });
    cluster.run(6000);
    cluster.hosts[0]!.syncMs = 2 * periodMs;
    cluster.put(3, 'key');
    for (let count = 0; count < 4; count++) {
      cluster.run(periodMs);
      cluster.start(0);
    }
    cluster.run(400);
    expect([0, 1, 2].map((node) => cluster.readKeys(node))).toEqual([[], ['key'], ['key']]);
  },
);
