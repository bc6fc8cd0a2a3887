import { assign, fromPromise, setup } from 'xstate';

/**
 * A parcel whose delivery fails until it has the note "no stairs". It expires 150 ms after it
 * arrives.
 */
export default setup({
  types: {
    context: {} as { to: string; notes: string[]; at?: Date; problem?: string },
    events: {} as { type: 'note'; text: string } | { type: 'send'; at: Date },
    input: {} as { to: string },
  },
  actors: {
    carry: fromPromise(async ({ input }: { input: string[] }) => {
      await new Promise((resolve) => setTimeout(resolve, 60));
      if (!input.includes('no stairs')) throw new Error('refused Cookie: id=ann\nthere are stairs');
      return 'signed';
    }),
  },
}).createMachine({
  id: 'parcel',
  context: ({ input }) => ({ to: input.to, notes: [] }),
  initial: 'packed',
  on: {
    note: { actions: assign({ notes: ({ context, event }) => [...context.notes, event.text] }) },
  },
  states: {
    packed: {
      on: { send: { target: 'underWay', actions: assign({ at: ({ event }) => event.at }) } },
    },
    underWay: {
      invoke: {
        src: 'carry',
        input: ({ context }) => context.notes,
        onDone: 'arrived',
        onError: {
          target: 'packed',
          actions: assign({ problem: ({ event }) => `Failed: ${(event.error as Error).message}` }),
        },
      },
    },
    arrived: { after: { 150: 'forgotten' } },
    forgotten: {},
  },
});
