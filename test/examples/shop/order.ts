import { assign, setup } from 'xstate';

/** A plain XState machine. It needs no changes to run as a durable actor. */
export default setup({
  types: {
    context: {} as { items: string[] },
    events: {} as { type: 'add'; item: string } | { type: 'checkout' | 'paymentConfirmed' },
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
      after: { 1_800_000: 'abandoned' },
    },
    paying: { on: { paymentConfirmed: 'paid' } },
    paid: {},
    abandoned: {},
  },
});
