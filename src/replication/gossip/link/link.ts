import type { SendEvent } from 'maelstate';
import { assertEvent, assign, enqueueActions, sendParent, setup } from 'xstate';
import type { ReplicatedLog } from '../crdts/replicated-log.ts';
import type { GossipBody } from '../messages.ts';
import {
  createLinkState,
  getSendTime,
  hasUnsentEntries,
  receiveGossip,
  isPeerUnresponsive,
  hasUnacknowledgedEntries,
  type LinkInput,
  type LinkState,
  getSyncRetryDelayMs,
  composeGossip,
  type GossipContents,
} from './link-state.ts';

/** Events that a gossip node sends to one of its link actors. */
export type LinkEvent =
  /** The node's log has new entries. */
  | { type: 'news'; log: ReplicatedLog }
  /** A message arrived from the peer. */
  | { type: 'received'; body: GossipBody; log: ReplicatedLog }
  /** Another node reported that the peer may be unreachable. */
  | { type: 'suspect' };

/** An event that a link sends to its parent when the peer stops or resumes responding. */
export interface LinkReport {
  type: 'link.lost' | 'link.found';
  peer: string;
}

/** Creates an XState delay that expires at the time returned by `getDeadline`. */
const delayUntil = (getDeadline: (state: LinkState) => number) => {
  return ({ context }: { context: LinkState }) => Math.max(0, getDeadline(context) - context.now());
};

/** The subset of XState's `enqueue` that `send` uses. */
interface Enqueue {
  assign(change: () => LinkState): void;
  emit(event: SendEvent<GossipBody>): void;
}

function send(
  { context, enqueue }: { context: LinkState; enqueue: Enqueue },
  contents: GossipContents,
): void {
  const { state, body } = composeGossip(context, contents);
  // Use the function form, because XState would call function-valued properties such as `now`.
  enqueue.assign(() => state);
  enqueue.emit({ type: 'send', dest: state.peer, body });
}

/**
 * The actor that replicates the log to one peer. It sends new entries and acknowledges the peer's
 * messages. When a message may have been lost, it requests the peer's version vector and resends
 * the missing entries.
 *
 * - `asking`: The peer's version is unknown, and a sync request is outstanding.
 * - `lost`: The peer didn't respond to repeated sync requests. The link continues to retry.
 * - `synced`: The peer's version is known, so the link sends only new entries.
 */
export const link = setup({
  types: {
    context: {} as LinkState,
    events: {} as LinkEvent,
    input: {} as LinkInput,
    emitted: {} as SendEvent<GossipBody>,
  },
  delays: {
    untilDue: delayUntil(getSendTime),
    untilMissed: delayUntil(({ entriesSentAt, follows, timing }) => {
      return entriesSentAt + timing.ackGraceMs + (follows ? timing.hubAckMs : timing.followerAckMs);
    }),
    untilOwed: delayUntil(({ entriesReceivedAt, follows, timing }) => {
      return entriesReceivedAt + (follows ? timing.followerAckMs : timing.hubAckMs);
    }),
    silence: ({ context: { timing } }) => timing.maxSilenceMs,
    retry: ({ context }) => getSyncRetryDelayMs(context),
  },
  guards: {
    isPeerVersionUnknown: ({ context }) => context.isPeerVersionUnknown,
    isPeerVersionKnown: ({ context }) => !context.isPeerVersionUnknown,
    hasSyncRequest: ({ context }) => context.owesSyncResponse,
    hasUnsentEntries: ({ context }) => hasUnsentEntries(context),
    isBatchDue: ({ context }) => hasUnsentEntries(context) && getSendTime(context) <= context.now(),
    isAwaitingAck: ({ context }) => hasUnacknowledgedEntries(context),
    owesAck: ({ context }) => context.owesAck,
    peerIsHub: ({ context }) => context.follows,
    isPeerUnresponsive: ({ context }) => isPeerUnresponsive(context),
  },
  actions: {
    updateLog: assign(({ context, event }) => {
      assertEvent(event, 'news');
      return {
        log: event.log,
        ...(!hasUnsentEntries(context) && { oldestUnsentAt: context.now() }),
      };
    }),
    receiveMessage: assign(({ context, event }) => {
      assertEvent(event, 'received');
      return receiveGossip(context, event.body, event.log);
    }),
    sendEntries: enqueueActions((args) => send(args, { news: true })),
    acknowledge: enqueueActions((args) => send(args, {})),
    sendSyncResponse: enqueueActions((args) => send(args, { news: true, has: true })),
    sendSyncRequest: enqueueActions((args) => send(args, { has: true, ask: true })),
    reportLost: sendParent(({ context: { peer } }): LinkReport => ({ type: 'link.lost', peer })),
    reportFound: sendParent(({ context: { peer } }): LinkReport => ({ type: 'link.found', peer })),
  },
}).createMachine({
  id: 'link',
  context: ({ input }) => createLinkState(input),
  initial: 'asking',
  on: {
    news: { actions: 'updateLog' },
    received: { actions: 'receiveMessage' },
  },
  states: {
    asking: {
      entry: 'sendSyncRequest',
      always: [
        { guard: 'isPeerVersionKnown', target: 'synced' },
        { guard: 'hasSyncRequest', target: 'asking', reenter: true },
      ],
      after: {
        retry: [
          { guard: 'isPeerUnresponsive', target: 'lost' },
          { target: 'asking', reenter: true },
        ],
      },
    },
    lost: {
      entry: 'reportLost',
      exit: 'reportFound',
      initial: 'waiting',
      always: [
        { guard: 'isPeerVersionKnown', target: 'synced' },
        { guard: 'hasSyncRequest', target: 'asking' },
      ],
      states: {
        waiting: {
          after: { retry: { target: 'waiting', reenter: true, actions: 'sendSyncRequest' } },
        },
      },
    },
    synced: {
      initial: 'deciding',
      on: {
        news: { target: '.deciding', actions: 'updateLog' },
        received: { target: '.deciding', actions: 'receiveMessage' },
        suspect: 'asking',
      },
      states: {
        deciding: {
          always: [
            { guard: 'isPeerVersionUnknown', target: '#link.asking' },
            { guard: 'hasSyncRequest', actions: 'sendSyncResponse' },
            { guard: 'isBatchDue', actions: 'sendEntries' },
            { guard: 'hasUnsentEntries', target: 'batching' },
            { guard: 'isAwaitingAck', target: 'awaitingAck' },
            { guard: 'owesAck', target: 'owingAck' },
            { target: 'quiet' },
          ],
        },
        batching: {
          on: { news: { actions: 'updateLog' } },
          after: { untilDue: { target: 'deciding', actions: 'sendEntries' } },
        },
        awaitingAck: { after: { untilMissed: '#link.asking' } },
        owingAck: {
          after: {
            untilOwed: [
              { guard: 'peerIsHub', target: '#link.asking' },
              { target: 'deciding', actions: 'acknowledge' },
            ],
          },
        },
        quiet: { after: { silence: { guard: 'peerIsHub', target: '#link.asking' } } },
      },
    },
  },
});
