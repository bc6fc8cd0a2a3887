import { expect, it } from '@jest/globals';
import broadcast from '../../../machines/broadcast/broadcast.ts';
import { isHealthy } from '../../../src/service/nats/node-report.ts';
import { GossipCluster } from '../../support/gossip/cluster.ts';

function startCluster(nodeCount: number, syncMs: number) {
  const cluster = new GossipCluster(broadcast, { nodeCount, hasDisks: true, isService: true });
  cluster.hosts[0]!.syncMs = syncMs;
  for (const node of cluster.ids.keys()) cluster.start(node);
  const isHubReady = () => isHealthy({ gossip: cluster.getStatus(0) });
  return { cluster, isHubReady, logs: cluster.hosts[0]!.logs };
}

it.each([1, 3])('one of %d nodes reports a stalled disk, and then its recovery', (nodeCount) => {
  const { cluster, isHubReady, logs } = startCluster(nodeCount, 30_000);
  cluster.run(20_000);
  cluster.ask(0, { type: 'broadcast', message: 1 });
  cluster.run(7000);
  expect([isHubReady(), logs]).toEqual([true, []]);
  cluster.run(20_000);
  expect([isHubReady(), logs]).toEqual([false, [expect.stringContaining('a write for 7.2 s')]]);
  cluster.hosts[0]!.syncMs = 2;
  cluster.run(30_000);
  expect([isHubReady(), logs.slice(1)]).toEqual([true, ['The disk is completing writes again']]);
  for (const node of cluster.ids.keys())
    expect(cluster.ask(node, { type: 'read' }).messages).toEqual([1]);
});

it('a slow disk that always has pending writes is not stalled', () => {
  const { cluster, isHubReady, logs } = startCluster(1, 5000);
  for (let message = 0; message < 30; message++) {
    cluster.ask(0, { type: 'broadcast', message });
    cluster.run(1000);
  }
  cluster.run(30_000);
  expect([isHubReady(), logs]).toEqual([true, []]);
});
