import { expect, it } from '@jest/globals';
import { parseNodeArguments } from '../../../../src/node/runtime/options/command-line.ts';
import { heartbeats, startElectedCluster } from '../../../support/raft/elected-cluster.ts';
import { defineStore } from '../../../support/raft/single-node.ts';

/** Migrates the state from 1 to 100 while `n2` is down, and restarts `n2` without `previous`. */
function missMigration(options = {}) {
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
  play('heal n2', 'restart n2', 'settle');
  return { scenario, play };
}

it.each([
  ['without `erasedAt`', {}],
  ['that changes `erasedAt`', { erasedAt: () => 1 }],
])('a node without `previous` gets the result of a missed migration %s', (_, options) => {
  const { scenario, play } = missMigration(options);
  play(...heartbeats());
  expect(scenario.nodes.map((id) => scenario.stateOf(id)?.applied.state)).toEqual([100, 100, 100]);
});

it('a commit notice does not make a node replay its log while it waits for a snapshot', () => {
  const { scenario, play } = missMigration();
  play('pass n0 100', 'deliver n0 n2', 'sync n2', 'drop');
  play('tell n2 {"type":"put","key":"b"}', 'sync n2', 'deliver n2 n0', 'settle n0 n1');
  play('deliver n0 n2');
  expect(scenario.stateOf('n2')?.applied.index).toBe(0);
  play(...heartbeats());
  expect(scenario.stateOf('n2')?.applied.state).toBe(101);
});
