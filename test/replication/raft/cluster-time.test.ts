import { describe, expect, it } from '@jest/globals';
import { Json, request, Type } from 'maelstate';
import { startNode } from 'maelstate/testing';
import { defineService } from '../../../src/replication/raft/define-service.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { advanceAll, RaftScenario } from '../../support/raft/raft-scenario.ts';

const time = { time: Type.Number() };

/** A service that returns the current time and the time of the last write. */
const clock = defineService({
  name: 'clock',
  requests: {
    write: request({ value: Json }, time),
    read: request({ value: Json }, time),
    last: request({ value: Json }, time),
  },
  isRead: ({ type }) => type !== 'write',
  initial: 0,
  apply: {
    write: (_state, _command, { now }) => ({ state: now, reply: { time: now } }),
    read: (state, _command, { now }) => ({ state, reply: { time: now } }),
    last: (state) => ({ state, reply: { time: state } }),
  },
});

/** Returns the times in the replies to `c1`. */
const parseReplyTimes = (lines: string[]) =>
  lines.flatMap((line) => /c1 \w+_ok time ([\d.]+)/.exec(line)?.[1] ?? []).map(Number);

describe('the time passed to a service handler', () => {
  it('follows the clock of the leader, even for a read after a long idle period', async () => {
    const node = startNode(clock, { nodeIds: ['n0'] });
    const first = (await node.ask({ type: 'write', value: 1 })).time as number;
    await node.pass(5000);
    const read = (await node.ask({ type: 'read', value: 1 })).time as number;
    expect(read - first).toBeGreaterThanOrEqual(4900);
    expect(read - first).toBeLessThan(5200);
  });

  it('adds a log entry for a read only if the handler uses the time', async () => {
    const node = startNode(clock, { nodeIds: ['n0'] });
    await node.ask({ type: 'write', value: 1 });
    const getCommitIndex = () => (node.snapshot.context as { commitIndex: number }).commitIndex;
    const before = getCommitIndex();
    await node.pass(5000);
    await node.ask({ type: 'last', value: 1 });
    expect(getCommitIndex()).toBe(before);
    await node.ask({ type: 'read', value: 1 });
    expect(getCommitIndex()).toBe(before + 1);
  });

  it('stays monotonic and keeps its rate when the clock of a new leader is behind', () => {
    const scenario = new RaftScenario(parseNodeArguments(clock, []));
    const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
    play('start 3 disks', 'pass n0 50', 'settle');
    for (let round = 0; round < 50; round++) play('pass n0 300', 'settle');
    const [before] = parseReplyTimes(play('ask n0 write 1 1', 'settle'));
    expect(before).toBeGreaterThan(14_000);

    play('cut n0', ...advanceAll(2100), ...advanceAll(2100), ...advanceAll(300));
    const [after = 0] = parseReplyTimes(
      play('ask n1 write 1 1', ...advanceAll(100), ...advanceAll(100)),
    );
    expect(after).toBeGreaterThanOrEqual(before as number);
    for (let round = 0; round < 5; round++) play(...advanceAll(200));
    const [later = 0] = parseReplyTimes(
      play('ask n1 write 1 1', ...advanceAll(100), ...advanceAll(100)),
    );
    expect(later - after).toBeGreaterThanOrEqual(1000);
    expect(later - after).toBeLessThan(2000);
  });
});
