import { expect, test } from '@jest/globals';
import { actorRef, type Undelivered } from 'maelstate/client';
import { serve } from 'maelstate/service';
import { startActors } from 'maelstate/testing';
import {
  type AnyActorRef,
  type AnyEventObject,
  type AnyStateMachine,
  assign,
  cancel,
  createMachine,
  sendTo,
  setup,
} from 'xstate';
import { pack } from '../../../src/actors/values/serialization.ts';

/** Creates a machine that records `take` events. `hourly` is its transition after one hour. */
const box = (moreTransitions: object = {}, hourly: unknown = 'open'): AnyStateMachine =>
  setup({
    types: { context: {} as { got: unknown[] }, events: {} as AnyEventObject },
  }).createMachine({
    id: 'box',
    context: { got: [] },
    initial: 'open',
    states: {
      open: {
        on: {
          take: { actions: assign({ got: ({ context, event }) => [...context.got, event['n']] }) },
          close: 'closed',
          fail: { actions: assign({ got: ({ event }) => event['no'].thing }) },
          ignore: {},
          ...moreTransitions,
        },
        after: { 3_600_000: hourly as 'open' },
      },
      closed: { type: 'final' },
    },
  }) as unknown as AnyStateMachine;

/** Sends the given event to the given target, immediately (`tell`) or after a delay (`later`). */
const sender = createMachine({
  id: 'sender',
  types: {} as { events: { type: 'tell'; to: AnyActorRef; event: AnyEventObject; delay?: number } },
  on: {
    tell: {
      actions: sendTo(
        ({ event }: any) => event.to,
        ({ event }: any) => event.event,
      ),
    },
    later: {
      actions: sendTo(
        ({ event }: any) => event.to,
        ({ event }: any) => event.event,
        {
          delay: ({ event }: any) => event.delay,
          id: 'later',
        },
      ),
    },
    never: { actions: cancel('later') },
  } as never,
});

const b1 = actorRef('box', 'b1');
const start = (boxes = box()) => {
  const { box: boxActors, sender: senders } = startActors({ box: boxes, sender });
  const relay = (id: string, event: AnyEventObject, to: unknown = b1) =>
    senders.send(id, { type: 'tell', to, event } as never);
  return { boxes: boxActors, senders, relay };
};

test('an event that is unknown or makes the receiver throw becomes a dead letter that can be resent or dropped', async () => {
  const { boxes, senders, relay } = start();
  await relay('s1', { type: 'take', n: 1 });
  await relay('s1', { type: 'nonsense' });
  await relay('s1', { type: 'fail' });
  await relay('s1', { type: 'take', n: 2 });
  await senders.pass(1000);
  expect(await boxes.get('b1')).toMatchObject({ context: { got: [1, 2] }, status: 'active' });
  const deadLetters = await senders.undelivered();
  expect(deadLetters).toMatchObject([
    {
      from: 's1',
      to: { machine: 'box', id: 'b1' },
      event: { type: 'nonsense' },
      status: 'refused',
    },
    {
      event: { type: 'fail' },
      problem: expect.stringContaining('threw while processing the event'),
    },
  ]);
  expect(deadLetters[0]?.problem).toContain(
    'Unknown event type "nonsense" for machine "box". Valid types:',
  );
  expect(await senders.get('s1')).toMatchObject({ undelivered: deadLetters });

  await senders.end('s1');
  await senders.end('s1'); // deletes the sender but not its dead letters
  expect(await senders.undelivered()).toEqual(deadLetters);
  await boxes.restart(box({ nonsense: { actions: assign({ got: ['sense'] }) } }) as never);
  expect(await senders.resend({ delivery: deadLetters[0]?.delivery as string })).toBe(1);
  await senders.pass(1000);
  expect(await boxes.get('b1')).toMatchObject({ context: { got: ['sense'] } });
  for (const invalidFilter of [
    { from: 's2' },
    's2',
    { id: undefined },
    { id: 's1', status: 'waiting' },
  ]) {
    await expect(senders.drop(invalidFilter as never)).rejects.toThrow(`Invalid drop request.`);
  }
  await expect(senders.resend({ from: 's2' } as never)).rejects.toThrow(
    'Invalid resend request. Unknown field "from".',
  );
  expect(await senders.drop({ id: 's1' })).toBe(1);
  expect(await senders.undelivered()).toEqual([]);
});

test('events for a failed actor or a missing service stay pending, and arrive in order after a retry', async () => {
  let isBroken = true;
  const hourly = {
    actions: assign(() => {
      if (isBroken) throw new Error('it is broken');
      return {};
    }),
  };
  const { boxes, senders, relay } = start(box({}, hourly));
  await boxes.start('b1');
  await boxes.pass(3_600_000);
  expect(await boxes.get('b1')).toMatchObject({ status: 'error' });
  for (const n of [1, 2, 3]) await relay('s1', { type: 'take', n });
  await relay('s2', { type: 'take', n: 4 }, actorRef('box', 'b2'));
  await relay('s2', { type: 'go' }, actorRef('ship', '1'));
  await senders.pass(60_000);
  expect(await boxes.get('b2')).toMatchObject({ context: { got: [4] } });
  expect(await senders.undelivered()).toMatchObject([
    ...[1, 2, 3].map((n) => ({
      event: { n },
      status: 'waiting',
      problem: expect.stringContaining('Actor box/b1 has failed'),
    })),
    {
      event: { type: 'go' },
      problem: expect.stringContaining('No service found for machine "ship"'),
    },
  ]);
  expect(senders.logs.join()).toContain('to box/b1 is blocked, retrying: Actor box/b1 has failed');
  isBroken = false;
  await boxes.retry('b1');
  await boxes.pass(10_000);
  expect(await boxes.get('b1')).toMatchObject({ context: { got: [1, 2, 3] } });
});

test('a self reference targets one actor instance, and an ID reference targets the current actor with that ID', async () => {
  const { boxes, senders, relay } = start();
  await boxes.start('b1');
  await relay('s1', { type: 'take', n: 1 });
  await senders.pass(100);
  const { entries } = await boxes.history('b1');
  const { from } = entries.at(-1) ?? {};
  expect(from).toMatchObject({ machine: 'sender', id: 's1', sessionId: expect.any(String) });
  const { entries: sent } = await senders.history('s1');
  expect(sent.at(-1)?.sent).toEqual([
    { delivery: from?.delivery, to: { machine: 'box', id: 'b1' }, event: { type: 'take', n: 1 } },
  ]);

  const instanceRef = { machine: 'sender', id: 's1', sessionId: from?.sessionId };
  await relay('s2', { type: 'tell', to: b1, event: { type: 'take', n: 2 } }, instanceRef);
  await senders.pass(100);
  expect(await boxes.get('b1')).toMatchObject({ context: { got: [1, 2] } });
  await senders.end('s1');
  await senders.end('s1');
  await relay('s1', { type: 'take', n: 3 });
  await relay('s2', { type: 'tell', to: b1, event: { type: 'take', n: 4 } }, instanceRef);
  await senders.pass(100);
  expect(await boxes.get('b1')).toMatchObject({ context: { got: [1, 2, 3] } });
  expect(await senders.undelivered()).toMatchObject([
    {
      from: 's2',
      problem: expect.stringContaining(
        'Actor sender/s1 was replaced by a new actor with the same ID',
      ),
    },
  ]);
});

test('a delayed sendTo keeps its due time across restarts and can be canceled', async () => {
  const { boxes, senders, relay } = start();
  const sendLater = (id: string, n: number, delay: number) =>
    senders.send(id, { type: 'later', to: b1, event: { type: 'take', n }, delay } as never);
  await sendLater('s1', 1, 60_000);
  await sendLater('s2', 2, 30_000);
  await sendLater('s3', 3, 30_000);
  await senders.pass(20_000);
  await senders.restart();
  await senders.send('s3', { type: 'never' } as never);
  await relay('s1', { type: 'take', n: 0 });
  await senders.pass(50_000);
  expect(await boxes.get('b1')).toMatchObject({ context: { got: [0, 2, 1] } });
});

test('sendTo with an invalid target or an oversized event rejects the transition', async () => {
  const { senders, relay } = start();
  await senders.start('s1');
  const invalidTargets = [
    7,
    'b1',
    { machine: 'box' },
    { id: 'b1' },
    { machine: 'box', id: 7 },
    null,
  ];
  for (const to of invalidTargets) {
    await expect(relay('s1', { type: 'take' }, to)).rejects.toThrow('nothing was changed');
  }
  await expect(relay('s1', { type: 'take' }, { machine: 'box' })).rejects.toThrow(
    `cannot send "take" to { machine: 'box' }, because that value is not an actor`,
  );
  await expect(
    senders.send('s1', { type: 'tell', event: { type: 'take' } } as never),
  ).rejects.toThrow("itself, because it doesn't handle that event type");
  await expect(
    senders.send('s1', { type: 'later', to: 7, event: { type: 'take' }, delay: 5 } as never),
  ).rejects.toThrow('because that value is not an actor');
  await expect(relay('s1', { type: 'take', n: '€'.repeat(400_000) })).rejects.toThrow(
    'exceeds the limit of 900000 bytes',
  );
  expect(await senders.undelivered()).toEqual([]);
});

test('a sender that handles maelstate.undelivered receives the rejection instead of a dead letter', async () => {
  const asker = setup({
    types: { context: {} as { heard: string }, events: {} as { type: 'ask' } | Undelivered },
  }).createMachine({
    id: 'asker',
    context: { heard: '' },
    on: {
      ask: { actions: sendTo(b1, { type: 'nonsense', n: new Date(0) }) },
      'maelstate.undelivered': {
        actions: assign({
          heard: ({ event: { event, to, reason } }) => `${event.type} ${to.id} ${reason}`,
        }),
      },
    },
  });
  const { asker: askers } = startActors({ asker, box: box() });
  await askers.send('a1', { type: 'ask' });
  await askers.pass(100);
  const { context } = await askers.get('a1');
  expect(context.heard).toContain('nonsense b1 Unknown event type "nonsense" for machine "box"');
  expect(await askers.undelivered()).toEqual([]);
  await expect(askers.send('a1', { type: 'maelstate.undelivered' } as never)).rejects.toThrow(
    'Unknown event type "maelstate.undelivered"',
  );
});

test('an infinite exchange between two actors is stopped with an error that names both', async () => {
  const player = createMachine({
    id: 'player',
    types: {} as { events: { type: 'ball'; from: AnyActorRef } },
    on: {
      ball: {
        actions: sendTo(
          ({ event }) => event.from,
          ({ self }) => ({ type: 'ball', from: self }),
        ),
      },
    },
  });
  const logged: string[] = [];
  const players = await serve(player, { log: (text) => logged.push(text) });
  const from = { machine: 'player', id: 'ann', sessionId: 'x' };
  const ball = {
    key: 'k',
    stream: 's',
    number: 1,
    from,
    packed: pack({ type: 'ball', from: actorRef('player', 'ann') }),
  };
  const body = JSON.stringify({ ...ball, id: 'bob', hops: 9990 }); // close to the hop limit
  await players.fetch(
    new Request('http://shop.example/receive', { method: 'POST', body }),
    () => true,
  );
  let undelivered: Awaited<ReturnType<typeof players.undelivered>> = [];
  while (undelivered[0]?.status !== 'refused') undelivered = await players.undelivered();
  expect(undelivered).toHaveLength(1);
  const problem = 'Possible infinite loop between player/bob and player/ann: 10000 events';
  expect(undelivered[0]?.problem).toContain(problem);
  expect(logged.join()).toContain(problem);
  await players.close();
});
