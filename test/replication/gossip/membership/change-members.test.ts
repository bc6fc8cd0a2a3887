import { describe, expect, it } from '@jest/globals';
import { counter, defineReplicated, request, Type } from 'maelstate/gossip';
import { getLogLimit } from '../../../../src/replication/gossip/storage/log-limit.ts';
import { GossipCluster } from '../../../support/gossip/cluster.ts';
import { getPart, LARGE_KEY_COUNT, ServiceCluster } from './service-cluster.ts';

describe('a new member list', () => {
  it('makes the next node the hub, and keeps the entries of the one that left', () => {
    const cluster = new ServiceCluster(4, { started: [0, 1, 2] });
    cluster.put(0, 'a');
    cluster.run(100);
    cluster.stop(0);
    cluster.start(3);
    for (const index of [3, 1, 2]) cluster.changeMembers(index, { members: [1, 2, 3] });
    cluster.put(2, 'b');
    cluster.run(1000);
    const describeNode = (index: number) => {
      const { hub, unreached } = cluster.getStatus(index);
      return [hub, unreached, cluster.readKeys(index)];
    };
    expect([1, 2, 3].map(describeNode)).toEqual(
      [null, 'n1', 'n1'].map((hub) => [hub, [], ['a', 'b']]),
    );
  });

  it('reconnects a hub that was forgotten while it was running', () => {
    const cluster = new ServiceCluster(3);
    cluster.drop((from, to) => from === 0 || to === 0);
    for (const index of [1, 2]) cluster.changeMembers(index, { members: [1, 2] });
    for (const index of [0, 2]) cluster.put(index, `from${index}`);
    cluster.run(30_000);
    cluster.drop(() => false);
    for (const index of [1, 2]) cluster.changeMembers(index, {});
    cluster.run(2000);
    for (const index of [0, 1, 2]) expect(cluster.readKeys(index)).toEqual(['from0', 'from2']);
    expect(cluster.getStatus(2).hub).toBe('n0');
  });

  it("discards a departed peer's partial state, which would block the next sender", () => {
    const cluster = new ServiceCluster(3, { started: [0, 1] });
    cluster.loadHistory(0);
    cluster.put(1, 'small');
    cluster.run(1000);
    cluster.drop((from, _to, body) => from === 0 && getPart(body)?.first > 0);
    cluster.start(2);
    cluster.run(200);
    expect(cluster.getStatus(2).isCaughtUp).toBe(false);
    cluster.stop(0);
    for (const index of [1, 2]) cluster.changeMembers(index, { members: [1, 2] });
    cluster.run(500);
    expect(cluster.readKeys(2)).toHaveLength(LARGE_KEY_COUNT + 1);
  });

  it('finds a peer again that was reported as lost, although their link was in sync', () => {
    const cluster = new ServiceCluster(3);
    cluster.changeMembers(2, { lost: [0] });
    expect(cluster.getStatus(2).hub).toBe('n1');
    cluster.run(100);
    expect(cluster.getStatus(2)).toMatchObject({ hub: 'n0', unreached: [] });
  });

  it("doesn't change the memory limit of an open node", () => {
    const memory = () => ({ used: 0, limit: 1e9 });
    const getLimit = (...nodeIds: string[]) =>
      getLogLimit({ nodeIds, memory, hasOpenMembership: true } as never);
    expect(getLimit('a')).toBe(getLimit('a', 'b'));
  });
});

describe('a request that has the name of an internal event', () => {
  const define = (names: string[]) =>
    defineReplicated({
      requests: Object.fromEntries(
        names.map((name) => [name, request({}, { total: Type.Integer() })]),
      ),
      value: counter,
      answer: Object.fromEntries(
        names.map((name) => [name, (total: number) => ({ change: 1, reply: { total } })]),
      ),
    });
  const { machine, protocol } = define([]).create({ staleness: 600 });
  const names = Object.keys(machine.config.on!).filter((name) => !(name in protocol.specs));

  it('reaches its handler, which never gets the event', () => {
    expect(names).toEqual(expect.arrayContaining(['leaving', 'link.found', 'disk.synced']));
    const cluster = new GossipCluster(define(names), {
      nodeCount: 2,
      hasDisks: true,
      isService: true,
    });
    for (const index of [0, 1]) cluster.start(index);
    const { actor } = cluster.hosts[0]!;
    actor!.send({ type: 'link.found', peer: 'n1' } as never);
    const totals: number[] = [];
    for (const type of names) cluster.ask(0, { type }, ({ total }) => totals.push(total));
    cluster.run(1000);
    for (const type of ['leaving', 'handover.start']) actor!.send({ type });
    cluster.run(1000);
    expect(totals).toEqual([...names.keys()]);
    expect(cluster.getStatus(1).entries).toBe(names.length);
    expect(cluster.hosts[0]!.logs).toEqual([]);
  });
});
