import { describe, expect, it } from '@jest/globals';
import { counter, defineReplicated, request } from 'maelstate/gossip';
import { GossipCluster } from '../../../support/gossip/cluster.ts';
import { ServiceCluster } from './service-cluster.ts';

const getValue = (cluster: GossipCluster, index: number) =>
  cluster.hosts[index]!.actor!.getSnapshot().value;

describe("the regions of a service's node", () => {
  it('follow the node from its start to its handover', () => {
    const cluster = new ServiceCluster(2, { started: [1] });
    expect(getValue(cluster, 1)).toMatchObject({ sync: 'catchingUp', handover: 'serving' });
    cluster.start(0);
    cluster.run(3000);
    expect(getValue(cluster, 1)).toMatchObject({ sync: 'caughtUp', handover: 'serving' });
    cluster.put(1, 'a');
    cluster.handOver(1);
    expect(getValue(cluster, 1).handover).toBe('handingOver');
    cluster.run(100);
    expect(getValue(cluster, 1).handover).toBe('handedOver');
  });

  it('show a handover that starts during the catch-up as both', () => {
    const cluster = new ServiceCluster(2, { started: [1] });
    cluster.handOver(1);
    expect(getValue(cluster, 1)).toMatchObject({ sync: 'catchingUp', handover: 'handingOver' });
    expect(cluster.getProgress(1)).toMatchObject({ isCaughtUp: false, handover: 'unconfirmed' });
  });

  it('return to catchingUp when the node learns of a source with more entries', () => {
    const cluster = new ServiceCluster(2);
    const event = { type: 'sources.changed', sources: { n0: 1 } };
    cluster.hosts[1]!.actor!.send(event);
    cluster.run(1000);
    expect(getValue(cluster, 1).sync).toBe('catchingUp');
  });

  it('show a stalled disk until the disk completes a write', () => {
    const cluster = new ServiceCluster(1, { hasDisks: true });
    cluster.hosts[0]!.syncMs = 10_000;
    cluster.put(0, 'a');
    cluster.run(9000);
    cluster.hosts[0]!.actor!.send({ type: 'disk.synced', upTo: 0 });
    expect(getValue(cluster, 0).disk).toBe('stalled');
    expect(cluster.getProgress(0).isDiskStalled).toBe(true);
    cluster.run(2000);
    expect(getValue(cluster, 0).disk).toBe('healthy');
  });

  it.each(['handover.start', 'sources.changed', 'link.version', 'disk.stalled', 'disk.synced'])(
    'leave a request named %s to its handler',
    (type) => {
      const node = defineReplicated({
        requests: { [type]: request() },
        value: counter,
        answer: { [type]: () => ({ change: 1, reply: {} }) },
      });
      const cluster = new GossipCluster(node, { nodeCount: 2, isService: true });
      const ask = () => {
        const { rounds: _, ...before } = getValue(cluster, 0);
        expect(cluster.ask(0, { type })).toMatchObject({ type: `${type}_ok` });
        expect(getValue(cluster, 0)).toMatchObject(before);
      };
      cluster.start(0);
      ask();
      cluster.start(1);
      cluster.run(3000);
      ask();
      ask(); // The node is now resting.
      cluster.hosts[0]!.actor!.send({ type: 'handover.start' });
      ask();
      expect(cluster.getStatus(0).entries).toBe(4);
    },
  );
});
