import { existsSync } from 'node:fs';
import { assign, fromPromise, setup } from 'xstate';

/** An order with no error handler, so it fails if the `BANK` file doesn't exist. */
export default setup({
  types: {
    context: {} as { items: string[] },
    events: {} as { type: 'add'; item: string } | { type: 'checkout' },
  },
  actors: {
    charge: fromPromise(async () => {
      if (!existsSync(String(process.env['BANK']))) throw new Error('the bank is unavailable');
    }),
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
    },
    paying: { tags: 'busy', invoke: { src: 'charge', onDone: 'paid' } },
    paid: { type: 'final' },
  },
});
