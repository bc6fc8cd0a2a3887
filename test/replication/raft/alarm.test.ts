import { describe, expect, it } from '@jest/globals';
import { Json, request, Type } from 'maelstate';
import { startNode } from 'maelstate/testing';
import type { AppliedEvent } from '../../../src/replication/raft/service.ts';
import type { RaftState } from '../../../src/replication/raft/state/raft-state.ts';
import { defineService } from '../../../src/replication/raft/define-service.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { advanceAll, RaftScenario } from '../../support/raft/raft-scenario.ts';

interface Reminders {
  /** Pending reminders, earliest first. */
  open: readonly { at: number; value: Json }[];
  /** Reminders that fired, and how many milliseconds late each one was. */
  rung: readonly { value: Json; late: number }[];
}

/** A service that fires a reminder `key` milliseconds after each write. */
const reminders = defineService({
  name: 'reminders',
  requests: {
    write: request({ key: Json, value: Json }),
    read: request({ key: Json }, { rung: Type.Array(Json) }),
  },
  isRead: ({ type }) => type === 'read',
  initial: { open: [], rung: [] } as Reminders,
  tellsApplied: true,
  apply: {
    write: (state, { key, value }, { now }) => {
      const open = [...state.open, { at: now + Number(key), value }];
      return { state: { ...state, open: open.toSorted((a, b) => a.at - b.at) }, reply: {} };
    },
    read: (state) => ({ state, reply: { rung: state.rung.map(({ value }) => value) } }),
  },
  alarm: {
    at: ({ open }) => open[0]?.at,
    ring: ({ open, rung }, { now }) => ({
      open: open.filter(({ at }) => at > now),
      rung: [
        ...rung,
        ...open.filter(({ at }) => at <= now).map(({ at, value }) => ({ value, late: now - at })),
      ],
    }),
  },
});

const ids = ['n0', 'n1', 'n2'];

describe('a service alarm', () => {
  it('fires on time in an idle cluster', async () => {
    const node = startNode(reminders, { nodeIds: ['n0'] });
    await node.ask({ type: 'write', key: 5000, value: 'second' });
    await node.ask({ type: 'write', key: 1000, value: 'first' });
    const { applied } = node.snapshot.context as { applied: { state: Reminders } };
    expect(applied.state.open.map(({ value }) => value)).toEqual(['first', 'second']);
    const readFired = async () => (await node.ask({ type: 'read', key: 0 })).rung;
    await node.pass(900);
    expect(await readFired()).toEqual([]);
    await node.pass(200);
    expect(await readFired()).toEqual(['first']);
    await node.pass(10_000);
    expect(await readFired()).toEqual(['first', 'second']);
    const after = node.snapshot.context as { applied: { index: number; state: Reminders } };
    expect(after.applied.state.rung.every(({ late }) => late <= 20)).toBe(true);
    expect(after.applied.index).toBeLessThan(8);
  });

  it('adds at most one log entry per reminder when it is repeatedly moved earlier', async () => {
    const node = startNode(reminders, { nodeIds: ['n0'] });
    for (let key = 2000; key > 1000; key -= 50) await node.ask({ type: 'write', key, value: key });
    await node.pass(3000);
    const { applied } = node.snapshot.context as { applied: { index: number; state: Reminders } };
    expect(applied.state.rung).toHaveLength(20);
    expect(applied.index).toBeLessThanOrEqual(1 + 20 + 20);
  });

  it('fires overdue reminders once and in order after all nodes restart', () => {
    const scenario = new RaftScenario(parseNodeArguments(reminders, []));
    const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
    play('start 3 disks', 'pass n0 50', 'settle');
    play('ask n0 write 3000 2', 'settle', 'ask n0 write 2000 1', 'settle');
    play(
      'cut n0 n1 n2',
      ...advanceAll(2500),
      ...advanceAll(2500),
      ...ids.map((id) => `restart ${id}`),
    );
    play(
      'heal n0 n1 n2',
      ...advanceAll(2100),
      ...advanceAll(2100),
      ...advanceAll(250),
      ...advanceAll(250),
      ...advanceAll(250),
    );
    for (const id of ids) {
      const { applied } = scenario.stateOf(id) as RaftState;
      const { open, rung } = applied.state as Reminders;
      expect([open, rung.map(({ value }) => value)]).toEqual([[], [1, 2]]);
    }
  });

  it('logs the error and keeps the node running when its handler throws', async () => {
    const faulty = defineService({
      requests: { add: request() },
      initial: 0,
      apply: { add: (state) => ({ state: state + 1, reply: {} }) },
      alarm: {
        at: (state) => (state > 0 ? 0 : undefined),
        ring: () => {
          throw new Error('no bell');
        },
      },
    });
    const node = startNode(faulty, { nodeIds: ['n0'] });
    await node.ask({ type: 'add' });
    await node.pass(1000);
    expect(node.logs.at(-1)).toMatch(
      /The alarm handler threw an exception, so the state is unchanged: Error: no bell/,
    );
    expect(node.logs.length).toBeLessThan(60);
    expect(await node.ask({ type: 'add' })).toMatchObject({ type: 'add_ok' });
  });
});

it('a node emits an applied event for each command when the service sets tellsApplied', () => {
  const scenario = new RaftScenario(parseNodeArguments(reminders, []));
  const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
  const events: AppliedEvent[] = [];
  play('start 3', 'pass n0 50', 'settle');
  scenario.getActor('n1')?.on('applied', (event) => events.push(event as unknown as AppliedEvent));
  play('ask n0 write 1000 7', 'settle');
  expect(events).toMatchObject([
    {
      command: { type: 'write', value: 7 },
      reply: {},
      before: { open: [] },
      state: { open: [{ value: 7 }] },
      isLeader: false,
    },
  ]);
});
