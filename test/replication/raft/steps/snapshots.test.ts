import { expect, it } from '@jest/globals';
import { heartbeats, startElectedCluster } from '../../../support/raft/elected-cluster.ts';
import { createLinKvProgram } from '../../../support/raft/raft-test.ts';

it.each([
  ['installs a late snapshot if it has its data', false],
  ['ignores a snapshot that was sent before it lost its data', true],
])('a node %s', (_, losesData) => {
  const { scenario, play, wipe } = startElectedCluster(createLinKvProgram('--kept-entries', '1'));
  play('cut n2');
  for (let value = 0; value < 20; value++) play(`ask n0 write 1 ${value}`, 'settle');
  play('heal n2', 'pass n0 100', 'deliver n0 n2', 'deliver n2 n0', 'delay n0 n2');
  if (losesData) wipe('n2', 5000);
  play('release');
  const getAppliedIndex = (id: string) => scenario.stateOf(id)!.applied.index;
  expect(getAppliedIndex('n2')).toBe(losesData ? 0 : getAppliedIndex('n0'));

  play(...heartbeats('n0', 5));
  expect(getAppliedIndex('n2')).toBe(getAppliedIndex('n0'));
});
