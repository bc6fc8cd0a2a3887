import { expect, test } from '@jest/globals';
import { defineService, request, Type } from 'maelstate/raft';
import { parseNodeArguments } from '../../../../src/node/runtime/options/command-line.ts';
import { advanceAll } from '../../../support/raft/raft-scenario.ts';
import {
  campaign,
  heartbeats,
  startElectedCluster,
} from '../../../support/raft/elected-cluster.ts';

/** Elects `n1` and writes 2, while `n0` still takes itself for the leader. */
const depose = ['cut n0', ...campaign('n1', 'n2'), 'ask n1 write 1 2', 'settle'];

test('a rejected heartbeat of an earlier term confirms no read', () => {
  const { scenario, play } = startElectedCluster();
  for (let count = 0; count < 5; count++) play('ask n0 write 1 1', 'settle');
  play('pass n0 100', 'delay n0 n1', 'restart n0', 'settle', ...campaign('n0', 'n1', 'n2'));
  expect(scenario.step('release')[0]).toContain('appended term 2, round 0, success false');
  expect(play('settle', ...depose, 'ask n0 read 1', 'settle')).toEqual(['n1 → c1 write_ok']);
});

test('a node that lost its disk serves a read only after it rejoins the current leader', () => {
  const { play, wipe } = startElectedCluster();
  play('ask n0 write 1 1', 'settle', ...depose, 'cut n1', 'heal n0');
  wipe('n2');
  expect(play('ask n2 read 1', ...heartbeats())).toEqual([]);
  expect(play('heal n1', ...heartbeats('n1'))).toEqual(['n2 → c1 read_ok value 2']);
});

test('a process that was replaced serves no read that a deposed leader confirms', () => {
  const { scenario, play } = startElectedCluster();
  play('ask n0 write 1 1', 'settle', 'replace n2', 'settle');
  // The old process receives the entry with its replacement's epoch too.
  play('pass n0 100', 'deliver n0 n2', 'sync n2', 'deliver n2 n0', 'deliver n0 n2~', 'sync n2~');
  play('drop', 'pass n0 100', 'deliver n0 n2~', 'sync n2~', 'drop', ...heartbeats());
  expect(play(...depose, 'heal n0')).toEqual(['n1 → c1 write_ok']);
  expect(play('ask n2~ read 1', 'deliver n2 n0', 'deliver n0 n2~')).toEqual([]);
  expect(scenario.stateOf('n2~')?.applied.index).toBe(scenario.stateOf('n0')?.applied.index);
});

const Time = { now: Type.Number() };
const clock = defineService({
  requests: { declared: request({}, Time), wrapped: request({}, Time), ping: request() },
  isRead: () => true,
  initial: 0,
  apply: {
    declared: (state, _, { now }) => ({ state, reply: { now } }),
    wrapped: (...args) => ({ state: args[0], reply: { now: args[2].now } }),
    ping: (state) => ({ state, reply: {} }),
  },
});

test.each([
  ["a wrapper hides the handler's parameters", ['ask n1 wrapped']],
  ['a later read confirms it', ['ask n1 declared', 'sync n1', 'drop', 'ask n1 ping']],
])('a read gets the current time if %s', (_, steps) => {
  const { play } = startElectedCluster(parseNodeArguments(clock, []));
  for (let count = 0; count < 20; count++) play(...advanceAll(100));
  const [reply] = play(...steps, 'settle');
  expect(Number(reply?.split(' now ')[1])).toBeGreaterThanOrEqual(2000);
});
