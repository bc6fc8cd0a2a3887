import { assign, fromPromise, setup } from 'xstate';

const attempt = (read: () => unknown) => {
  try {
    return read() ?? null;
  } catch {
    return 'unreadable';
  }
};

/** Creates a machine whose promise rejects with `reason`, and that stores what it can read of it. */
export const rejectWith = (reason: unknown) =>
  setup({ actors: { call: fromPromise(() => Promise.reject(reason)) } }).createMachine({
    id: 'call',
    context: { read: [] as unknown[] },
    initial: 'calling',
    states: {
      calling: {
        invoke: {
          src: 'call',
          onError: {
            target: 'failed',
            actions: assign({
              read: ({ event: { error } }: { event: { error: any } }) => [
                typeof error,
                attempt(() => String(error)),
                attempt(() => error.message),
                attempt(() => error.code),
              ],
            }),
          },
        },
      },
      failed: {},
    },
  });

// A generated test replaces the promise with its recorded result.
export default rejectWith('unused');
