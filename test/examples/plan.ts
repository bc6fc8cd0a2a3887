import type { Samples } from 'maelstate/client';
import { assign, setup } from 'xstate';

/** A customer's plan. It must be created explicitly, so a mistyped ID is an error. */
const plan = setup({
  types: {
    input: {} as { customer: string },
    context: {} as { customer: string; until: Date | undefined },
    events: {} as { type: 'renew'; until: Date } | { type: 'cancel' },
  },
}).createMachine({
  id: 'plan',
  context: ({ input }) => ({ customer: input.customer, until: undefined }),
  initial: 'active',
  states: {
    active: {
      on: { renew: { actions: assign({ until: ({ event }) => event.until }) }, cancel: 'over' },
    },
    over: {},
  },
});
export default plan;

export const createOn = 'PUT';
export const samples: Samples<typeof plan> = {
  inputs: [{ customer: 'ann' }],
  events: [{ type: 'renew', until: new Date('2027-01-01') }],
};
