import type { Json } from '../../node/wire/json/json-value.ts';
import type { Reference } from '../api/reference.ts';
import type { ActorsState } from '../store/actors.ts';
import type { TextChanges } from '../store/apply-text-diff.ts';
import type { Arrival, Delivery, OutboxUpdate } from '../store/deliveries.ts';
import type { PersistedActor } from './persisted-actor.ts';

/** The actor store's replicated state, typed with the actor records that the host writes. */
export type ReplicatedActorsState = ActorsState<PersistedActor>;

/** The committed state. If the back end is an `ActorSource`, it has only the actors that are held. */
export interface HostedActorsState extends Omit<ReplicatedActorsState, 'actors' | 'keys'> {
  actors: Pick<ReplicatedActorsState['actors'], 'get'>;
  keys: Pick<ReplicatedActorsState['keys'], 'get' | 'size'>;
}

/**
 * Messaging records to commit: deliveries that were received (`arrivals`) and outbox entries to
 * remove or replace (`settled`).
 */
export interface DeliveryUpdates {
  arrivals?: Arrival[];
  settled?: OutboxUpdate[];
}

/**
 * Returns the version of an actor's next write. It is at least the time of the write, so a version
 * that a watcher saw before a restore never stands for another state afterward.
 */
export const getNextVersion = (version: number, now: number): number =>
  Math.max(version, Math.floor(now)) + 1;

/** A write to one actor, as stored in the Raft log. If `actor` is absent, the actor is deleted. */
export interface PersistedChange {
  id: string;
  /** The members of the request's `IdempotencyRecord`, if it has one. */
  key?: string;
  asked?: string;
  actor?: PersistedActor;
  /** A diff against the stored snapshot. If present, it replaces `actor.text`. */
  text?: TextChanges;
  /** The serialized events to record in the history. Absent for internal changes. */
  happened?: string | undefined;
  /** The events that the machine emitted during this change. */
  emitted?: Json | undefined;
  /**
   * Replaces `emitted` in the history if the two differ. Watchers ignore it.
   */
  maskedEmitted?: Json | undefined;
  /** Events to add to the outbox. `from` identifies the actor whose event caused this change. */
  sent?: Delivery[];
  from?: Reference & { key: string };
  /** The incoming delivery that caused this change, recorded for deduplication. */
  arrival?: Arrival;
}
