import { and, assign, fromCallback, fromPromise, not, or, setup, stateIn } from 'xstate';

/** Events that drive the lifecycle of a service node. */
export type LifecycleEvent =
  /** The node has loaded its data from disk. */
  | { type: 'node.started' }
  /** The tag `ready` is about to be read. `isHealthy` can change with the time alone. */
  | { type: 'node.checked' }
  /** The node must stop now, or it or its connection has stopped permanently. `failure` is the error message, if any. */
  | { type: 'node.stopped'; failure?: string }
  | { type: 'connection.lost' }
  | { type: 'connection.back' }
  /** A graceful shutdown begins. See `shutDown`. */
  | { type: 'stop' }
  /** The shutdown has reached its last step. */
  | { type: 'requests.finished' };

/** A step's signal aborts if the lifecycle leaves its state first. If it throws, the node fails. */
type Step = (signal: AbortSignal) => Promise<void>;

/** The steps that depend on where a service is stored, in order. A missing step has nothing to do. */
export interface LifecycleSteps {
  /** Whether the node stays ready during an outage. */
  readonly servesWhileCutOff?: boolean;
  /** Connects to NATS or PostgreSQL, retrying until the server is reachable. */
  connect: Step;
  /** Reports outages and permanent failures, until the returned function is called. */
  watchConnection?(send: (event: LifecycleEvent) => void): (() => void) | void;
  /** Unless its disk shows that the node is a member, looks for its peers, and checks that it can join them. */
  findPeers?: Step;
  /** Makes sure that no other process runs with the same node ID. */
  claimId?: Step;
  /** Starts the node, which then sends `node.started`. */
  start(): void;
  /** Resolves when the node has its cluster's data, from its disk, a peer, or JetStream. */
  catchUp?: Step;
  /** Runs after an outage, in which another process may have claimed the node's ID. */
  reclaimId?: Step;
  /** Waits until the writes that only this node has are safe elsewhere, and throws if they aren't. */
  handOverLog?: Step;
}

interface LifecycleContext {
  steps: LifecycleSteps;
  hasStarted: boolean;
  /** It stays set if the node stops before it has its data, so that no peer catches up with it. */
  isBehind: boolean;
  failure?: string;
}

/** The tags that `GET /status` shows as the state. The first active one applies. */
export const STATE_NAMES = [
  'ended',
  'ending',
  'leaving',
  'connecting',
  'cutOff',
  'claiming',
  'readingDisk',
  'serving',
] as const;

const step = (run: (steps: LifecycleSteps, signal: AbortSignal) => Promise<void> | void) =>
  fromPromise<void, LifecycleSteps>(async ({ input, signal }) => run(input, signal));
const input = ({ context }: { context: LifecycleContext }) => context.steps;

const recordFailure = {
  type: 'recordFailure',
  params: ({ event }: { event: { failure?: string } }) => event.failure,
} as const;

const describeError = ({ event }: { event: { error: unknown } }) =>
  (event.error as Error).message || (event.error as Error).name;
const onError = {
  target: '#ending',
  actions: { ...recordFailure, params: describeError },
} as const;

/**
 * The lifecycle of a service node with any back end, from process start to shutdown. `GET /ready`
 * succeeds exactly while the tag `ready` is active.
 */
export const lifecycleMachine = setup({
  types: {
    context: {} as LifecycleContext,
    events: {} as LifecycleEvent,
    input: {} as LifecycleSteps,
    tags: {} as (typeof STATE_NAMES)[number] | 'behind' | 'ready' | 'shuttingDown',
    output: {} as { failure?: string },
  },
  actors: {
    connect: step((steps, signal) => steps.connect(signal)),
    watchConnection: fromCallback<LifecycleEvent, LifecycleSteps>(({ input: steps, sendBack }) =>
      steps.watchConnection?.(sendBack),
    ),
    findPeers: step((steps, signal) => steps.findPeers?.(signal)),
    claimId: step((steps, signal) => steps.claimId?.(signal)),
    // XState warns if an action creates another machine.
    startNode: fromCallback<LifecycleEvent, LifecycleSteps>(({ input: steps }) => steps.start()),
    catchUp: step((steps, signal) => steps.catchUp?.(signal)),
    reclaimId: step((steps, signal) => steps.reclaimId?.(signal)),
    handOverLog: step((steps, signal) => steps.handOverLog?.(signal)),
    /**
     * Stops the node and closes its connections, after responding to requests that are waiting for
     * a disk write.
     */
    release: fromPromise(async () => {}),
  },
  actions: {
    announce: () => {},
    markStarted: assign({ hasStarted: true }),
    markUpToDate: assign({ isBehind: false }),
    recordFailure: assign((_, failure: string | undefined) => (failure ? { failure } : {})),
  },
  guards: {
    isConnected: stateIn('#connected'),
    isHealthy: () => true,
    servesWhileCutOff: ({ context }) => context.steps.servesWhileCutOff === true,
    canServe: and(['isHealthy', or(['isConnected', 'servesWhileCutOff'])]),
  },
  delays: { endingMs: 900 },
}).createMachine({
  id: 'lifecycle',
  context: (args) => ({ steps: args.input, hasStarted: false, isBehind: true }),
  initial: 'running',
  states: {
    running: {
      type: 'parallel',
      on: { 'node.stopped': { target: 'ending', actions: recordFailure } },
      states: {
        node: {
          initial: 'claiming',
          on: { stop: '.leaving' },
          states: {
            claiming: {
              tags: 'claiming',
              initial: 'waitingForConnection',
              on: { 'connection.lost': '.waitingForConnection' },
              states: {
                waitingForConnection: { always: { guard: 'isConnected', target: 'findingPeers' } },
                findingPeers: {
                  invoke: { src: 'findPeers', input, onDone: 'claimingId', onError },
                },
                claimingId: { invoke: { src: 'claimId', input, onDone: '#readingDisk', onError } },
              },
            },
            readingDisk: {
              id: 'readingDisk',
              tags: 'readingDisk',
              invoke: { src: 'startNode', input, onError },
              on: { 'node.started': { target: 'serving', actions: ['markStarted', 'announce'] } },
            },
            serving: {
              tags: 'serving',
              initial: 'catchingUp',
              states: {
                catchingUp: {
                  tags: 'behind',
                  invoke: { src: 'catchUp', input, onDone: 'upToDate', onError },
                },
                upToDate: {
                  entry: 'markUpToDate',
                  initial: 'unavailable',
                  states: {
                    unavailable: { on: { 'node.checked': { guard: 'canServe', target: 'ready' } } },
                    ready: {
                      tags: 'ready',
                      on: { 'node.checked': { guard: not('canServe'), target: 'unavailable' } },
                    },
                  },
                },
              },
            },
            leaving: {
              tags: ['leaving', 'shuttingDown'],
              initial: 'finishingRequests',
              on: { stop: {} },
              states: {
                // An earlier handover would miss writes, and delay the other services of the process.
                finishingRequests: { on: { 'requests.finished': 'handingOver' } },
                handingOver: { invoke: { src: 'handOverLog', input, onDone: '#ending', onError } },
              },
            },
          },
        },
        connection: {
          initial: 'connecting',
          states: {
            connecting: {
              tags: 'connecting',
              invoke: { src: 'connect', input, onDone: 'watching', onError },
              on: { stop: 'canceled' },
            },
            canceled: {},
            watching: {
              invoke: { src: 'watchConnection', input },
              initial: 'connected',
              on: { 'connection.lost': '.cutOff' },
              states: {
                connected: { id: 'connected' },
                cutOff: { tags: 'cutOff', on: { 'connection.back': 'reclaimingId' } },
                reclaimingId: {
                  tags: 'claiming',
                  invoke: { src: 'reclaimId', input, onDone: 'connected', onError },
                },
              },
            },
          },
        },
      },
    },
    ending: {
      id: 'ending',
      tags: ['ending', 'shuttingDown'],
      invoke: { src: 'release', onDone: 'ended', onError: 'ended' },
      on: { 'node.stopped': { actions: recordFailure } },
      after: { endingMs: 'ended' },
    },
    ended: { type: 'final', tags: ['ended', 'shuttingDown'] },
  },
  output: ({ context: { failure } }) => (failure === undefined ? {} : { failure }),
});
