import { expect, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { fast } from 'maelstate/fast';
import { startActors } from 'maelstate/testing';
import {
  type AnyActorRef,
  type AnyEventObject,
  type AnyStateMachine,
  assign,
  createActor,
  createMachine,
  enqueueActions,
  forwardTo,
  fromPromise,
  raise,
  sendTo,
} from 'xstate';

/** Records the events that it receives, and replies to the sender of an `ask` event. */
const box = createMachine({
  id: 'box',
  types: {} as { context: { got: unknown[] }; events: AnyEventObject },
  context: { got: [] },
  on: {
    take: { actions: assign({ got: ({ context, event }) => [...context.got, event['n']] }) },
    ask: {
      actions: [
        assign({ got: ({ context }) => [...context.got, 'asked'] }),
        sendTo(({ event }) => event['from'], { type: 'answer' }),
      ],
    },
  },
});

const b1 = actorRef('box', 'b1');
const take = (n: unknown) => ({ type: 'take', n });
const requester = createMachine({
  id: 'asker',
  initial: 'asking',
  states: {
    asking: {
      entry: sendTo(b1, ({ self }) => ({ type: 'ask', from: self })),
      on: { answer: 'told' },
    },
    told: { type: 'final' },
  },
});

/**
 * Each case has a machine config that sends after a `go` event, and the values that the box should
 * receive.
 */
const cases: [name: string, config: object, expected: unknown[]][] = [
  ['an inline action', { on: { go: { actions: sendTo(b1, take(1)) } } }, [1]],
  [
    'several actions',
    { on: { go: { actions: [1, 2, 3].map((n) => sendTo(b1, take(n))) } } },
    [1, 2, 3],
  ],
  [
    'enqueueActions',
    { on: { go: { actions: enqueueActions(({ enqueue }) => enqueue.sendTo(b1, take(1))) } } },
    [1],
  ],
  ['forwardTo', { on: { go: { actions: raise(take(1)) }, take: { actions: forwardTo(b1) } } }, [1]],
  [
    'transient states and a final state',
    {
      initial: 'a',
      states: {
        a: { on: { go: 'b' }, exit: sendTo(b1, take(1)) },
        b: { entry: sendTo(b1, take(2)), always: 'c' },
        c: { type: 'final', entry: sendTo(b1, take(3)) },
      },
    },
    [1, 2, 3],
  ],
  [
    'the result of a promise',
    {
      initial: 'a',
      states: {
        a: { on: { go: 'b' } },
        b: {
          invoke: {
            src: fromPromise(async () => 5),
            onDone: { actions: sendTo(b1, ({ event }: any) => take(event.output)) },
          },
        },
      },
    },
    [5],
  ],
  [
    'a child that expects a reply',
    {
      initial: 'a',
      states: {
        a: { on: { go: 'b' } },
        b: {
          invoke: { src: requester, onDone: { target: 'c', actions: sendTo(b1, take('told')) } },
        },
        c: {},
      },
    },
    ['asked', 'told'],
  ],
  [
    'an event with non-JSON values',
    { on: { go: { actions: sendTo(b1, take(new Map([[new Date(0), 5n]]))) } } },
    [[['1970-01-01T00:00:00.000Z', '5']]],
  ],
];

test.each(cases)(
  'sendTo reaches another durable actor when it is used with %s',
  async (_, config, expected) => {
    const machine = createMachine({ id: 'sender', ...config } as never) as AnyStateMachine;
    for (const variant of [machine, fast(machine)]) {
      const services = startActors({ sender: variant, box });
      await services.box.start('b1');
      await services.sender.send('s1', { type: 'go' });
      await services.sender.restart();
      await services.sender.pass(1000);
      expect((await services.box.get('b1')).context).toEqual({ got: expected });
      expect(await services.sender.undelivered()).toEqual([]);
    }
  },
);

test('pending events stay in the outbox after their sender is deleted', async () => {
  const sender = createMachine({
    id: 'sender',
    initial: 'a',
    states: {
      a: { on: { go: 'b' } },
      b: { type: 'final', entry: sendTo(actorRef('late', '1'), take(1)) },
    },
  });
  const services = startActors({ sender });
  await services.sender.send('s1', { type: 'go' });
  await services.sender.pass(3 * 86_400_000);
  await expect(services.sender.get('s1')).rejects.toThrow('Actor "s1" not found');
  expect(await services.sender.undelivered()).toMatchObject([{ from: 's1', status: 'waiting' }]);
});

test('a machine that sends to an actorRef also runs in plain XState, where nothing is delivered', () => {
  const machine = createMachine({
    types: {} as { context: { to: AnyActorRef } },
    context: { to: actorRef('box', 'b1') },
    entry: [sendTo(b1, take(1)), sendTo(({ context }) => context.to, take(2), { delay: 1 })],
  });
  const inspectionEvents: unknown[] = [];
  const actor = createActor(machine, { inspect: (event) => inspectionEvents.push(event) }).start();
  expect(actor.getSnapshot()).toMatchObject({
    status: 'active',
    context: { to: { machine: 'box', id: 'b1' } },
  });
  expect(JSON.stringify(actor.getPersistedSnapshot())).toContain(
    '"to":{"machine":"box","id":"b1"}',
  );
  actor.stop();
});
