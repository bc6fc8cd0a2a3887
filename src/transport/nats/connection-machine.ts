import type { PermissionViolationError, Status } from '@nats-io/transport-node';
import {
  assertEvent,
  assign,
  enqueueActions,
  fromCallback,
  fromPromise,
  raise,
  setup,
} from 'xstate';
import type { Log } from '../../node/api/log.ts';
import { MAX_MISSED_PINGS, RECONNECT_DELAY_MS } from './connect-to-nats.ts';
import type { NatsTransport, TransportOptions } from './nats-transport.ts';
import { NodeConflictError } from './node-lock.ts';
import { waitForServer } from './probe-subject.ts';

/** With these options, the client never gives up on a connection. It leaves that to this machine. */
export const SUPERVISED_CONNECTION: TransportOptions = {
  isSupervised: true,
  ignoreAuthErrorAbort: true,
  maxPingOut: Infinity,
  reconnectJitterTLS: RECONNECT_DELAY_MS,
};

/** The highest limit for missed pings. In that time, a 1 MB message crosses a 0.3 Mbit/s link. */
const MAX_MISSED_PINGS_IF_SLOW = 16;

/** The number of prompt responses to pings after which a link no longer counts as slow. */
const PINGS_UNTIL_FAST = 30;

/** How long the peers get to reconnect after an outage. They try at least twice per second. */
const RECONNECT_WAIT_MS = 1500;

export interface ConnectionInput {
  /** A transport that was connected with `SUPERVISED_CONNECTION`. */
  wire: NatsTransport;
  /** The subscriptions without which the node is cut off. */
  vitalSubscriptions: readonly string[];
  /** The subject on which the node announces itself periodically. It is vital too. */
  announcementSubject: string;
  /** Whether an earlier attempt to connect has failed. */
  hadOutage: boolean;
  /**
   * Makes sure that no other process has taken the node's ID during an outage.
   *
   * @throws NodeConflictError if one has.
   */
  reclaimId(signal: AbortSignal): Promise<void>;
  onLost(): void;
  onBack(): void;
  onConflict(message: string): void;
  log: Log;
}

/** The client's status events, and the start of the node. */
type ConnectionEvent = Status | { type: 'node.starting' };

interface ConnectionContext extends ConnectionInput {
  /** Until the node has started, a denial fails the start instead of being an outage. */
  hasStarted: boolean;
  maxMissedPings: number;
  /** The number of consecutive pings that got a response before the next ping. */
  promptPings: number;
  /** The subjects of the subscriptions that NATS has denied since they were last repeated. */
  deniedSubjects: readonly string[];
  /** The kinds of errors that were logged since the last outage ended. */
  loggedErrors: readonly string[];
}

/** Returns the error of a denied operation. The client is loaded lazily, so its classes aren't available. */
function getDenial(event: ConnectionEvent): PermissionViolationError | undefined {
  const isDenial = event.type === 'error' && event.error.name === 'PermissionViolationError';
  return isDenial ? (event.error as PermissionViolationError) : undefined;
}

function isVitalDenial(context: ConnectionContext, event: ConnectionEvent): boolean {
  const denial = getDenial(event);
  if (!denial || !context.hasStarted) return false;
  return denial.operation === 'subscription'
    ? context.vitalSubscriptions.includes(denial.subject)
    : context.announcementSubject === denial.subject;
}

function describeOutage({ wire }: ConnectionContext, event: ConnectionEvent): string {
  const denial = getDenial(event);
  if (denial) return `no permission for ${denial.subject}`;
  const server = event.type === 'disconnect' ? event.server : wire.connection.getServer();
  return event.type === 'ping' ? `${server} does not respond` : server;
}

/** Resolves if the server allows the vital subjects, and the node still has its ID. */
async function verify(context: ConnectionContext, signal: AbortSignal): Promise<void> {
  const { connection } = context.wire;
  connection.publish(context.announcementSubject); // Nodes ignore an empty message.
  await waitForServer(connection);
  signal.throwIfAborted(); // A denial has ended this attempt.
  await context.reclaimId(signal);
}

/**
 * Turns every failure of a gossip node's connection into an outage, and ends that outage when NATS
 * works again. It never gives up, because the node can hold the only copy of its data.
 *
 * The transport is open only in the state `open`.
 */
export const connectionMachine = setup({
  types: {
    context: {} as ConnectionContext,
    events: {} as ConnectionEvent,
    input: {} as ConnectionInput,
    tags: {} as 'settled',
  },
  actors: {
    forwardStatus: fromCallback<Status, NatsTransport>(({ input: wire, sendBack }) => {
      void (async () => {
        for await (const status of wire.connection.status()) sendBack(status);
      })();
    }),
    verify: fromPromise<void, ConnectionContext>(({ input, signal }) => verify(input, signal)),
    replace: fromPromise<void, NatsTransport>(({ input: wire }) => wire.replaceConnection()),
  },
  delays: { retry: 2 * RECONNECT_DELAY_MS, reconnectWait: RECONNECT_WAIT_MS },
  guards: {
    hadNoOutage: ({ context }) => !context.hadOutage,
    isVitalDenial: ({ context, event }) => isVitalDenial(context, event),
    isConflict: ({ event }) => 'error' in event && event.error instanceof NodeConflictError,
    missedTooManyPings: ({ context, event }) =>
      event.type === 'ping' && event.pendingPings > context.maxMissedPings,
  },
  actions: {
    suspend: ({ context, event }) => {
      context.wire.suspend(describeOutage(context, event));
      context.onLost();
    },
    resume: ({ context }) => {
      context.wire.open();
      context.onBack();
    },
    reportConflict: ({ context, event }) =>
      'error' in event && context.onConflict(event.error.message),
    markStarted: assign({ hasStarted: true }),
    endOutage: assign({ hadOutage: true, loggedErrors: [] }),
    handleError: enqueueActions(({ context, event, enqueue }) => {
      assertEvent(event, 'error');
      const denial = getDenial(event);
      if (denial?.operation === 'subscription')
        enqueue.assign({ deniedSubjects: [...context.deniedSubjects, denial.subject] });
      // Each retry repeats an error, and a missing permission affects many subjects.
      const kind = denial?.operation ?? event.error.message;
      if (context.loggedErrors.includes(kind)) return;
      enqueue.assign({ loggedErrors: [...context.loggedErrors, kind] });
      enqueue(() => context.log(`NATS: ${event.error.message}`, 'warning'));
    }),
    resubscribe: enqueueActions(({ context, enqueue }) => {
      enqueue(() => context.wire.resubscribe(context.deniedSubjects));
      enqueue.assign({ deniedSubjects: [] });
    }),
    countPing: assign(({ context, event }) => {
      assertEvent(event, 'ping');
      const promptPings = event.pendingPings === 1 ? context.promptPings + 1 : 0;
      const isFast = promptPings === PINGS_UNTIL_FAST;
      return { promptPings, ...(isFast && { maxMissedPings: MAX_MISSED_PINGS }) };
    }),
    // A response can be queued behind a large message, which the next connection would get again.
    allowMoreMissedPings: assign(({ context }) => ({
      maxMissedPings: Math.min(2 * context.maxMissedPings, MAX_MISSED_PINGS_IF_SLOW),
    })),
    requestReconnect: ({ context }) => void context.wire.connection.reconnect(),
  },
}).createMachine({
  id: 'connection',
  context: ({ input }) => ({
    ...input,
    hasStarted: false,
    maxMissedPings: MAX_MISSED_PINGS,
    promptPings: 0,
    deniedSubjects: [],
    loggedErrors: [],
  }),
  initial: 'usingClient',
  on: { error: { actions: 'handleError' } },
  states: {
    usingClient: {
      invoke: { src: 'forwardStatus', input: ({ context }) => context.wire },
      initial: 'connected',
      on: { disconnect: '.reconnecting', close: 'replacingClient' },
      states: {
        connected: {
          initial: 'open',
          on: {
            error: { guard: 'isVitalDenial', target: '.denied', actions: 'handleError' },
            'node.starting': { actions: ['markStarted', 'resubscribe'] },
            ping: [
              { guard: 'missedTooManyPings', target: 'draining', actions: 'allowMoreMissedPings' },
              { actions: ['countPing', 'resubscribe'] },
            ],
          },
          states: {
            open: {
              initial: 'peersReconnecting',
              exit: 'suspend',
              states: {
                peersReconnecting: {
                  always: { guard: 'hadNoOutage', target: 'settled' },
                  after: { reconnectWait: 'settled' },
                },
                settled: { tags: 'settled' },
              },
            },
            denied: { after: { retry: 'verifying' } },
            verifying: {
              id: 'verifying',
              entry: 'resubscribe',
              invoke: {
                src: 'verify',
                input: ({ context }) => context,
                onDone: { target: 'open', actions: ['endOutage', 'resume'] },
                onError: [
                  {
                    guard: 'isConflict',
                    target: '#connection.displaced',
                    actions: 'reportConflict',
                  },
                  { target: 'denied' },
                ],
              },
            },
          },
        },
        // The client's own reconnect comes first, because it knows how to verify advertised servers.
        // It waits for the socket's buffer to drain, which may never happen.
        draining: { entry: 'requestReconnect', on: { ping: '#connection.replacingClient' } },
        reconnecting: { on: { reconnect: '#verifying' } },
      },
    },
    replacingClient: {
      invoke: {
        src: 'replace',
        input: ({ context }) => context.wire,
        onDone: '#verifying',
        onError: {
          target: 'misconfigured',
          actions: raise(({ event }) => ({ type: 'error', error: event.error as Error })),
        },
      },
    },
    // A file of credentials can be missing while it is rotated.
    misconfigured: { after: { retry: 'replacingClient' } },
    displaced: { type: 'final' },
  },
});
