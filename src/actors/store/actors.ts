import { defineService, type Moment, request, RpcError, Type, VersionedMap } from 'maelstate/raft';
import { type Charts, getUsedVersions, registerChartVersion } from './charts.ts';
import {
  type Arrival,
  type DeliveriesState,
  type Delivery,
  noDeliveries,
  type OutboxUpdate,
  recordArrival,
  addToOutbox,
  applyOutboxUpdates,
} from './deliveries.ts';
import { applyErasure, type Erasure, noErasure, scheduleErasure } from './erasure.ts';
import { isDiffApplicable, TextChanges, applyTextDiff } from './apply-text-diff.ts';
import {
  encodeAppliedDigest,
  getKeyActorId,
  isGeneratedKey,
  type KeyDigest,
  KEYS_PER_GENERATION,
  type KeysState,
} from './idempotency-keys.ts';
import { SINCE_VERSION } from './store-versions.ts';

const noKeys = VersionedMap.of<string, KeyDigest>();

/** A write to one actor: its new state, or its deletion if `actor` is absent. */
const Change = Type.Object({
  id: Type.String(),
  /** The actor record written by the owner. */
  actor: Type.Optional(Type.Object({})),
  /** Since version 4: a diff that replaces `actor.text`. */
  text: Type.Optional(TextChanges),
  /** The idempotency key of the request that has caused the write. */
  key: Type.Optional(Type.String()),
  /** A digest of that request. */
  asked: Type.Optional(Type.String()),
  /** Since version 6: see `IdempotencyRecord`. */
  isRetry: Type.Optional(Type.Boolean()),
  /**
   * Since version 4: events to add to the outbox, and the incoming delivery that caused the write.
   */
  sent: Type.Optional(Type.Array(Type.Unsafe<Delivery>(Type.Object({})))),
  arrival: Type.Optional(Type.Unsafe<Arrival>(Type.Object({}))),
});
type Change = Type.Static<typeof Change>;

/**
 * The actor store: a replicated service that persists the actors of any machine. The node that sent
 * the latest `claim` is the owner. Each claim increments the fencing token, and writes (`keep`)
 * with an older token are rejected.
 */
export default defineService({
  name: 'actors',
  description: 'Stores the actors of an XState machine.',
  version: 7,
  requests: {
    /** Makes a node the owner, and returns its fencing token. */
    claim: request({ node: Type.String() }, { token: Type.Integer() }),
    /** Commits a batch of the owner's writes atomically. */
    keep: request({
      token: Type.Integer(),
      changes: Type.Array(Change),
      /** Idempotency records of events that no transition handled. */
      untaken: Type.Optional(Type.Array(Type.Object({ key: Type.String(), asked: Type.String() }))),
      /**
       * Since version 4: incoming deliveries that changed no actor, and outbox entries to remove or
       * replace.
       */
      arrivals: Type.Optional(Type.Array(Type.Unsafe<Arrival>(Type.Object({})))),
      settled: Type.Optional(Type.Array(Type.Unsafe<OutboxUpdate>(Type.Object({})))),
      /** Since version 6: how long the keys that callers chose must last. Without it, none expires. */
      keyRetentionMs: Type.Optional(Type.Number()),
      /** Changes no state, so a node that ignores it can apply the command. Nodes read it from the log. */
      gracefulExits: Type.Optional(Type.Array(Type.String())),
    }),
    /** Registers the machine version that runs the actors from now on. See `ChartVersion`. */
    run: request({
      token: Type.Integer(),
      chart: Type.String(),
      renamed: Type.String(),
      past: Type.Optional(Type.String()),
    }),
    /**
     * Erases deleted actors from all disks immediately, instead of at the next scheduled erasure.
     */
    forget: request(),
    /** Returns the whole state to the node itself, by a linearizable read. */
    look: request({}, { state: Type.Unsafe<object>(Type.Object({})) }),
  },
  since: { forget: 3, run: 4 },
  isRead: ({ type }) => type === 'look',
  initial: {
    /** The owner's node ID and fencing token. */
    node: '',
    token: 0,
    actors: VersionedMap.of<string, object>(),
    keys: noKeys,
    earlierKeys: noKeys,
    ...noDeliveries,
  } as ActorsState,
  tellsApplied: true,
  isTrusted: true,
  apply: {
    claim: (state, { node }) => {
      const token = state.token + 1;
      return { state: { ...state, node, token }, reply: { token } };
    },
    keep: (state, command, moment) => {
      const { token, changes, untaken = [], arrivals = [], settled = [] } = command;
      const { now, version } = moment;
      if (token !== state.token) return { state, reply: createStaleTokenError(state) };
      if (changes.some(({ id, text }) => text && !isDiffApplicable(text, state.actors.get(id)))) {
        const reason = 'The actor was modified concurrently, so the update was not applied';
        return { state, reply: new RpcError('abort', reason) };
      }
      const draft = createDraft(state, moment);
      if (version >= SINCE_VERSION.keyRetention) expireKeys(draft, now, command.keyRetentionMs);
      for (const change of changes) applyChange(draft, change, moment);
      for (const { key, asked } of version >= SINCE_VERSION.unhandledKeys ? untaken : []) {
        rememberKey(draft, key, asked, version);
        // The key contains the actor's ID, so it must be erased if the actor doesn't exist.
        if (!draft.actors.has(getKeyActorId(key)))
          draft.erasure = scheduleErasure(draft.erasure, now);
      }
      if (version < SINCE_VERSION.deliveries) return { state: draft, reply: {} };
      return { state: applyDeliveries(draft, changes, arrivals, settled, now), reply: {} };
    },
    run: (state, { token, ...chartVersion }, { version }) => {
      if (token !== state.token) return { state, reply: createStaleTokenError(state) };
      if (version < SINCE_VERSION.pastVersions) delete chartVersion.past;
      const charts = registerChartVersion(
        state.charts,
        chartVersion,
        getUsedVersions(state.actors),
      );
      return { state: { ...state, charts }, reply: {} };
    },
    forget: (state, _, moment) => ({ state: applyErasure(state, moment, true), reply: {} }),
    look: (state) => ({ state, reply: { state } }),
  },
  alarm: {
    at: ({ erasure }) => erasure?.dueAt,
    ring: (state, moment) => applyErasure(state, moment),
  },
  erasedAt: ({ erasure }) => erasure?.doneAt ?? 0,
});

/** The replicated state. The store treats each `Actor` as opaque data. */
export interface ActorsState<Actor extends object = object> extends DeliveriesState, KeysState {
  node: string;
  token: number;
  actors: VersionedMap<string, Actor>;
  /** Since version 3. */
  erasure?: Erasure;
  /** Since version 4. */
  charts?: Charts;
  /**
   * The highest version of any deleted actor. New actors start above it, so versions keep
   * increasing when an ID is reused.
   */
  lastGone?: number;
}

/** The fields of an actor record that the store reads. */
interface StoredActorFields {
  version?: number;
  beganAt?: number;
  text?: string;
}

/** Returns a shallow copy of the state for `keep` to modify, with the members that its version adds. */
function createDraft(state: ActorsState, { now, version }: Moment): ActorsState {
  const draft = { ...state };
  if (version >= SINCE_VERSION.erasure) {
    // Actors may have been deleted before the store had erasure.
    draft.erasure ??= state.actors.size > 0 ? scheduleErasure(undefined, now) : noErasure;
  }
  if (version >= SINCE_VERSION.lastGone) draft.lastGone ??= 0;
  return draft;
}

/** Writes or deletes one actor, and records the idempotency key of the request. */
function applyChange(draft: ActorsState, change: Change, { now, version }: Moment): void {
  const { id, actor, text: diff, key, asked, isRetry } = change;
  const before: StoredActorFields = draft.actors.get(id) ?? {};
  if (actor) {
    const after = diff ? { ...actor, text: applyTextDiff(before, diff) } : actor;
    draft.actors = draft.actors.set(id, after);
  } else {
    draft.actors = draft.actors.delete(id);
    if (version >= SINCE_VERSION.erasure) draft.erasure = scheduleErasure(draft.erasure, now);
    if (version >= SINCE_VERSION.lastGone)
      draft.lastGone = Math.max(draft.lastGone ?? 0, before.version ?? 0);
  }
  if (key === undefined) return;
  const { beganAt }: StoredActorFields =
    version < SINCE_VERSION.creationTimes ? {} : (actor ?? before);
  const hasDigest = asked !== undefined && version >= SINCE_VERSION.digests;
  const digest = hasDigest ? encodeAppliedDigest(asked, beganAt) : true;
  if (version < SINCE_VERSION.keyRetention || isRetry || !isGeneratedKey(key))
    rememberKey(draft, key, digest, version);
  else rememberGeneratedKey(draft, key, digest, now);
}

function rememberKey(draft: ActorsState, key: string, digest: KeyDigest, version: number): void {
  if (version < SINCE_VERSION.keyRetention && draft.keys.size >= KEYS_PER_GENERATION)
    [draft.keys, draft.earlierKeys] = [noKeys, draft.keys];
  draft.keys = draft.keys.set(key, digest);
}

function rememberGeneratedKey(draft: KeysState, key: string, digest: KeyDigest, now: number): void {
  let { generatedKeys = noKeys } = draft;
  if (generatedKeys.size >= KEYS_PER_GENERATION) {
    if (draft.generatedSince !== undefined) recordEviction(draft, draft.generatedSince);
    draft.generatedSince = now;
    draft.earlierGeneratedKeys = generatedKeys;
    generatedKeys = noKeys;
  }
  draft.generatedKeys = generatedKeys.set(key, digest);
}

/**
 * Drops the earlier generation of chosen keys once all of them have outlasted the retention period.
 * A service with few keys keeps them for longer.
 */
function expireKeys(draft: KeysState, now: number, retentionMs = Infinity): void {
  const { keys, earlierKeys } = draft;
  draft.keysSince ??= now;
  const hasFew = keys.size < KEYS_PER_GENERATION && earlierKeys.size < 2 * KEYS_PER_GENERATION;
  if (hasFew || now < draft.keysSince + retentionMs) return;
  recordEviction(draft, draft.keysSince);
  Object.assign(draft, { keys: noKeys, earlierKeys: keys, keysSince: now });
}

function recordEviction(draft: KeysState, until: number): void {
  draft.evictedUntil = Math.max(draft.evictedUntil ?? until, until);
}

/** Returns the draft with its outbox and its records of incoming deliveries updated. */
function applyDeliveries(
  draft: ActorsState,
  changes: readonly Change[],
  arrivals: readonly Arrival[],
  settled: readonly OutboxUpdate[],
  now: number,
): ActorsState {
  let next = draft;
  for (const { id, sent, arrival } of changes) {
    if (sent) next = addToOutbox(next, id, sent);
    if (arrival) next = recordArrival(next, arrival);
  }
  for (const arrival of arrivals) next = recordArrival(next, arrival);
  if (settled.length > 0) next = applyOutboxUpdates(next, settled);
  for (const { id } of settled) {
    // The deleted sender's events are still in the Raft log.
    if (!next.actors.has(id)) next.erasure = scheduleErasure(next.erasure, now);
  }
  return next;
}

const createStaleTokenError = ({ node }: ActorsState) =>
  new RpcError(
    'temporarily-unavailable',
    `Node ${node} has taken over the actors. Retry the request.`,
  );
