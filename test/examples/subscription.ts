import { assign, fromPromise, setup } from 'xstate';

const DAY = 24 * 3600 * 1000;

/** A monthly subscription. A failed charge is retried with exponential backoff. */
export default setup({
  types: {
    context: {} as { since: string; months: number; tries: number },
    events: {} as { type: 'cancel' },
  },
  actors: {
    charge: fromPromise<void>(async () => {
      throw new Error('Not implemented. Call your payment provider here.');
    }),
  },
  actions: {
    recordPayment: assign({ months: ({ context }) => context.months + 1, tries: 0 }),
    recordFailure: assign({ tries: ({ context }) => context.tries + 1 }),
  },
  delays: {
    month: 30 * DAY,
    pause: ({ context }) => Math.min(2 ** context.tries * 1000, DAY),
  },
}).createMachine({
  id: 'subscription',
  context: () => ({ since: new Date().toJSON(), months: 0, tries: 0 }),
  initial: 'charging',
  on: { cancel: '.over' },
  states: {
    charging: {
      invoke: {
        src: 'charge',
        input: ({ context, self }) => ({ key: `${self.id} ${context.since} ${context.months}` }),
        onDone: { target: 'paid', actions: 'recordPayment' },
        onError: { target: 'refused', actions: 'recordFailure' },
      },
    },
    paid: { after: { month: 'charging' } },
    refused: { after: { pause: 'charging' } },
    over: { type: 'final' },
  },
});

export const limits = { charge: { concurrency: 20, timeoutMs: 30_000 } };
