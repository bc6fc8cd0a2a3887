import { assign, setup } from 'xstate';

/** An invoice. `issued` counts the `issue` events, so a duplicate event would be visible. */
export default setup({
  types: {
    context: {} as { issued: number; receipt: string },
    events: {} as { type: 'issue' } | { type: 'pay'; receipt: string },
  },
}).createMachine({
  id: 'invoice',
  context: { issued: 0, receipt: '' },
  initial: 'draft',
  states: {
    draft: {},
    open: { on: { pay: { target: 'paid', actions: assign(({ event }) => event) } } },
    paid: {},
  },
  on: {
    issue: { target: '.open', actions: assign({ issued: ({ context }) => context.issued + 1 }) },
  },
});
