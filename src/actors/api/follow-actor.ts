import type { Reference } from './reference.ts';
import type { TakenTransition } from '../../node/statechart/taken-transition.ts';
import type { Body } from '../../node/wire/message.ts';
import type { Json } from '../../node/wire/json/json-value.ts';

/** How long a node holds a long-poll request before it responds with no changes. */
export const LONG_POLL_MS = 2000;

/** Maximum number of actors in one `latest` request. */
export const MAX_POLLED_ACTORS = 1000;

/** An actor's snapshot as JSON. */
export interface ActorView {
  value: Json;
  context: Json;
  status: string;
  /** The tags of the active states. Omitted if there are none. */
  tags?: readonly string[];
  output?: Json;
  error?: string;
  /** Why the actor has the status `waiting`, and how to fix it. */
  waits?: string;
}

/**
 * An actor's snapshot with its timestamps, timers, and children. Timestamps use ISO 8601, such as
 * `2026-12-20T18:00:00.000Z`.
 */
export interface ActorDetails extends ActorView {
  /** Increases with every change to the actor. */
  version: number;
  /** When the actor was created. `changedAt` is when it last changed. */
  beganAt?: string;
  changedAt?: string;
  /** Pending delayed events and their due times. */
  timers?: { event: string; dueAt: string }[];
  /**
   * Running promises, callbacks, and observables. `times` is the number of starts, including
   * re-executions after a restart. A promise that is queued by a concurrency limit has no `beganAt`.
   */
  running?: { id: string; beganAt?: string; times: number }[];
  /** Its child machines, at any depth. */
  children?: (ActorView & { id: string })[];
  /** Events from this actor that are still pending or were rejected. */
  undelivered?: UndeliveredEvent[];
}

/** An event in the outbox: either a pending delivery or a dead letter. */
export interface UndeliveredEvent {
  /** The delivery key. Pass it to `resend` or `drop`. */
  delivery: string;
  /** The ID of the sender, which may no longer exist. */
  from: string;
  to: Reference;
  event: Json;
  /** Set if the list is too large, so `event` has only its `type`. Request this `delivery` to see all of it. */
  isTruncated?: true;
  sentAt: string;
  /** `waiting` events are retried automatically. `refused` events are dead letters. */
  status: 'waiting' | 'refused';
  /** Why the event is blocked or was rejected. */
  problem?: string;
}

/** One history entry: the actor's state after a change, and the events that caused the change. */
export interface HistoryEntry extends ActorDetails {
  /**
   * The processed events. `xstate.init` marks the actor's creation. `to` is set if a child machine
   * received the event.
   */
  events: { type: string; to?: string; [part: string]: Json | undefined }[];
  /** The transitions taken, as in the machine's source. */
  transitions: TakenTransition[];
  /** The events that the machine emitted. */
  emitted?: Json[];
  /** The actor that sent the event. The same `delivery` key appears in that actor's history. */
  from?: Reference & { delivery: string };
  /** Events to other actors. */
  sent?: { delivery: string; to: Reference; event: Json }[];
}

/** An actor's history, oldest entry first. */
export interface ActorHistory {
  /** Whether the history is complete, starting with the creation of the actor. */
  isWhole: boolean;
  entries: HistoryEntry[];
}

/** An actor after a change. */
export interface ChangedActor extends ActorView {
  /** Increases with every change to the actor. */
  version: number;
  /** The events that the machine emitted. */
  emitted?: unknown;
}

/** The response to a `latest` request. */
export interface LatestChanges {
  /** `isRestored` marks a version below the client's, which was lost in a restore. */
  changes: [id: string, change: ChangedActor & { isRestored?: true }][];
  /** Ids of actors that were deleted. */
  gone?: string[];
}

/** The response to a `watch` request. */
export interface WatchResponse {
  changes: ChangedActor[];
  /** Whether the actor finished, failed, or was deleted, which ends the watch. */
  hasEnded: boolean;
}

/**
 * Yields an actor's changes by long polling until the actor is no longer active. Yields an empty
 * array for each poll with no visible change.
 *
 * @param since Yield only changes after this version. If omitted, the current state is yielded
 *   first.
 */
export async function* followActor(
  ask: (body: Body) => Promise<object>,
  target: { id: string; state?: unknown },
  since?: number,
): AsyncGenerator<ChangedActor[], void> {
  let lastView = '';
  for (let lastVersion = since; ;) {
    const body = { type: 'watch', ...target, since: lastVersion } as Body;
    const { changes, hasEnded } = (await ask(body)) as WatchResponse;
    // Skip internal changes, such as completed actions, which increase only the version.
    const visibleChanges = changes.filter((change) => {
      const before = lastView;
      lastView = JSON.stringify({ ...change, version: 0, emitted: undefined });
      return lastView !== before || change.emitted !== undefined;
    });
    if (visibleChanges.length > 0 || !hasEnded) yield visibleChanges;
    if (hasEnded) return;
    lastVersion = changes.at(-1)?.version ?? lastVersion ?? 0;
  }
}
