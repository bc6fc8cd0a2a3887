import { expect, it } from '@jest/globals';
import { assign, createActor, createMachine, emit, raise } from 'xstate';
import { trySendEvent } from '../../../src/node/interpreter/fast.ts';

/** Starts an actor whose guard passes on every second call. */
function start(...actions: never[]) {
  let calls = 0;
  const write = assign({ writes: ({ context }) => context['writes'] + 1 });
  const on = {
    write: { guard: () => ++calls % 2 === 0, actions: [write, ...actions] },
    notify: { actions: emit({ type: 'notified' }) },
  };
  const actor = createActor(createMachine({ context: { writes: 0 }, on } as never)).start();
  return { actor, getCounts: () => ({ calls, ...actor.getSnapshot().context }) };
}
const event = { type: 'write' };

it('trySendEvent runs a guard once, and reports what the actor did', () => {
  const { actor, getCounts } = start();
  expect([1, 2, 3].map(() => trySendEvent(actor, event))).toEqual([false, true, false]);
  expect(getCounts()).toEqual({ calls: 3, writes: 1 });
});

it('trySendEvent runs a guard once if the actor is still finishing a step', () => {
  const { actor, getCounts } = start();
  actor.on('notified', () => trySendEvent(actor, event));
  actor.send({ type: 'notify' });
  expect(getCounts()).toEqual({ calls: 1, writes: 0 });
});

it('a guard runs again if the machine raises the same event', () => {
  const { actor, getCounts } = start(raise(event) as never);
  for (const _ of [1, 2]) trySendEvent(actor, event);
  expect(getCounts()).toEqual({ calls: 3, writes: 1 });
});
