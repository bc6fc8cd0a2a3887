import { describe, expect, test } from '@jest/globals';
import {
  campaign,
  heartbeats,
  startElectedCluster,
} from '../../../support/raft/elected-cluster.ts';

/** Leaves the members `n2`, `n3`, and `n4`, and erases the founders after `n4` misses a write. */
function eraseFounders() {
  const { scenario, play } = startElectedCluster();
  for (const id of ['n3', 'n4'])
    play(`join ${id}`, 'settle', `ask n0 members.add ${id}`, ...heartbeats());
  play('cut n0 n1', ...campaign('n3', 'n2', 'n4'));
  for (const id of ['n0', 'n1']) play(`ask n3 members.remove ${id}`, ...heartbeats('n3'));
  expect(play('cut n4', 'ask n3 write 1 2', 'settle')).toEqual(['n3 → c1 write_ok']);
  play('cut n3', 'heal n0 n1');
  for (const id of ['n0', 'n1', 'n2']) {
    scenario.restore(id);
    play(`restart ${id} 5000 n0,n1,n2`);
  }
  play('settle', 'cut n0 n1');
  expect(scenario.getSnapshot('n2')?.value).toBe('follower');
  return { scenario, play };
}

describe('an erased founder whose bootstrap only erased former members approved', () => {
  test('does not elect an added member that is missing an acknowledged write', () => {
    const { play } = eraseFounders();
    play('heal n4', ...campaign('n4'), 'heal n3', ...heartbeats('n3'));
    expect(play('ask n4 read 1', 'settle')).toEqual(['n4 → c1 read_ok value 2']);
  });

  test('becomes a learner when an added member leads', () => {
    const { scenario, play } = eraseFounders();
    play('heal n3', 'pass n3 100', 'deliver n3 n2');
    expect(scenario.getSnapshot('n2')?.value).toBe('learner');
  });
});
