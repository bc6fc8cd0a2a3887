import type { EndpointId, Json } from 'maelstate';
import { advanceVersion, type ReplicatedLog, type VersionVector } from '../crdts/replicated-log.ts';
import type { GossipBody } from '../messages.ts';
import { computeGossipTiming } from '../timing.ts';

/** Approximate maximum number of entries per message. The rest are sent after the peer responds. */
const MAX_ENTRIES_PER_MESSAGE = 10_000;
/**
 * Maximum size of a message's entries, unless it has only one. A peer discards a line above 25 MB.
 * A lower limit wastes bandwidth, because a full batch can be sent twice.
 */
const MAX_BYTES_PER_MESSAGE = 20_000_000;

/** The input of a `link` actor. */
export interface LinkInput {
  peer: EndpointId;
  /** Whether the peer is this node's primary or fallback hub. */
  follows: boolean;
  /** End of the startup grace period, during which a silent peer isn't reported as unreachable. */
  graceEndsAt?: number;
  /** The staleness budget, from which all timeouts are derived. */
  budgetMs: number;
  now: () => number;
  /** The local node's log. */
  log: ReplicatedLog;
  /** The peer's first message, if the peer initiated the link. */
  firstMessage?: GossipBody;
}

/**
 * The context of a `link` actor. Each side of a link numbers its messages consecutively. A gap in
 * the numbers, or a missing acknowledgment, triggers an exchange of version vectors.
 *
 * - `sent` only grows. `entriesSeq`, `versionSeq`, and `acknowledged` never exceed it.
 * - Entries await an acknowledgment exactly while `entriesSeq > acknowledged`.
 * - An `ack` counts only if it is between `minValidAck` and `sent`.
 * - `assumedVersion` is optimistic, because it advances when entries are sent. Only the peer's own
 *   version vector moves it back, which makes the link send the lost entries again.
 * - While the peer's version is known, `received` skips a number only for a version vector.
 */
export interface LinkState extends Required<Omit<LinkInput, 'firstMessage'>> {
  timing: ReturnType<typeof computeGossipTiming>;
  /** The version vector that the peer will have once all in-flight messages arrive. */
  assumedVersion: VersionVector;
  /** Sequence number of the last message sent. */
  sent: number;
  /** Sequence number of the last message sent that contained entries. */
  entriesSeq: number;
  /** Sequence number of the last message sent that contained this node's version vector. */
  versionSeq: number;
  /** The highest sequence number that the peer has acknowledged. */
  acknowledged: number;
  /** Sequence number of the last message accepted from the peer. It is sent back as `ack`. */
  received: number;
  /** The lowest valid `ack`. Messages with a lower one predate a restart of either node. */
  minValidAck: number;
  /** Whether the peer's version is unknown. If so, the link requests it and sends no entries. */
  isPeerVersionUnknown: boolean;
  /** The number of sync requests sent since the peer's last message. */
  tries: number;
  /** When the last sync request was sent. */
  syncRequestedAt: number;
  /**
   * Whether the last batch hit the size limit. The remaining entries wait for the peer's response.
   */
  hasMore: boolean;
  /** Whether the peer is waiting for a response to a sync request. */
  owesSyncResponse: boolean;
  /** Whether this node has received entries that it hasn't acknowledged. */
  owesAck: boolean;
  /** When entries last arrived from the peer. */
  entriesReceivedAt: number;
  /** When the acknowledgment timeout for sent entries started. */
  entriesSentAt: number;
  /** When the oldest unsent entry was added. */
  oldestUnsentAt: number;
  /** When the peer's last regular broadcast arrived. Responses to a version vector don't count. */
  broadcastReceivedAt: number;
}

/** Creates the initial state of a link and processes the peer's first message, if there is one. */
export function createLinkState({ firstMessage, ...input }: LinkInput): LinkState {
  // Start numbering at the current time, to avoid reusing numbers from an earlier process or link.
  const now = input.now();
  const sent = Math.floor(now);
  const state: LinkState = {
    graceEndsAt: 0,
    ...input,
    timing: computeGossipTiming(input.budgetMs),
    assumedVersion: {},
    sent,
    entriesSeq: 0,
    versionSeq: 0,
    acknowledged: 0,
    received: 0,
    minValidAck: sent + 1,
    isPeerVersionUnknown: true,
    tries: 0,
    syncRequestedAt: -Infinity,
    hasMore: false,
    owesSyncResponse: false,
    owesAck: false,
    entriesReceivedAt: -Infinity,
    broadcastReceivedAt: -Infinity,
    entriesSentAt: now,
    oldestUnsentAt: now,
  };
  return firstMessage ? receiveGossip(state, firstMessage, input.log) : state;
}

/**
 * Returns the link state after a message from the peer.
 *
 * @param log The local node's log.
 */
export function receiveGossip(state: LinkState, body: GossipBody, log: ReplicatedLog): LinkState {
  const { seq, ack, has, news, ask = false } = body;
  if (ack === 0) return handleNewSession(state, body);
  // The message predates a restart of either node. Ignore it unless it is a sync request, in which
  // case both sides exchange versions again.
  if (ack < state.minValidAck || ack > state.sent) {
    return ask
      ? { ...state, received: seq, isPeerVersionUnknown: true, owesSyncResponse: true }
      : state;
  }
  const next = {
    ...state,
    acknowledged: Math.max(state.acknowledged, ack),
    tries: 0,
    // Progress restarts the acknowledgment timeout for the messages that are still in flight.
    ...(ack > state.acknowledged && { entriesSentAt: state.now() }),
    ...(news && {
      assumedVersion: advanceVersion(state.assumedVersion, news),
      owesAck: true,
      entriesReceivedAt: state.now(),
      // A response to this node's version vector is off schedule, so it doesn't count as a
      // broadcast.
      ...(state.acknowledged >= state.versionSeq && { broadcastReceivedAt: state.now() }),
    }),
  };
  if (seq <= state.received && !state.isPeerVersionUnknown) return next;
  // The peer's version vector identifies every missing entry, so earlier losses no longer matter.
  if (has) {
    const synced = {
      received: seq,
      assumedVersion: has,
      entriesSeq: 0,
      isPeerVersionUnknown: false,
      hasMore: false,
    };
    return { ...next, ...synced, log, owesSyncResponse: ask };
  }
  return seq === state.received + 1
    ? { ...next, received: seq }
    : { ...next, isPeerVersionUnknown: true };
}

/** Handles a message from a peer that restarted or hasn't received anything from this node yet. */
function handleNewSession(state: LinkState, { seq }: GossipBody): LinkState {
  // Several sync requests may have queued up while this node was starting. Respond only once.
  const isRepeated = state.received > 0 && seq === state.received + 1;
  const hasRecentReply = state.now() - state.syncRequestedAt < state.timing.retryMs / 2;
  if (isRepeated && hasRecentReply && state.isPeerVersionUnknown)
    return { ...state, received: seq };
  const minValidAck = state.sent + 1;
  return {
    ...state,
    received: seq,
    minValidAck,
    isPeerVersionUnknown: true,
    owesSyncResponse: true,
    tries: 0,
  };
}

/**
 * Selects what a message includes: entries (`news`), the version vector (`has`), or a sync request
 * (`ask`).
 */
export interface GossipContents {
  news?: boolean;
  has?: boolean;
  ask?: boolean;
}

/** Returns the entries for the next message to a peer at `version`. */
function selectBatch(log: ReplicatedLog, version: VersionVector) {
  const ranges = log.since(version, MAX_ENTRIES_PER_MESSAGE);
  let count = 0;
  let bytes = 0;
  for (const { values } of ranges) {
    for (const value of values) {
      bytes += countBytes(value);
      if (bytes > MAX_BYTES_PER_MESSAGE && count > 0) return log.since(version, count);
      count++;
    }
  }
  return ranges;
}

/** Returns the size of an entry as UTF-8 JSON, or 0 for a number, as numbers can't fill a message. */
function countBytes(entry: Json): number {
  if (typeof entry === 'number') return 0;
  const text = JSON.stringify(entry) ?? '';
  return /\P{ASCII}/u.test(text) ? new TextEncoder().encode(text).length : text.length;
}

/** Returns the next message for the peer and the link state after sending it. */
export function composeGossip(
  state: LinkState,
  contents: GossipContents,
): { state: LinkState; body: GossipBody } {
  const { log, follows, received, now } = state;
  const seq = state.sent + 1;
  const news = contents.news ? selectBatch(log, state.assumedVersion) : [];
  const assumedVersion = advanceVersion(state.assumedVersion, news);
  const hasMore = news.length > 0 && log.since(assumedVersion, 1).length > 0;
  const ask = contents.ask || hasMore;
  // A hub acknowledges with every broadcast, so don't restart the timeout while one is pending.
  const entriesSentAt = follows && hasUnacknowledgedEntries(state) ? state.entriesSentAt : now();
  return {
    state: {
      ...state,
      ...(news.length > 0 && { assumedVersion, hasMore, entriesSeq: seq, entriesSentAt }),
      ...((ask || contents.has) && { versionSeq: seq }),
      ...(contents.ask && {
        isPeerVersionUnknown: true,
        tries: state.tries + 1,
        syncRequestedAt: now(),
      }),
      sent: seq,
      owesSyncResponse: false,
      owesAck: false,
    },
    body: {
      type: 'gossip',
      seq,
      ack: received,
      ...(news.length > 0 && { news }),
      ...((ask || contents.has) && { has: log.version() }),
      ...(ask && { ask }),
      follows,
    },
  };
}

/**
 * Returns whether entries are ready to send. The rest of a full batch waits for the peer's
 * response.
 */
export function hasUnsentEntries({ log, assumedVersion, hasMore }: LinkState): boolean {
  return !hasMore && log.since(assumedVersion, 1).length > 0;
}

/** Returns whether the peer has yet to acknowledge entries that were sent to it. */
export function hasUnacknowledgedEntries({ entriesSeq, acknowledged }: LinkState): boolean {
  return entriesSeq > acknowledged;
}

/**
 * Returns the time at which to send new entries. Entries for a follower are due immediately.
 * Entries for a hub are batched for `batchMs`, and until `holdMs` after the hub's last
 * broadcast.
 */
export function getSendTime({
  follows,
  broadcastReceivedAt,
  oldestUnsentAt,
  timing,
}: LinkState): number {
  return follows
    ? Math.max(oldestUnsentAt + timing.batchMs, broadcastReceivedAt + timing.holdMs)
    : oldestUnsentAt;
}

/** Returns whether the peer may still be starting, and therefore slow to respond. */
const isInStartupGrace = ({ graceEndsAt, now }: LinkState) => now() < graceEndsAt;

/**
 * Returns the delay before a sync request is retried. The delay is constant for a hub after the
 * startup grace period, and backs off exponentially otherwise.
 */
export function getSyncRetryDelayMs(state: LinkState): number {
  const { follows, timing, tries } = state;
  if (follows && !isInStartupGrace(state)) return timing.retryMs;
  return Math.min(timing.maxRetryMs, timing.retryMs * 2 ** (tries - 1));
}

/** Returns whether the peer has missed at least two sync requests and the grace period is over. */
export function isPeerUnresponsive(state: LinkState): boolean {
  return state.tries >= 2 && !isInStartupGrace(state);
}
