import { describe, expect, it } from '@jest/globals';
import type { AnyMachineSnapshot } from 'xstate';
import linKv from '../../../machines/lin-kv/lin-kv.ts';
import {
  getInitialMembers,
  initialPersistent,
} from '../../../src/replication/raft/state/persistent.ts';
import { heartbeats } from '../../support/raft/elected-cluster.ts';
import { advanceAll, RaftScenario } from '../../support/raft/raft-scenario.ts';
import { createLinKvProgram } from '../../support/raft/raft-test.ts';

/** Runs the steps and returns the lines that the nodes logged. */
function play(scenario: RaftScenario, steps: readonly string[]): string[] {
  return steps.flatMap((step) => scenario.step(step)).filter((line) => line.includes(' logs '));
}

const nodes = ['n0', 'n1', 'n2'];
const getStatus = (scenario: RaftScenario, id: string) =>
  linKv.status?.(scenario.getSnapshot(id) as AnyMachineSnapshot);

/** Restarts the new nodes with a later clock, so that their incarnations differ. */
const restartAll = nodes.map((id) => `restart ${id} 5`);
const startCluster = ['start 3 disks', 'pass n0 50', 'settle', 'ask n0 write 1 1', 'settle'];

it('a restarted node uses the stored members and ignores a different node list', () => {
  const scenario = new RaftScenario(createLinKvProgram());
  play(scenario, startCluster);

  const restartAlone = ['cut n0', 'restart n0 50 n0', 'settle', 'pass n0 3000', 'settle'];
  expect(play(scenario, restartAlone)).toEqual([
    'n0 logs n0 is ignoring --nodes n0 and using the stored cluster members n0,n1,n2. ' +
      '--nodes applies only when a new cluster is bootstrapped.',
  ]);
  expect(getStatus(scenario, 'n0')).toMatchObject({ leader: null, members: nodes });

  // After the partition heals, the node rejoins the cluster and catches up.
  const rejoin = [
    ...advanceAll(2100),
    ...advanceAll(2100),
    ...advanceAll(300),
    'ask n1 write 1 2',
    'settle',
  ];
  expect(play(scenario, ['heal n0', ...rejoin, ...advanceAll(300)])).toEqual([]);
  const statuses = nodes.map((id) => getStatus(scenario, id));
  expect(new Set(statuses.map((status) => status?.leader)).size).toBe(1);
  expect(statuses.map((status) => status?.commitIndex)).toEqual(
    Array(3).fill(statuses[1]?.commitIndex),
  );
  expect(statuses[0]).toMatchObject({ isReady: true });
});

it('a cluster elects a leader after a node that failed during bootstrap returns', () => {
  const scenario = new RaftScenario(createLinKvProgram());
  const toN0 = ['deliver n1 n0', 'deliver n2 n0'];
  const partialHandshake = [...toN0, 'deliver n0 n1', 'deliver n0 n2', ...toN0, 'drop'];
  play(scenario, [
    'launch 3',
    'drop',
    ...restartAll,
    ...partialHandshake,
    'cut n2',
    ...advanceAll(700),
  ]);
  expect(nodes.map((id) => getStatus(scenario, id)?.role)).toEqual([
    'preCandidate',
    'joining',
    'joining',
  ]);

  const partialRejoin = ['heal n2', 'restart n2', 'deliver n2 n0', 'deliver n0 n2', 'drop'];
  play(scenario, [...partialRejoin, ...advanceAll(200), ...advanceAll(100), ...advanceAll(100)]);
  expect(nodes.map((id) => getStatus(scenario, id)?.leader)).toEqual(['n0', 'n0', 'n0']);
});

it('a wiped node does not become a voter through messages from before the bootstrap', () => {
  const scenario = new RaftScenario(createLinKvProgram());
  play(scenario, ['launch 3 disks', 'drop', ...restartAll.toReversed(), 'sync n0', 'sync n1']);
  play(scenario, ['delay n0 n2', 'delay n1 n2', ...advanceAll(200), ...advanceAll(100)]);
  expect(getStatus(scenario, 'n2')?.leader).toBe('n0');
  scenario.restore('n2');
  play(scenario, ['restart n2', 'release']);
  expect(getStatus(scenario, 'n2')?.role).toBe('joining');
});

it('a removed node does not help a wiped minority bootstrap a second cluster', () => {
  const scenario = new RaftScenario(createLinKvProgram());
  play(scenario, startCluster);
  for (const id of ['n3', 'n4', 'n5'])
    play(scenario, [`join ${id}`, 'settle', `ask n0 members.add ${id}`, ...heartbeats()]);
  play(scenario, ['ask n0 members.remove n2', ...heartbeats(), 'restart n2', 'cut n3 n4 n5']);
  const wiped = ['n0', 'n1'];
  for (const id of wiped) scenario.restore(id);
  play(scenario, [...wiped.map((id) => `restart ${id} 5000 n0,n1,n2`), ...heartbeats()]);
  expect(wiped.map((id) => getStatus(scenario, id)?.role)).toEqual(['learner', 'learner']);
});

it('a node derives the initial members from the peer epochs that an earlier release stored', () => {
  const membership = { epoch: 1, status: 'member' as const, peerEpochs: { n1: 1, n2: 1 } };
  const initialMembers = getInitialMembers(
    { ...initialPersistent, membership },
    { nodeIds: ['n0'] },
  );
  expect(initialMembers).toEqual(nodes);
});

it('a restarted node logs no warning when the node list is only reordered', () => {
  const scenario = new RaftScenario(createLinKvProgram());
  expect(play(scenario, [...startCluster, 'restart n0 50 n2,n1,n0', 'settle'])).toEqual([]);
});

describe('a backup', () => {
  const old = new RaftScenario(createLinKvProgram());
  play(old, [
    ...startCluster,
    ...[2, 3, 4].flatMap((value) => [`ask n0 write 1 ${value}`, 'settle']),
  ]);
  const backup = linKv.backup(old.getSnapshot('n0') as AnyMachineSnapshot);

  /** Bootstraps a cluster in which the listed nodes start from the backup. */
  function bootstrapFromBackup(...ids: string[]) {
    const scenario = new RaftScenario(createLinKvProgram());
    play(scenario, ['launch 3 disks', 'drop']);
    for (const id of ids) scenario.restore(id, backup);
    const said = play(scenario, [
      ...restartAll,
      ...advanceAll(700),
      ...advanceAll(700),
      ...advanceAll(100),
      ...advanceAll(100),
    ]);
    return { said, all: nodes.map((id) => getStatus(scenario, id)) };
  }

  it('bootstraps a new cluster, even if one node starts without it', () => {
    expect(backup).toMatchObject({ membership: { epoch: 0 } });
    expect(backup).not.toHaveProperty('membership.founders');
    for (const ids of [nodes, ['n1', 'n2']]) {
      const { all } = bootstrapFromBackup(...ids);
      for (const status of all) expect(status).toMatchObject({ isReady: true, members: nodes });
      expect(new Set(all.map((status) => status?.appliedIndex)).size).toBe(1);
    }
  });

  it('prevents the nodes that start without it from forming a quorum', () => {
    const { said, all } = bootstrapFromBackup('n2');
    expect(said).toEqual(
      ['n0', 'n1'].map(
        (id) =>
          `${id} logs ${id} is missing the backup that n2 was started with. ` +
          'It is a non-voting learner until it catches up.',
      ),
    );
    expect(all.map((status) => status?.isReady)).toEqual([false, false, false]);
  });

  it('can be created from a disk, and includes every entry that the node may have acknowledged', () => {
    expect(linKv.restore(old.readDisk('n0'))).toEqual(backup);
    play(old, ['ask n0 write 1 5', 'sync n0', 'drop']); // No other node has this entry.
    const { applied } = backup as { applied: { index: number } };
    expect(linKv.restore(old.readDisk('n0'))).toMatchObject({
      applied: { index: applied.index + 1, state: [['1', 5]] },
    });
    expect(() => linKv.restore({ records: [] })).toThrow('The log contains no data');
  });

  it('is discarded when the node joins an existing cluster', () => {
    const scenario = new RaftScenario(createLinKvProgram());
    play(scenario, [...startCluster, 'join n3']);
    scenario.restore('n3', backup);
    const added = ['ask n0 members.add n3', 'settle', 'pass n0 100', 'settle'];
    play(scenario, ['restart n3', 'settle', ...added]);
    const [first, last] = ['n0', 'n3'].map((id) => scenario.stateOf(id)?.applied);
    expect(last).toMatchObject({ index: first?.index, epochs: first?.epochs });
    expect(JSON.stringify(last?.state)).toBe(JSON.stringify(first?.state));
  });
});
