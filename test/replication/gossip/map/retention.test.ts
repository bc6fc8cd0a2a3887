import { expect, it } from '@jest/globals';
import { lastWriterWins } from 'maelstate/gossip';
import { listRetained } from '../../../support/gossip/list-retained.ts';
import { MapCluster } from '../../../support/gossip/map-cluster.ts';

/** Returns a reference to the value of the key `first` on each node. */
const track = (cluster: MapCluster, nodes: number[]) =>
  nodes.map((node) => new WeakRef(cluster.getContext(node).log.values.toObject().first));

it('links do not retain a dropped value that the map had when they started', async () => {
  const cluster = new MapCluster(lastWriterWins(), { nodeCount: 2, memoryLimit: 1e6 });
  cluster.start(0);
  cluster.put(0, { first: { id: 1 } });
  cluster.start(1);
  cluster.run(2000);
  const references = track(cluster, [0, 1]);
  for (let count = 0; count < 20; count++) {
    cluster.put(0, { first: 'x'.repeat(20_000) });
    cluster.run(1000);
  }
  expect(await listRetained(references)).toEqual([]);
});

it('no node of an idle cluster retains an expired value while other keys are live', async () => {
  const options = { nodeCount: 3, hasDisks: true, memoryLimit: 1e6 };
  const cluster = new MapCluster(lastWriterWins({ ttlMs: 100_000 }), options).startAll();
  cluster.put(1, { first: { id: 1 } });
  for (let key = 0; key < 3; key++) {
    cluster.put(1, { [key]: 'x'.repeat(35_000) });
    cluster.run(1000);
  }
  const references = track(cluster, [0, 1, 2]);
  cluster.run(60_000);
  cluster.put(1, { last: 1 });
  cluster.run(90_000);
  expect([cluster.get(2), await listRetained(references)]).toEqual([{ last: 1 }, []]);
});
