import { describe, expect, it } from '@jest/globals';
import { ServiceCluster } from './service-cluster.ts';

const getSnapshot = (cluster: ServiceCluster, index: number) =>
  cluster.hosts[index]!.actor!.getSnapshot();

const getPhase = (cluster: ServiceCluster, index: number) =>
  getSnapshot(cluster, index).children.phase.getSnapshot().value;

describe("the phase of a service's node", () => {
  it('follows the node from its start to its handover', () => {
    const cluster = new ServiceCluster(2, { started: [1] });
    expect(getPhase(cluster, 1).log).toBe('catchingUp');
    cluster.start(0);
    cluster.run(3000);
    expect(getPhase(cluster, 1).log).toBe('serving');
    cluster.put(1, 'a');
    cluster.handOver(1);
    expect(getPhase(cluster, 1).log).toBe('handingOver');
    cluster.run(100);
    expect(getPhase(cluster, 1).log).toBe('handedOver');
  });

  it('returns to catchingUp when the node learns of a source with more entries', () => {
    const cluster = new ServiceCluster(2);
    const event = { type: 'sources.changed', sources: { n0: 1 } };
    cluster.hosts[1]!.actor!.send(event);
    cluster.run(1000);
    expect(getPhase(cluster, 1).log).toBe('catchingUp');
  });

  it('shows a stalled disk until the disk completes a write', () => {
    const cluster = new ServiceCluster(1, { hasDisks: true });
    cluster.hosts[0]!.syncMs = 10_000;
    cluster.put(0, 'a');
    cluster.run(9000);
    expect(getPhase(cluster, 0)).toEqual({ log: 'serving', disk: 'stalled' });
    cluster.run(2000);
    expect(getPhase(cluster, 0)).toEqual({ log: 'serving', disk: 'healthy' });
  });

  it("leaves the node's own state value and context fields as programs know them", () => {
    const cluster = new ServiceCluster(2);
    cluster.handOver(1);
    cluster.run(100);
    expect(getSnapshot(cluster, 1)).toMatchObject({
      value: 'following',
      context: { isCatchingUp: false, hasHandedOver: true },
    });
  });
});
