import { expect, it } from '@jest/globals';
import type { AnyMachineSnapshot } from 'xstate';
import linKv from '../../../machines/lin-kv/lin-kv.ts';
import { RaftScenario } from '../../support/raft/raft-scenario.ts';
import { createTunedLinKvProgram, createLinKvProgram } from '../../support/raft/raft-test.ts';

it('Raft status reports the leader, the members, and the lag of each follower', () => {
  const scenario = new RaftScenario(createLinKvProgram());
  for (const step of ['start 3', 'pass n0 50', 'deliver', 'cut n2', 'ask n0 write 1 1', 'deliver'])
    scenario.step(step);
  const members = ['n0', 'n1', 'n2'];
  const shared = {
    leader: 'n0',
    isReady: true,
    term: 1,
    members,
    cluster: expect.any(String),
    snapshotLength: 0,
    stateLength: 16,
    divergences: 0,
    maxStateLength: 400_000_000,
    versions: { engine: 5, service: 1 },
  };
  const status = (id: string) => linKv.status(scenario.getSnapshot(id) as AnyMachineSnapshot);
  expect(status('n0')).toEqual({
    ...shared,
    role: 'leader',
    commitIndex: 2,
    appliedIndex: 2,
    logEntries: 2,
    lag: { n1: 0, n2: 1 },
    clockOffsets: { n0: 50, n1: 0, n2: 0 },
  });
  expect(status('n2')).toEqual({
    ...shared,
    stateLength: 2,
    role: 'follower',
    commitIndex: 1,
    appliedIndex: 1,
    logEntries: 1,
    lag: {},
  });
});

it('Raft status omits the lag of a removed node that has not learned of its removal', () => {
  const scenario = new RaftScenario(createLinKvProgram());
  const steps = ['start 3', 'pass n0 50', 'settle', 'cut n2', 'ask n0 members.remove n2', 'settle'];
  for (const step of [...steps, 'pass n0 100', 'settle', 'ask n0 write 1 1', 'settle']) {
    scenario.step(step);
  }
  const { members, lag } = linKv.status(scenario.getSnapshot('n0') as AnyMachineSnapshot);
  expect([members, lag]).toEqual([['n0', 'n1'], { n1: 0 }]);
});

it.each([
  ['in memory', 'start 3', []],
  ['with a disk', 'start 3 disks', ['sync n2']],
])(
  'a restarted node is ready when it is a voter and has applied all previously committed entries: %s',
  (_, start, sync) => {
    const smallBatches = { maxEntriesPerMessage: 2, maxMessagesInFlight: 1 };
    const scenario = new RaftScenario(createTunedLinKvProgram(smallBatches));
    const play = (...steps: string[]) => steps.forEach((step) => scenario.step(step));
    const status = (id: string) => linKv.status(scenario.getSnapshot(id) as AnyMachineSnapshot);
    const writes = Array.from({ length: 9 }, (__, value) => [`ask n0 write 1 ${value}`, 'settle']);
    play(start, 'pass n0 50', 'settle', 'cut n2', ...writes.flat(), 'heal n2', 'restart n2');
    const { commitIndex: committed } = status('n0');
    const seen = Array.from({ length: 50 }, (__, round) => {
      if (round % 5 === 0) play('pass n0 100', 'pass n2 100');
      play('deliver n1 n2', 'deliver n0 n2', ...sync);
      const { isReady, leader, appliedIndex, role } = status('n2');
      play('deliver n2 n0', 'deliver n2 n1', 'deliver n0 n1', 'deliver n1 n0');
      return { isReady, leader, isWhole: appliedIndex >= committed && role === 'follower' };
    });
    expect(seen.filter(({ isReady, isWhole }) => isReady !== isWhole)).toEqual([]);
    expect(seen).toContainEqual({ isReady: false, leader: 'n0', isWhole: false });
    expect(seen.at(-1)).toEqual({ isReady: true, leader: 'n0', isWhole: true });
  },
);
