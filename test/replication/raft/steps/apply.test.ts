import { expect, it } from '@jest/globals';
import { parseNodeArguments } from '../../../../src/node/runtime/options/command-line.ts';
import { heartbeats, startElectedCluster } from '../../../support/raft/elected-cluster.ts';
import { defineStore } from '../../../support/raft/single-node.ts';

it.each([
  ['without `erasedAt`', {}],
  ['that changes `erasedAt`', { erasedAt: () => 1 }],
])('a node without `previous` gets the result of a missed migration %s', (_, options) => {
  const previous = defineStore(0, (sum) => sum + 1);
  const define = (more = {}) =>
    defineStore(0, (sum) => sum + 1, { version: 2, ...options, ...more });
  const migrating = define({ previous, migrate: (sum: number) => sum * 100 });
  const services = { n0: migrating, n1: previous, n2: migrating };
  const { scenario, play } = startElectedCluster((id) =>
    parseNodeArguments(services[id as 'n0'], []),
  );
  play('tell n0 {"type":"put","key":"a"}', ...heartbeats(), 'cut n2');
  services.n1 = migrating;
  play('restart n1', 'pass n1 200', ...heartbeats('n0', 8));
  services.n2 = define();
  play('heal n2', 'restart n2', ...heartbeats());
  expect(scenario.nodes.map((id) => scenario.stateOf(id)?.applied.state)).toEqual([100, 100, 100]);
});
