import { setTimeout as delay } from 'node:timers/promises';
import { type AnyActorRef, assign, fromPromise, sendTo, setup } from 'xstate';

/** A machine with a counter, a promise, a timer, and `sendTo`, for tests of storage back ends. */
export const account = setup({
  types: {
    context: {} as { balance: number; note: string; pin: string },
    events: {} as
      | { type: 'deposit' }
      | { type: 'transfer'; to: string }
      | { type: 'annotate'; note: string; pin?: string }
      | { type: 'charge' },
  },
  actors: { charge: fromPromise(() => delay(20)) },
}).createMachine({
  id: 'account',
  context: { balance: 0, note: '', pin: '' },
  initial: 'open',
  on: {
    deposit: { actions: assign({ balance: ({ context }) => context.balance + 1 }) },
    transfer: {
      actions: sendTo(
        ({ event }) => ({ machine: 'account', id: event.to }) as unknown as AnyActorRef,
        { type: 'deposit' },
      ),
    },
    annotate: { actions: assign(({ event }) => ({ note: event.note, pin: event.pin ?? '' })) },
  },
  states: {
    open: { on: { charge: 'charging' } },
    charging: { invoke: { src: 'charge', onDone: 'charged' } },
    charged: { after: { 300: 'settled' } },
    settled: {},
  },
});
