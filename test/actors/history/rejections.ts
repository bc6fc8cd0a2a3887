import { assign, fromPromise, setup } from 'xstate';

const attempt = (read: () => unknown) => {
  try {
    return read() ?? null;
  } catch {
    return 'unreadable';
  }
};

/** The ways in which the machine can read a rejection value. */
const readers = {
  value: (error: any) => [
    typeof error,
    attempt(() => String(error)),
    attempt(() => error.message),
    attempt(() => error.code),
  ],
  text: (error: any) => (error instanceof Error ? error.message : String(error)),
  status: (error: any) => error.status === 429,
  whole: (error: unknown) => error,
};
export type Reader = keyof typeof readers;

/** Creates a machine whose promise rejects with `reason`, and that stores what it reads of it. */
export const rejectWith = (reason: unknown) =>
  setup({
    types: { input: {} as Reader },
    actors: { call: fromPromise(() => Promise.reject(reason)) },
  }).createMachine({
    id: 'call',
    context: ({ input }) => ({ reader: input, read: null }),
    initial: 'calling',
    states: {
      calling: {
        invoke: {
          src: 'call',
          onError: {
            target: 'failed',
            actions: assign({
              read: ({ context, event }) => readers[context['reader'] as Reader](event.error),
            }),
          },
        },
      },
      failed: {},
    },
  });

// A generated test replaces the promise with its recorded result.
export default rejectWith('unused');
