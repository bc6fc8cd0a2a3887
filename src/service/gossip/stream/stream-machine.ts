import { assign, enqueueActions, fromPromise, not, setup } from 'xstate';
import type { Log } from '../../../node/api/log.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import { NoJetStreamError } from './jetstream-api.ts';

/** A hub appends this often. Its batches fill gaps, and spare a start one request for each write. */
export const APPEND_INTERVAL_MS = 250;

/** How often the hub reads the stream. A follower does so only while the stream may lack entries, and then appends what the hub has failed to append. */
export const READ_INTERVAL_MS = 5000;

/** How often a follower checks for overdue erasures while the stream has all of its entries. */
const RESTING_INTERVAL_MS = 60_000;

/** The first delay after a failure. It doubles up to `READ_INTERVAL_MS`. */
export const RETRY_MS = 500;

/** The server logs each denied request. */
export const UNAVAILABLE_RETRY_MS = 60_000;

/** The steps of the machine, which runs one at a time. */
export interface StreamSteps {
  name: string;
  log: Log;
  isConnected(): boolean;
  /** Whether a failure is of no consequence, or fails the start. */
  isSilentAbout(problem: Error): boolean;
  /** Creates the stream first, if that is necessary. */
  read(): Promise<void>;
  write(): Promise<void>;
  /** Whether this process is a follower, and the stream has all of its entries. */
  isResting(): boolean;
  /** Resolves when the hub, or a follower that was resting, has entries that may not be in the stream. */
  waitForEntries(signal: AbortSignal): Promise<void>;
}

interface StreamContext {
  steps: StreamSteps;
  /** The time of the last read, or `-Infinity` if another one has been requested. */
  readAt: number;
  /** The number of consecutive failures, and the last one. */
  failures: number;
  problem?: Error | undefined;
  /** The kind of the problem that the log has reported. */
  reported?: ReturnType<typeof classify> | undefined;
}

const step = (run: (steps: StreamSteps, signal: AbortSignal) => Promise<void>) =>
  fromPromise<void, StreamSteps>(({ input, signal }) => run(input, signal));
const input = ({ context }: { context: StreamContext }) => context.steps;
const onError = { target: 'failed', actions: ['countFailure', 'reportFailure'] } as const;

/** Only a `failure` can end without an operator. */
export function classify(problem: Error): 'unavailable' | 'foreign' | 'failure' {
  if (problem instanceof NoJetStreamError) return 'unavailable';
  return problem instanceof UsageError ? 'foreign' : 'failure';
}

/** Keeps a node's log and its cluster's stream in sync. `refresh` requests a read as soon as possible. */
export const streamMachine = setup({
  types: {
    context: {} as StreamContext,
    events: {} as { type: 'refresh' },
    input: {} as StreamSteps,
  },
  actors: {
    read: step((steps) => steps.read()),
    write: step((steps) => steps.write()),
    waitForEntries: step((steps, signal) => steps.waitForEntries(signal)),
  },
  delays: {
    appendInterval: APPEND_INTERVAL_MS,
    readInterval: ({ context }) =>
      context.steps.isResting()
        ? RESTING_INTERVAL_MS
        : Math.max(0, context.readAt + READ_INTERVAL_MS - performance.now()),
    retryDelay: ({ context: { problem, failures } }) =>
      problem instanceof NoJetStreamError
        ? UNAVAILABLE_RETRY_MS
        : Math.min(RETRY_MS * 2 ** (failures - 1), READ_INTERVAL_MS),
  },
  guards: {
    isConnected: ({ context }) => context.steps.isConnected(),
    isReadDue: ({ context }) => performance.now() >= context.readAt + READ_INTERVAL_MS,
    isReadRequested: ({ context }) => context.readAt === -Infinity,
  },
  actions: {
    requestRead: assign({ readAt: -Infinity }),
    recordRead: assign({ readAt: () => performance.now() }),
    countFailure: assign(({ context, event }) => ({
      failures: context.failures + 1,
      problem: (event as unknown as { error: Error }).error,
    })),
    reportFailure: enqueueActions(
      ({ context: { steps, failures, problem, reported }, enqueue }) => {
        const kind = classify(problem!);
        // An election among the servers causes one failure, and an outage of NATS has its own warning.
        const isTransient = kind === 'failure' && (failures === 1 || !steps.isConnected());
        if (kind === reported || isTransient || steps.isSilentAbout(problem!)) return;
        enqueue.assign({ reported: kind });
        const text = `Cannot use the JetStream stream ${steps.name}: ${problem!.message.replace(/\.$/, '')}. Until it works, new writes aren't stored there, and a process without a ready peer can't load its data. To run without JetStream, set --no-jetstream (or jetstream: false in serve()).`;
        enqueue(() => steps.log(text, 'error'));
      },
    ),
    recordSuccess: enqueueActions(({ context: { steps, reported }, enqueue }) => {
      enqueue.assign({ failures: 0, problem: undefined, reported: undefined });
      if (reported) enqueue(() => steps.log(`The JetStream stream ${steps.name} works again`));
    }),
  },
}).createMachine({
  id: 'stream',
  context: (args) => ({ steps: args.input, readAt: -Infinity, failures: 0 }),
  on: { refresh: { actions: 'requestRead' } },
  initial: 'due',
  states: {
    due: { always: [{ guard: not('isConnected'), target: 'disconnected' }, 'reading'] },
    // The server may return with other settings, or without its last messages.
    disconnected: { on: { refresh: 'due' } },
    reading: {
      entry: 'recordRead',
      invoke: { src: 'read', input, onDone: 'writing', onError },
    },
    writing: {
      invoke: {
        src: 'write',
        input,
        onDone: { target: 'idle', actions: 'recordSuccess' },
        onError,
      },
    },
    idle: {
      always: [
        { guard: 'isReadDue', target: 'due' },
        { guard: not('isConnected'), target: 'disconnected' },
      ],
      invoke: { src: 'waitForEntries', input, onDone: 'collecting', onError: {} },
      after: { readInterval: 'due' },
    },
    collecting: {
      always: { guard: 'isReadRequested', target: 'due' },
      after: {
        appendInterval: [{ guard: 'isConnected', target: 'writing' }, { target: 'disconnected' }],
      },
    },
    failed: { always: { guard: 'isReadRequested', target: 'due' }, after: { retryDelay: 'due' } },
  },
});
