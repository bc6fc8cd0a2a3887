import type { Migrate } from 'maelstate/client';
import { type AnyActorRef, assign, fromPromise, sendTo, setup } from 'xstate';

/*
 * The machine of the fault and procedure tests. The tests copy it to a project that has the release
 * under test installed, so it imports only packages.
 */

const VERSION = Number(process.env['VERSION'] ?? 1);

/** Each version stores amounts in half the unit of its predecessor, so a repeated migration changes a balance. */
const UNITS_PER_DOLLAR = 2 ** (VERSION - 1);

export const migrate: Migrate = ({ version, context }) => {
  const steps = VERSION - Number(version);
  if (steps < 0 && !process.env['CONVERTS_BACK']) return undefined;
  return { context: { ...context, balance: context.balance * 2 ** steps } };
};

const block = (ms: number) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

/** The promises that an account can run. Each result becomes the account's note. */
export const jobs: Record<string, () => unknown> = {
  wait: () => new Promise(() => {}),
  block: () => block(5000),
  /** The test kills every process that starts this job. */
  crash: () => block(60_000),
  forbidden: () => 'forbidden',
};

export default setup({
  types: {
    context: {} as Record<'balance' | 'deposits' | 'transfers' | 'ticks', number> & {
      note: unknown;
    },
    events: {} as
      | { type: 'deposit'; dollars: number }
      | { type: 'transfer'; dollars: number; to: string }
      | { type: 'annotate'; note: string }
      | { type: 'work'; job: string }
      | { type: 'tick' },
  },
  actors: {
    job: fromPromise<unknown, { id: string; job: string }>(async ({ input, self, signal }) => {
      const report = (event: string) =>
        process.stderr.write(`job ${event} ${input.id} ${self.sessionId}\n`);
      report('started');
      signal.addEventListener('abort', () => report('aborted'));
      return jobs[input.job]?.();
    }),
    pause: fromPromise(() => new Promise((resolve) => setTimeout(resolve, 150))),
  },
}).createMachine({
  id: 'account',
  version: String(VERSION),
  context: { balance: 0, deposits: 0, transfers: 0, ticks: 0, note: '' },
  initial: 'idle',
  on: {
    deposit: {
      actions: assign(({ context, event }) => ({
        balance: context.balance + event.dollars * UNITS_PER_DOLLAR,
        deposits: context.deposits + 1,
      })),
    },
    transfer: {
      actions: [
        assign({
          balance: ({ context, event }) => context.balance - event.dollars * UNITS_PER_DOLLAR,
          transfers: ({ context }) => context.transfers + 1,
        }),
        sendTo(
          ({ event }) => ({ machine: 'account', id: event.to }) as unknown as AnyActorRef,
          ({ event }) => ({ type: 'deposit', dollars: event.dollars }),
        ),
      ],
    },
    annotate: { actions: assign({ note: ({ event }) => event.note }) },
  },
  states: {
    idle: { on: { work: 'working', tick: 'ticking' } },
    working: {
      invoke: {
        src: 'job',
        input: ({ event, self }) => ({ id: self.id, job: 'job' in event ? event.job : '' }),
        onDone: { target: 'idle', actions: assign({ note: ({ event }) => event.output ?? '' }) },
      },
    },
    // A timer and a promise alternate. If either result is lost or becomes an error, the ticks stop.
    ticking: { after: { 150: 'pausing' } },
    pausing: {
      invoke: {
        src: 'pause',
        onDone: {
          target: 'ticking',
          actions: assign({ ticks: ({ context }) => context.ticks + 1 }),
        },
      },
    },
  },
});
