import { fromPromise, setup } from 'xstate';

/** Every order fails, because the input of `sendReceipt` reads a property that doesn't exist. */
export default setup({
  types: {
    input: {} as Record<string, string>,
    context: {} as { customer: Record<string, string> },
  },
  actors: {
    sendReceipt: fromPromise<void, { to: string | undefined }>(async ({ input }) => {
      if (!input.to) throw new Error('The receipt has no recipient');
    }),
  },
}).createMachine({
  id: 'order',
  version: '1',
  context: ({ input }) => ({ customer: input }),
  initial: 'confirming',
  states: {
    confirming: {
      invoke: {
        src: 'sendReceipt',
        input: ({ context }) => ({ to: context.customer.mail }),
        onDone: 'confirmed',
      },
    },
    confirmed: {},
  },
});
