import { assign, type ErrorActorEvent, fromCallback, fromPromise, setup } from 'xstate';

/** Events that drive the lifecycle of a service node. */
export type LifecycleEvent =
  /** The node has loaded its data from disk. */
  | { type: 'node.started' }
  /** The node must stop now, or it or its connection has stopped permanently. `failure` is the error message, if any. */
  | { type: 'node.stopped'; failure?: string }
  | { type: 'connection.lost' }
  | { type: 'connection.back' }
  /** A graceful shutdown begins. See `shutDown`. */
  | { type: 'stop' };

const notProvided = fromPromise<void>(() => Promise.reject(new Error('not provided')));

const recordFailure = {
  type: 'recordFailure',
  params: ({ event }: { event: { failure?: string } }) => event.failure,
} as const;

const describeError = ({ event }: { event: ErrorActorEvent }) =>
  (event.error as Error).message || (event.error as Error).name;
const onError = { target: 'ending', actions: { ...recordFailure, params: describeError } } as const;

/**
 * The lifecycle of a service node, from process start to shutdown. A standalone node passes through
 * `connecting` and `claiming` without NATS. The state names appear in `GET /status`.
 */
export const lifecycleMachine = setup({
  types: {
    context: {} as { hasStarted: boolean; failure?: string },
    events: {} as LifecycleEvent,
    output: {} as { failure?: string },
  },
  actors: {
    /** Connects to NATS or PostgreSQL, retrying until the server is reachable. */
    connect: notProvided,
    /** Acquires the node's lock, so that no other process runs with the same node ID. */
    acquireLock: notProvided,
    /** Starts the node if it isn't running yet. XState warns if an action creates another machine. */
    startNode: fromCallback(() => {}),
    /**
     * Stops the node and closes its connections, after responding to requests that are waiting for
     * a disk write.
     */
    release: notProvided,
  },
  actions: {
    /** Resumes the node's messages after a reconnect. */
    resumeNode: () => {},
    announce: () => {},
    markStarted: assign({ hasStarted: true }),
    recordFailure: assign((_, failure: string | undefined) => (failure ? { failure } : {})),
  },
  guards: { hasStarted: ({ context }) => context.hasStarted },
  delays: { endingMs: 900 },
}).createMachine({
  id: 'lifecycle',
  context: { hasStarted: false },
  initial: 'connecting',
  on: {
    'node.started': { actions: ['markStarted', 'announce'] },
    'node.stopped': { target: '.ending', actions: recordFailure },
    stop: '.leaving',
  },
  states: {
    connecting: {
      invoke: {
        src: 'connect',
        onDone: 'claiming',
        onError,
      },
    },
    claiming: {
      invoke: {
        src: 'acquireLock',
        onDone: [{ guard: 'hasStarted', target: 'serving', actions: 'resumeNode' }, 'readingDisk'],
        onError,
      },
      on: { 'connection.lost': 'cutOff' },
    },
    readingDisk: {
      invoke: { src: 'startNode' },
      always: { guard: 'hasStarted', target: 'serving' },
      on: { 'connection.lost': 'cutOff' },
    },
    serving: {
      on: { 'connection.lost': 'cutOff' },
    },
    cutOff: {
      // Another process may have acquired the node's lock in the meantime.
      on: { 'connection.back': 'claiming' },
    },
    leaving: {
      tags: 'shuttingDown',
      // The last step of `shutDown` sends `node.stopped`.
      on: { stop: {}, 'node.started': {} },
    },
    ending: {
      tags: 'shuttingDown',
      invoke: { src: 'release', onDone: 'ended', onError: 'ended' },
      on: { stop: {}, 'node.started': {}, 'node.stopped': { actions: recordFailure } },
      after: { endingMs: 'ended' },
    },
    ended: { type: 'final', tags: 'shuttingDown' },
  },
  output: ({ context: { failure } }) => (failure === undefined ? {} : { failure }),
});
