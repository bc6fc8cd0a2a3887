import { createMachine, enqueueActions } from 'xstate';

/** A child machine that reports a declined card to its parent's `onError`. */
export default createMachine({
  initial: 'pending',
  states: {
    pending: { on: { decline: 'declined' } },
    declined: {
      type: 'final',
      entry: enqueueActions(() => {
        throw new Error('The card was declined');
      }),
    },
  },
});
