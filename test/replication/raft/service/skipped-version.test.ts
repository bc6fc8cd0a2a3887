import { expect, it } from '@jest/globals';
import { defineService, request } from 'maelstate/raft';
import { parseNodeArguments } from '../../../../src/node/runtime/options/command-line.ts';
import { createRaftMachine } from '../../../../src/replication/raft/machine.ts';
import { heartbeats, startElectedCluster } from '../../../support/raft/elected-cluster.ts';
import { defineStore, startStore } from '../../../support/raft/single-node.ts';

it("a node whose `previous` skips the cluster's version is not repaired with another format", () => {
  const previous = defineStore(0, (dollars) => dollars + 1);
  const { scenario, play } = startElectedCluster((id) => {
    const options = { version: id === 'n2' ? 3 : 2, previous, migrate: (sum: number) => sum * 100 };
    const node = defineStore(0, (cents) => cents + 100, options);
    const machine = createRaftMachine(node.service, { comparedEntries: 3 });
    return { ...parseNodeArguments(node, []), machine };
  });
  for (let count = 0; count < 10; count++)
    play('tell n0 {"type":"put","key":"a"}', ...heartbeats());
  expect(scenario.nodes.map((id) => scenario.stateOf(id)?.applied.state)).toEqual([1000, 1000, 10]);
});

it('a node does not start if skipping a version would drop its writes', () => {
  const previous = defineService({
    requests: { ping: request() },
    initial: 0,
    apply: { ping: (state) => ({ state, reply: {} }) },
  });
  const define = (version: number) => defineStore(0, (sum) => sum + 1, { version, previous });
  const store = startStore(define(2));
  store.put(2);
  store.restart(define(3));
  expect(store.findLines('n0 stops')).toEqual([expect.stringContaining('drop its "put" requests')]);
  store.restart(define(2));
  expect(store.getState()).toBe(2);
});
