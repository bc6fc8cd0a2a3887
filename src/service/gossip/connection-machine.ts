import type { PermissionViolationError, Status } from '@nats-io/transport-node';
import { assign, emit, enqueueActions, fromCallback, fromPromise, setup } from 'xstate';
import type { Log } from '../../node/api/log.ts';
import {
  explainSubscriptionLimit,
  MAX_MISSED_PINGS,
  RECONNECT_DELAY_MS,
} from '../../transport/nats/connect-to-nats.ts';
import type { NatsSession, SessionOptions } from '../../transport/nats/nats-session.ts';
import { getClaimSubject, NodeConflictError } from '../../transport/nats/node-lock.ts';
import { waitForServer } from '../../transport/nats/probe-subject.ts';
import type { LifecycleEvent } from '../lifecycle/lifecycle.ts';
import type { Member } from './gossip-node.ts';

/** With these options, the client never gives up on a connection. It leaves that to the service. */
export const SUPERVISED_CONNECTION: SessionOptions = {
  isSupervised: true,
  ignoreAuthErrorAbort: true,
  maxPingOut: Infinity,
};

/** How long the peers get to reconnect after an outage. They try at least twice per second. */
export const RECONNECT_WAIT_MS = 1500;

/** The highest limit for missed pings. In that time, a 1 MB message crosses a 0.3 Mbit/s link. */
const MAX_MISSED_PINGS_IF_SLOW = 16;

/** The number of prompt responses to pings after which a link no longer counts as slow. */
const PINGS_UNTIL_FAST = 30;

export interface ConnectedService extends Omit<Member, 'log'> {
  /** Whether the node has claimed its ID and subscribed. */
  hasClaimedId(): boolean;
  /** Whether NATS has accepted those subscriptions, and the service has started to accept requests. */
  hasStarted(): boolean;
  /** @throws NodeConflictError if another process runs with the node's ID. */
  claimId(signal: AbortSignal): Promise<void>;
  /** Called when a ping is late, and when the link no longer counts as slow. */
  setLinkSpeed(isFast: boolean): void;
}

interface ConnectionInput {
  session: NatsSession;
  /** Services enter and leave this set while the machine runs. */
  services: ReadonlySet<ConnectedService>;
  log: Log;
  /** Whether an attempt to connect has failed, or a connection was lost. */
  hadOutage: boolean;
}

interface ConnectionContext extends ConnectionInput {
  maxMissedPings: number;
  /** The number of consecutive pings that got a response before the next ping. */
  promptPings: number;
  /** The subjects of the subscriptions that NATS has denied since they were last repeated. */
  deniedSubjects: readonly string[];
  /** The kinds of errors that were logged since the last outage ended. */
  loggedErrors: readonly string[];
}

/** The status events of the client and of the node. */
type ConnectionEvent = Status | { type: 'node.subscribing' | 'handover.stalled' };

/** Returns the error of a denied operation. The client is loaded lazily, so its classes aren't available. */
const getDenial = (error: Error) =>
  error.name === 'PermissionViolationError' ? (error as PermissionViolationError) : undefined;

/** Returns the subject on which the node announces itself periodically. */
const getAnnouncementSubject = ({ id, wire, membership }: ConnectedService) =>
  membership?.subject ?? getClaimSubject(wire.getSubject(id));

/** Returns whether NATS has denied a subject without which the node is cut off. */
function isVitalDenial(service: ConnectedService, error: Error): boolean {
  const { id, wire, membership } = service;
  const denial = getDenial(error);
  if (denial?.operation !== 'subscription')
    return denial?.subject === getAnnouncementSubject(service);
  return denial.subject === wire.getSubject(id) || denial.subject === membership?.subject;
}

function describeOutage(session: NatsSession, event: ConnectionEvent): string {
  const denial = event.type === 'error' && getDenial(event.error);
  if (denial) return `no permission for ${denial.subject}`;
  const server = event.type === 'disconnect' ? event.server : session.connection.getServer();
  const isSilent = event.type === 'ping' || event.type === 'handover.stalled';
  return isSilent ? `${server} does not respond` : server;
}

const getSession = ({ context }: { context: ConnectionContext }) => context.session;
const getContext = ({ context }: { context: ConnectionContext }) => context;
const listClaimed = ({ services }: ConnectionContext) =>
  [...services].filter((service) => service.hasClaimedId());
const getError = ({ event }: { event: { error: unknown } }) => event.error as Error;
const getPendingPings = ({ event }: { event: { pendingPings: number } }) => event.pendingPings;
/** Names a guard or an action whose parameter is the event's error. */
const withError = <Type extends string>(type: Type) => ({ type, params: getError });
const [handleError, fail] = [withError('handleError'), withError('fail')];

/**
 * Keeps a group's gossip nodes connected to NATS, and emits the events for their lifecycles. Every failure
 * is an outage, and every outage ends, because a node can hold the only copy of its data. The session is
 * open only in `open`. With the tag `settled`, the peers have had the time to reconnect too.
 */
export const connectionMachine = setup({
  types: {
    context: {} as ConnectionContext,
    events: {} as ConnectionEvent,
    input: {} as ConnectionInput,
    tags: {} as 'settled',
    emitted: {} as LifecycleEvent,
  },
  actors: {
    forwardClientStatus: fromCallback<ConnectionEvent, NatsSession>(({ input, sendBack }) => {
      void (async () => {
        for await (const status of input.connection.status()) sendBack(status);
      })();
    }),
    /** Resolves after the server has had the chance to reject a vital subject or a subscription. */
    testPermissions: fromPromise<void, ConnectionContext>(async ({ input }) => {
      const { connection } = input.session;
      // Nodes ignore an empty message. A request also makes a new client subscribe to its replies.
      for (const service of input.services)
        connection.request(getAnnouncementSubject(service), '', { timeout: 1 }).catch(() => {});
      await waitForServer(connection);
    }),
    reclaimId: fromPromise<unknown, ConnectionContext>(({ input, signal }) =>
      Promise.all(listClaimed(input).map((service) => service.claimId(signal))),
    ),
    replaceClient: fromPromise<void, NatsSession>(({ input }) => input.replaceConnection()),
  },
  delays: { retry: 2 * RECONNECT_DELAY_MS, reconnectWait: RECONNECT_WAIT_MS },
  guards: {
    hadNoOutage: ({ context }) => !context.hadOutage,
    // A process that is still starting fails instead, because it has nothing to lose.
    isVitalSubjectDenied: ({ context }, error: Error) =>
      listClaimed(context).some((service) => isVitalDenial(service, error)),
    isSubscriptionLimit: (_, error: Error) => explainSubscriptionLimit(error) !== undefined,
    isSubscriptionLimitAtStart: ({ context }, error: Error) =>
      [...context.services].some((service) => !service.hasStarted()) &&
      explainSubscriptionLimit(error) !== undefined,
    isIdTaken: (_, error: Error) => error instanceof NodeConflictError,
    missedTooManyPings: ({ context }, pendingPings: number) =>
      pendingPings > context.maxMissedPings,
  },
  actions: {
    fail: emit((_, error: Error) => ({
      type: 'node.stopped' as const,
      failure: explainSubscriptionLimit(error) ?? error.message,
    })),
    beginOutage: enqueueActions(({ context: { session }, event, enqueue }) => {
      enqueue(() => session.suspend(describeOutage(session, event)));
      enqueue.emit({ type: 'connection.lost' });
    }),
    endOutage: enqueueActions(({ context: { session, services }, enqueue }) => {
      enqueue.assign({ hadOutage: true, loggedErrors: [] });
      enqueue(() => session.open());
      for (const { membership } of services) enqueue(() => membership?.rejoin());
      enqueue.emit({ type: 'connection.back' });
    }),
    handleError: enqueueActions(({ context, enqueue }, error: Error) => {
      const denial = getDenial(error);
      if (denial?.subject.startsWith('$JS.')) return; // `streamMachine` explains it.
      if (denial?.operation === 'subscription')
        enqueue.assign({ deniedSubjects: [...context.deniedSubjects, denial.subject] });
      // Each retry repeats an error, and a missing permission affects many subjects.
      const kind = denial?.operation ?? error.message;
      if (context.loggedErrors.includes(kind)) return;
      enqueue.assign({ loggedErrors: [...context.loggedErrors, kind] });
      enqueue(() => context.log(`NATS: ${error.message}`, 'warning'));
    }),
    resubscribe: enqueueActions(({ context, enqueue }) => {
      enqueue(() => context.session.resubscribe(context.deniedSubjects));
      enqueue.assign({ deniedSubjects: [] });
    }),
    countPing: enqueueActions(({ context, enqueue }, pendingPings: number) => {
      const promptPings = pendingPings === 1 ? context.promptPings + 1 : 0;
      const isFast = promptPings === PINGS_UNTIL_FAST;
      enqueue.assign({ promptPings, ...(isFast && { maxMissedPings: MAX_MISSED_PINGS }) });
      if (!isFast && promptPings > 0) return;
      for (const service of context.services) enqueue(() => service.setLinkSpeed(isFast));
    }),
    // A response can be queued behind a large message, which the next connection would get again.
    allowMoreMissedPings: assign(({ context }) => ({
      maxMissedPings: Math.min(2 * context.maxMissedPings, MAX_MISSED_PINGS_IF_SLOW),
    })),
    requestReconnect: ({ context }) => void context.session.connection.reconnect(),
  },
}).createMachine({
  id: 'connection',
  context: ({ input }) => ({
    ...input,
    maxMissedPings: MAX_MISSED_PINGS,
    promptPings: 0,
    deniedSubjects: [],
    loggedErrors: [],
  }),
  initial: 'usingClient',
  on: {
    'node.subscribing': { actions: 'resubscribe' },
    error: [
      { guard: withError('isSubscriptionLimitAtStart'), actions: fail },
      // The error names no subject, and only a new client repeats its own subscription.
      { guard: withError('isSubscriptionLimit'), target: '.misconfigured', actions: handleError },
      { actions: handleError },
    ],
  },
  states: {
    usingClient: {
      invoke: { src: 'forwardClientStatus', input: getSession },
      initial: 'connected',
      on: { disconnect: '.reconnecting', close: 'replacingClient' },
      states: {
        connected: {
          initial: 'open',
          on: {
            error: {
              guard: withError('isVitalSubjectDenied'),
              target: '.denied',
              actions: handleError,
            },
            'handover.stalled': 'forcingReconnect',
            ping: [
              {
                guard: { type: 'missedTooManyPings', params: getPendingPings },
                target: 'forcingReconnect',
                actions: 'allowMoreMissedPings',
              },
              { actions: [{ type: 'countPing', params: getPendingPings }, 'resubscribe'] },
            ],
          },
          states: {
            open: {
              initial: 'peersReconnecting',
              exit: 'beginOutage',
              states: {
                peersReconnecting: {
                  always: { guard: 'hadNoOutage', target: 'settled' },
                  after: { reconnectWait: 'settled' },
                },
                settled: { tags: 'settled' },
              },
            },
            denied: { after: { retry: 'testingPermissions' } },
            testingPermissions: {
              id: 'testingPermissions',
              entry: 'resubscribe',
              invoke: {
                src: 'testPermissions',
                input: getContext,
                onDone: 'reclaimingId',
                onError: 'denied',
              },
            },
            // Unlike the lifecycle's step, this claim is repeated after any failure but a conflict.
            reclaimingId: {
              invoke: {
                src: 'reclaimId',
                input: getContext,
                onDone: { target: 'open', actions: 'endOutage' },
                onError: [
                  { guard: withError('isIdTaken'), target: '#idTaken', actions: fail },
                  'denied',
                ],
              },
            },
          },
        },
        // The client's own reconnect comes first, because it knows how to verify advertised servers.
        // It waits for the socket's buffer to drain, which may never happen.
        forcingReconnect: { entry: 'requestReconnect', on: { ping: '#replacingClient' } },
        reconnecting: { on: { reconnect: '#testingPermissions' } },
      },
    },
    replacingClient: {
      id: 'replacingClient',
      invoke: {
        src: 'replaceClient',
        input: getSession,
        onDone: '#testingPermissions',
        onError: { target: 'misconfigured', actions: handleError },
      },
    },
    // A file of credentials can be missing while it is rotated.
    misconfigured: { after: { retry: 'replacingClient' } },
    idTaken: { id: 'idTaken' },
  },
});
