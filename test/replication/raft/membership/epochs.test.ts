import { describe, expect, test } from '@jest/globals';
import {
  campaign,
  heartbeats,
  startElectedCluster,
} from '../../../support/raft/elected-cluster.ts';

const delayResponseOfN2 = ['pass n0 100', 'deliver n0 n2', 'sync n2', 'delay n2 n0'];

test('a late response from an earlier learner does not replace the epoch of a member', () => {
  const { play, wipe } = startElectedCluster();
  wipe('n2');
  play(...delayResponseOfN2);
  wipe('n2');
  play(...heartbeats(), 'release', 'settle', 'cut n1');
  expect(play('ask n0 write 1 1', ...heartbeats())).toEqual(['n0 → c1 write_ok']);
});

test("a late response from an earlier member does not make a learner's entries count", () => {
  const { play, wipe } = startElectedCluster();
  // After this long without `n1`, the leader doesn't append an entry for the learner's epoch.
  play('cut n1', ...heartbeats('n0', 7), ...delayResponseOfN2, 'cut n0', 'heal n1');
  play(...campaign('n2', 'n1'));
  expect(play('ask n2 write 1 2', 'settle', 'cut n1', 'heal n0')).toEqual(['n2 → c1 write_ok']);
  wipe('n2');
  expect(play('ask n0 write 1 1', 'settle', 'release')).toEqual([]);
});

test('a leader that has not replayed its log appends one rejoin, as a membership change', () => {
  const { scenario, play, wipe } = startElectedCluster();
  play('restart n0', 'settle');
  wipe('n2');
  play('pass n1 600', 'drop', 'pass n0 600', 'deliver', 'sync n0', 'deliver', 'sync n1');
  play('deliver n1 n0', 'cut n1', 'settle', 'heal n1', ...heartbeats());
  const entries = scenario.stateOf('n0')!.persistent.log.from(1);
  expect(entries.filter((entry) => 'rejoins' in entry)).toMatchObject([
    { rejoins: 'n2', members: ['n0', 'n1', 'n2'] },
  ]);
});

test('a rejoin that an earlier release appended without members counts after a restart', () => {
  const { scenario, play, wipe } = startElectedCluster();
  wipe('n2');
  play(...heartbeats());
  wipe('n2');
  const { epoch } = scenario.stateOf('n2')!.persistent.membership;
  scenario.getActor('n0')?.send({ type: 'entry.due', proposal: { rejoins: 'n2', epoch } });
  play('settle n0 n1', 'restart n0', 'settle', ...campaign('n0', 'n1'), ...heartbeats());
  expect(scenario.getSnapshot('n2')?.value).toBe('follower');
  play('restart n0', 'settle', 'cut n1', ...campaign('n0', 'n2'));
  expect(play('ask n0 write 1 1', 'settle')).toEqual(['n0 → c1 write_ok']);
});

/** Lets `n2` rejoin without its disk, and then restarts the cluster with that disk back in place. */
function restartWithOldDisk() {
  const { scenario, play, wipe } = startElectedCluster();
  wipe('n2');
  play(...heartbeats());
  scenario.copyDiskFrom('n2', startElectedCluster().scenario);
  play('restart n0', 'restart n1', 'restart n2', 'settle');
  return { scenario, play };
}

describe('a member whose epoch the log has replaced', () => {
  test('cannot elect a candidate that has not replayed its log yet', () => {
    const { scenario, play } = restartWithOldDisk();
    play('cut n1', ...campaign('n0', 'n2'));
    expect(scenario.getSnapshot('n0')?.value).toBe('preCandidate');
  });

  test('rejoins when the leader tells it', () => {
    const { play } = restartWithOldDisk();
    play(...campaign('n0', 'n1'), ...heartbeats(), 'cut n1');
    expect(play('ask n0 write 1 1', ...heartbeats())).toEqual(['n0 → c1 write_ok']);
  });

  test('rejoins if it becomes the leader before it is told', () => {
    const { scenario, play } = restartWithOldDisk();
    // Like an earlier release, `n0` replicates its log but never reports the stale epoch.
    play('cut n2', ...campaign('n0', 'n1'), 'heal n2');
    const {
      log,
      currentTerm: term,
      membership: { cluster },
    } = scenario.stateOf('n0')!.persistent;
    const start = { cluster, term, round: 1, prevLogIndex: 0, prevLogTerm: 0, leaderCommit: 0 };
    const body = { type: 'append_entries', ...start, entries: log.from(1) };
    scenario.getActor('n2')?.send({ type: body.type, src: 'n0', dest: 'n2', body });
    play('sync n2', 'pass n0 1200', ...campaign('n2', 'n1'));
    expect(scenario.stateOf('n2')?.persistent.log.termAt(log.last + 1)).toBe(term + 1);
    play(...heartbeats('n0'), ...heartbeats('n1'));
    const { epoch } = scenario.stateOf('n2')!.persistent.membership;
    expect(scenario.stateOf('n0')?.applied.epochs).toEqual({ n2: epoch });
  });
});
