import { setup } from 'xstate';

/** The version of the order machine that is currently deployed. */
export default setup({
  types: { events: {} as { type: 'checkout' } },
}).createMachine({
  id: 'order',
  initial: 'cart',
  states: { cart: { on: { checkout: 'paying' } }, paying: {} },
});
