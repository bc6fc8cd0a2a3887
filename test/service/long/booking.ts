import type { Migrate } from 'maelstate/client';
import { assign, createMachine, fromPromise } from 'xstate';

/** Version 1 counts in euros and has bugs. Version 2 counts in cents. */
const version = process.env['VERSION'] ?? '1';
const isFixed = version === '2';

const toCents: Migrate = ({ children }) => ({
  children: children!.map((child) => ({ ...child, input: child.input * 100 })),
});
export const migrate = isFixed ? { 2: toCents } : undefined;

const call = (src: string) => ({
  invoke: { src, input: isFixed ? 2500 : 25, onDone: { target: 'paid', actions: 'storeTotal' } },
});

export default createMachine(
  {
    id: 'booking',
    version,
    context: {},
    initial: 'open',
    on: { 'note.*': { actions: assign({ hasNote: true }) } },
    states: {
      open: { on: { charge: 'charging', record: 'recording', close: 'closed' } },
      charging: call('charge'),
      recording: call('record'),
      paid: {},
      closed: { type: 'final', entry: 'notify' },
    },
  },
  {
    actions: {
      storeTotal: assign(({ event }) => ({ total: event['output'] })),
      notify: () => {
        if (!isFixed) throw new Error('The mail template is missing');
      },
    },
    actors: {
      charge: fromPromise(async ({ input }) => (isFixed ? input : new Promise(() => {}))),
      record: fromPromise(async ({ input }) => (isFixed ? input : new WeakMap())),
    },
  },
);
