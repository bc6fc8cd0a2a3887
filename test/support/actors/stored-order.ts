import { appendFileSync } from 'node:fs';
import { type AnyActorRef, assign, createMachine, fromPromise, sendTo, setup } from 'xstate';

/** The file that records side effects. If it isn't set, the `thank` action kills the process. */
const { LEDGER: ledger } = process.env;

function note(text: string): void {
  if (ledger === undefined) process.kill(process.pid, 'SIGKILL');
  else appendFileSync(ledger, `${text}\n`);
}

const clerk = createMachine({
  context: { count: 0 },
  on: { count: { actions: assign({ count: ({ context }) => context.count + 1 }) } },
  initial: 'awake',
  states: { awake: { after: { 1000: 'asleep' } }, asleep: {} },
});

/**
 * An order that uses every kind of persisted data. The logs in `test/actors/stored/` depend
 * on its names.
 */
export default setup({
  types: {
    context: {} as { things: unknown; clerk: AnyActorRef | undefined },
    events: {} as { type: string },
  },
  actors: {
    clerk,
    charge: fromPromise(async ({ self }) => {
      if (ledger !== undefined) note(`charge ${self.sessionId}`);
      await new Promise((resolve) => setTimeout(resolve, 100));
      if (ledger === undefined) await new Promise(() => {});
      return 'receipt';
    }),
  },
  actions: { thank: (_, { name }: { name: string }) => note(`thank ${name}`) },
}).createMachine({
  id: 'order',
  version: '1',
  context: { things: null, clerk: undefined },
  initial: 'cart',
  states: {
    cart: {
      initial: 'empty',
      states: {
        empty: { on: { fill: 'full' } },
        full: { tags: 'heavy' },
        before: { type: 'history' },
      },
      on: {
        hire: {
          actions: assign({ clerk: ({ spawn }) => spawn('clerk', { systemId: 'the clerk' }) }),
        },
        count: {
          actions: sendTo(({ context }) => context.clerk as AnyActorRef, { type: 'count' }),
        },
        take: {
          actions: assign({
            things: () => ({
              date: new Date(0),
              map: new Map([['tea', new Set([1])]]),
              error: new RangeError('too dear'),
              numbers: [12n, -0, Number.NaN, undefined],
              '@': 'home',
            }),
          }),
        },
        leave: 'away',
        pay: 'paying',
        wait: 'waiting',
        thank: { actions: { type: 'thank', params: { name: 'ann' } } },
      },
    },
    away: { on: { back: 'cart.before' } },
    paying: { invoke: { src: 'charge', onDone: 'paid' } },
    paid: {},
    waiting: { after: { 1000: 'abandoned' } },
    abandoned: {},
  },
});
