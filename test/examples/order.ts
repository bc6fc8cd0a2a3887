import { assign, fromPromise, setup } from 'xstate';

const HOUR = 3_600_000;

/** An order that survives process restarts. Its cart expires after an hour without a checkout. */
export default setup({
  types: {
    context: {} as { items: string[]; receipt?: string },
    events: {} as { type: 'add'; item: string } | { type: 'checkout' },
  },
  actors: {
    // This promise runs again after a crash. Pass the key to a payment provider that honors
    // idempotency keys, or the customer can be charged twice.
    charge: fromPromise<string, { key: string }>(async ({ input }) => `receipt ${input.key}`),
  },
}).createMachine({
  id: 'order',
  context: { items: [] },
  initial: 'cart',
  states: {
    cart: {
      on: {
        add: { actions: assign({ items: ({ context, event }) => [...context.items, event.item] }) },
        checkout: 'paying',
      },
      after: { [HOUR]: 'forgotten' },
    },
    paying: {
      invoke: {
        src: 'charge',
        input: ({ self }) => ({ key: self.id }),
        onDone: { target: 'paid', actions: assign({ receipt: ({ event }) => event.output }) },
        onError: 'cart',
      },
    },
    paid: {},
    forgotten: { type: 'final' },
  },
});
