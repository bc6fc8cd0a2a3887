import { defineService, request, RpcError, Type, VersionedMap } from 'maelstate/raft';
import { type Charts, registerChartVersion } from './charts.ts';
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
  type KeyDigest,
  KEYS_PER_GENERATION,
} from './idempotency-keys.ts';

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
  /**
   * Since version 4: events to add to the outbox, and the incoming delivery that caused the write.
   */
  sent: Type.Optional(Type.Array(Type.Unsafe<Delivery>(Type.Object({})))),
  arrival: Type.Optional(Type.Unsafe<Arrival>(Type.Object({}))),
});

/**
 * The actor store: a replicated service that persists the actors of any machine. The node that sent
 * the latest `claim` is the owner. Each claim increments the fencing token, and writes (`keep`)
 * with an older token are rejected.
 */
export default defineService({
  name: 'actors',
  description: 'Stores the actors of an XState machine.',
  version: 4,
  requests: {
    claim: request({ node: Type.String() }, { token: Type.Integer() }),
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
      /** Changes no state, so earlier releases can apply the command. Nodes read it from the log. */
      gracefulExits: Type.Optional(Type.Array(Type.String())),
    }),
    /** Registers the machine version that runs the actors from now on. See `ChartVersion`. */
    run: request({ token: Type.Integer(), chart: Type.String(), renamed: Type.String() }),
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
    /** Idempotency keys in two generations: when `keys` is full, it replaces `earlierKeys`. */
    keys: noKeys,
    earlierKeys: noKeys,
    ...noDeliveries,
  } as ActorsState,
  tellsApplied: true,
  apply: {
    claim: (state, { node }) => {
      const token = state.token + 1;
      return { state: { ...state, node, token }, reply: { token } };
    },
    keep: (state, { token, changes, untaken = [], arrivals = [], settled = [] }, moment) => {
      const { now, version } = moment;
      if (token !== state.token) return { state, reply: createStaleTokenError(state) };
      if (changes.some(({ id, text }) => text && !isDiffApplicable(text, state.actors.get(id)))) {
        return {
          state,
          reply: new RpcError(
            'abort',
            'The actor was modified concurrently, so the update was not applied',
          ),
        };
      }
      let { actors, keys, earlierKeys, erasure, lastGone = 0 } = state;
      if (version >= 3 && !erasure) {
        // Actors may have been deleted before version 3 added erasure.
        erasure = actors.size > 0 ? scheduleErasure(undefined, now) : noErasure;
      }
      const remember = (key: string, asked: KeyDigest) => {
        if (keys.size >= KEYS_PER_GENERATION) [keys, earlierKeys] = [noKeys, keys];
        keys = keys.set(key, asked);
      };
      for (const { id, actor: actorFields, text, key, asked = true } of changes) {
        const before: StoredActorFields | undefined = actors.get(id);
        const actor =
          actorFields && text
            ? { ...actorFields, text: applyTextDiff(before ?? {}, text) }
            : actorFields;
        const { beganAt } = (actor ?? before ?? {}) as StoredActorFields;
        if (!actor) lastGone = Math.max(lastGone, before?.version ?? 0);
        actors = actor ? actors.set(id, actor) : actors.delete(id);
        if (!actor && version >= 3) erasure = scheduleErasure(erasure, now);
        const digest = version >= 4 && asked !== true ? encodeAppliedDigest(asked, beganAt) : asked;
        if (key !== undefined) remember(key, version < 2 ? true : digest);
      }
      for (const { key, asked } of version < 3 ? [] : untaken) {
        remember(key, asked);
        // The key contains the actor ID, so it must be erased too.
        if (!actors.has(getKeyActorId(key))) erasure = scheduleErasure(erasure, now);
      }
      let next = { ...state, actors, keys, earlierKeys, ...(erasure && { erasure }) };
      if (version < 4) return { state: next, reply: {} };
      next.lastGone = lastGone;
      for (const { id, sent, arrival } of changes) {
        if (sent) next = addToOutbox(next, id, sent);
        if (arrival) next = recordArrival(next, arrival);
      }
      for (const arrival of arrivals) next = recordArrival(next, arrival);
      if (settled.length > 0) next = applyOutboxUpdates(next, settled);
      for (const settlement of settled) {
        // The deleted sender's events are still in the Raft log.
        if (!actors.has(settlement.id)) next.erasure = scheduleErasure(next.erasure, now);
      }
      return { state: next, reply: {} };
    },
    run: (state, { token, ...version }) => {
      if (token !== state.token) return { state, reply: createStaleTokenError(state) };
      const charts = registerChartVersion(state.charts, version, state.actors);
      return { state: { ...state, charts }, reply: {} };
    },
    forget: (state, _, { now }) => ({ state: applyErasure(state, now, true), reply: {} }),
    look: (state) => ({ state, reply: { state } }),
  },
  alarm: {
    at: ({ erasure }) => erasure?.dueAt,
    ring: (state, { now }) => applyErasure(state, now),
  },
  erasedAt: ({ erasure }) => erasure?.doneAt ?? 0,
});

/** The replicated state. The store treats each `Actor` as opaque data. */
export interface ActorsState<Actor extends object = object> extends DeliveriesState {
  node: string;
  token: number;
  actors: VersionedMap<string, Actor>;
  keys: VersionedMap<string, KeyDigest>;
  earlierKeys: VersionedMap<string, KeyDigest>;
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

const createStaleTokenError = ({ node }: ActorsState) =>
  new RpcError(
    'temporarily-unavailable',
    `Node ${node} has taken over the actors. Retry the request.`,
  );
