// A machine that uses every export of a module, and only features that `24877b0` supports. `VERSION`
// selects the machine version when the file runs.
import { assign, fromCallback, fromPromise, setup } from 'xstate';

const version = process.env['VERSION'] ?? '1';
const open = version === '1' ? 'open' : 'active';

export class Declined extends Error {}

// A bundle that also contains the actor host renames these, because the host has the same names.
const now = () => Date.now();
const hash = (value: unknown) => String(value);
function remind() {
  hash(now());
}

export default setup({
  actors: {
    charge: fromPromise(() => Promise.reject(new Declined('no funds'))),
    hang: fromPromise(() => new Promise(() => {})),
  },
}).createMachine({
  id: 'ticket',
  version,
  context: { card: 'secret', conversions: 0, error: undefined as unknown, isDeclined: false },
  initial: open,
  on: {
    check: { actions: assign({ isDeclined: ({ context }) => context.error instanceof Declined }) },
  },
  states: {
    [open]: {
      // Only their source code and their positions identify these functions.
      invoke: [
        { src: fromCallback(() => void hash(now())) },
        { src: fromCallback(() => void now()) },
      ],
      after: { 86_400_000: { actions: remind } },
      on: { pay: 'paying', hang: 'hanging' },
    },
    paying: {
      invoke: {
        src: 'charge',
        onError: { target: 'expiring', actions: assign({ error: ({ event }) => event.error }) },
      },
    },
    expiring: { after: { 10: 'declined' } },
    declined: {},
    hanging: { invoke: { src: 'hang', onError: 'timedOut' } },
    timedOut: {},
  },
});

export const beginsBy = 'PUT';
export const hidden = ['card'];
export const limits = { hang: { timeoutMs: 10 } };
export const renamed = version === '1' ? {} : { open: 'active' };
export const samples = { events: [{ type: 'pay', note: 'a sample' }] };
export const migrate = ({ context }: { context: { conversions: number } }) => ({
  context: { ...context, conversions: context.conversions + 1 },
});
