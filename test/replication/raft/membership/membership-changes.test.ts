import { expect, test } from '@jest/globals';
import { heartbeats, startElectedCluster } from '../../../support/raft/elected-cluster.ts';

test('a removal can be withdrawn while its request is being committed', () => {
  const { scenario, play } = startElectedCluster();
  play('ask n0 members.remove n2', 'sync n0', 'ask n0 members.add n2', ...heartbeats());
  expect(scenario.stateOf('n0')?.applied.members).toEqual(['n0', 'n1', 'n2']);
});

test('a removal that would cost the quorum does not block the removal of a stopped node', () => {
  const { scenario, play } = startElectedCluster();
  play('cut n2', ...heartbeats('n0', 7));
  play('ask n0 members.remove n1', 'settle', 'ask n0 members.remove n2', ...heartbeats());
  expect(scenario.stateOf('n0')?.applied.members).toEqual(['n0']);
});
