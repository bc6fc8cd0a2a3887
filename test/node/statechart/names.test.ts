import { describe, expect, it } from '@jest/globals';
import { reply } from 'maelstate';
import { actorRef } from 'maelstate/client';
import {
  and,
  assign,
  cancel,
  createMachine,
  emit,
  enqueueActions,
  fromPromise,
  log,
  not,
  or,
  raise,
  sendParent,
  sendTo,
  spawnChild,
  stateIn,
  stopChild,
} from 'xstate';
import { readChart } from '../../../src/node/statechart/chart.ts';
import { formatMachineJson } from '../../../src/diagram/formats/json.ts';

function countVotes() {}
const isLeader = () => true;

describe('naming of inline implementations in diagrams and JSON', () => {
  const createTimedMachine = (actions: unknown) =>
    createMachine({ after: { 100: {} }, on: { go: { actions } } } as never);

  it.each([
    ['reply', reply() as unknown],
    ['assign messages', assign({ messages: [] })],
    ['assign term, vote', assign({ term: 1, vote: () => null })],
    ['assign', assign(() => ({}))],
    ['send', emit({ type: 'send', dest: 'n1', body: {} })],
    ['send gossip', emit(() => ({ type: 'send', dest: 'n1', body: { type: 'gossip' } }))],
    ['emit disk.append', emit(() => ({ type: 'disk.append', records: [] }))],
    ['emit', emit((({ context }: never) => context) as never)],
    ['raise elected', raise({ type: 'elected' })],
    ['sendTo link stop', sendTo('link', { type: 'stop' })],
    ['sendTo order paid', sendTo(actorRef('order', '1'), { type: 'paid' } as never)],
    [
      'sendTo order paid',
      sendTo(
        (({ context }: any) => actorRef('order', context.id)) as never,
        {
          type: 'paid',
        } as never,
      ),
    ],
    [
      'sendTo event.from paid',
      sendTo((({ event }: any) => event.from) as never, { type: 'paid' } as never),
    ],
    ['sendTo', sendTo((() => {}) as never, (({ event }: never) => event) as never)],
    ['sendTo #_parent done', sendParent({ type: 'done' })],
    ['log', log('hello')],
    ['cancel timer', cancel('timer')],
    ['spawnChild link', spawnChild('link')],
    ['stopChild link', stopChild('link')],
    ['enqueueActions', enqueueActions(() => {})],
    ['countVotes', enqueueActions(countVotes)],
    ['countVotes', assign(countVotes as never)],
    ['countVotes', countVotes],
    ['action', () => {}],
    ['named', 'named'],
    ['named', { type: 'named', params: { n: 1 } }],
  ])('names an action %s', (name, action) => {
    for (const actions of [action, [action]]) {
      const machine = createTimedMachine(actions);
      const { entry, reactions } = readChart(machine).root;
      // The timer's internal actions are hidden.
      expect([entry, reactions[0]?.actions]).toEqual([[], [name]]);
      const roundTripped = createMachine(JSON.parse(formatMachineJson(machine)));
      expect(readChart(roundTripped)).toEqual(readChart(machine));
    }
  });

  it.each([
    ['isLeader', isLeader as unknown],
    ['guard', () => true],
    ['not isLeader', not(isLeader)],
    ['isLeader and not isReady', and([isLeader, not('isReady')])],
    ['isReady or isLeader', or(['isReady', { type: 'isLeader' }] as never)],
    ['stateIn', stateIn('#ready')],
  ])('names a guard %s', (name, guard) => {
    const machine = createMachine({ on: { go: { guard, actions: 'run' } } } as never);
    expect(readChart(machine).root.reactions[0]?.guard).toBe(name);
    expect(JSON.parse(formatMachineJson(machine)).on.go).toEqual({ guard: name, actions: 'run' });
  });

  it.each([
    ['other', createMachine({ id: 'other' }) as unknown],
    ['readFile', fromPromise(async function readFile() {})],
    ['actor', fromPromise(async () => {})],
    ['named', 'named'],
  ])('names an invoked actor %s', (name, src) => {
    const machine = createMachine({ invoke: { src, onDone: { actions: () => {} } } } as never);
    expect(readChart(machine).root.invokes).toEqual([name]);
    expect(JSON.parse(formatMachineJson(machine)).invoke).toEqual({
      src: name,
      onDone: { actions: 'action' },
    });
  });

  it('preserves states whose names match machine config keys', () => {
    const machine = createMachine({
      initial: 'actions',
      states: { actions: { entry: () => {}, exit: [countVotes] }, on: {}, context: {} },
    });
    expect(JSON.parse(formatMachineJson(machine)).states).toEqual({
      actions: { entry: 'action', exit: ['countVotes'] },
      on: {},
      context: {},
    });
  });
});

const send = { type: 'send', dest: 'n1' };

it.each<[unknown, string]>([
  [{ ...send, body: { type: 'ack' } }, 'send ack'],
  [({ event }: any) => ({ type: 'send', body: { type: 'ack', seq: event.body.seq } }), 'send ack'],
  [
    ({ context }: any) => ({ type: 'send', body: { all: [...context.all], type: 'push' } }),
    'send push',
  ],
  [
    ({ event }: any) => ({ type: 'send', body: { type: 'push', all: [...event.all] } }),
    'send push',
  ],
  [({ event }: any) => ({ type: 'send', body: { type: 'ack', ...event.body } }), 'send'],
  [
    ({ event }: any) => ({ type: 'send', body: { type: event.type, inner: { type: 'x' } } }),
    'send',
  ],
  [({ event }: any) => ({ type: 'send', body: { type: `${event.type}_ok` } }), 'send'],
  [({ event }: any) => ({ type: 'send', body: event.ok ? { type: 'a' } : { type: 'b' } }), 'send'],
  [({ event: { body } }: any) => ({ type: 'send', body, other: { type: 'x' } }), 'send'],
  [
    ({ event }: any) =>
      event.ok ? { type: 'send', body: { type: 'a' } } : { type: 'send', body: { type: 'b' } },
    'send',
  ],
])('labels an inline send with its message type only if that is certain (%#)', (event, label) => {
  const machine = createMachine({ entry: emit(event as never) });
  expect(readChart(machine).root.entry).toEqual([label]);
  expect(JSON.parse(formatMachineJson(machine)).entry).toBe(label);
});
