import type { AnyActor, StateValue } from 'xstate';
import { getCurrentSnapshot, isStopped } from '../../node/xstate/actor-internals.ts';
import { getParentActor } from '../../node/xstate/internals.ts';
import type { CommittedActor } from './committed-state.ts';

/** An XState actor in an `ActorSystem`: the root or one of its descendants. */
export interface SystemActor extends AnyActor {
  options: AnyActor['options'] & { snapshot?: PersistedActorSnapshot };
  committed: CommittedActor;
  /** The number of microsteps in the current macrostep. */
  microstepCount: number;
  /** Whether this callback or observable is running its cleanup. */
  isStopping?: boolean;
  /** When and how many times this promise, callback, or observable was started. */
  began?: StartRecord | undefined;
  isPromise?: boolean;
  /** The children that this actor started. Stopped children are removed lazily. */
  startedChildren?: Set<SystemActor>;
}

/**
 * Returns the children of an actor under unique keys.
 *
 * `snapshot.children` can omit children that are still running: children without an ID share one
 * key, and a new child replaces an earlier child with the same ID. The key of a replaced child is
 * its `sessionId`.
 */
export function getChildActors(actor: SystemActor): Map<string, SystemActor | undefined> {
  const childrenByKey = new Map<string, SystemActor | undefined>();
  const children: Record<string, SystemActor | undefined> =
    getCurrentSnapshot(actor).children ?? {};
  const add = (child: SystemActor) => {
    const ownsId = children[child.id] === child || isGeneratedId(child.id);
    childrenByKey.set(ownsId ? child.id : child.sessionId, child);
  };
  for (const [key, child] of Object.entries(children)) {
    if (!child) childrenByKey.set(key, child);
    // Nothing can remove a stopped child that isn't listed under an explicit name.
    else if (!isStopped(child) || (key === child.id && !isGeneratedId(key))) add(child);
  }
  for (const child of actor.startedChildren ?? []) {
    // A child has no snapshot if its constructor threw, as it does for a duplicate `systemId`.
    if (isStopped(child) || !getCurrentSnapshot(child)) actor.startedChildren?.delete(child);
    else add(child);
  }
  return childrenByKey;
}

const isGeneratedId = (id: string) => /^x:\d+$/.test(id);

/**
 * Returns whether the root of an actor's system has failed. XState keeps the children of a failed
 * actor running, but a retry rewinds them to the last state before the failure and would repeat their
 * work. Until the retry, they receive no events, fire no timers, and start no invocations.
 */
export function isSuspended(actor: SystemActor): boolean {
  const parent = getParentActor(actor) as SystemActor | undefined;
  return parent ? isSuspended(parent) : getCurrentSnapshot(actor).status === 'error';
}

/** The persisted start time and start count of a promise, callback, or observable. */
export interface StartRecord {
  /**
   * The time of the first start, in milliseconds since the Unix epoch. For a promise with a concurrency
   * limit, it is the time of the latest start, and absent while the promise is queued.
   */
  at: number | undefined;
  /** The number of starts. Each restart adds one. */
  times: number;
  /**
   * The due time of the timer that caused the start, or else the time at which the promise was first
   * queued. Queued promises start in order of this time.
   */
  dueAt?: number | undefined;
}

/** Returns whether a promise has yet to report its start. Actors from store version 1 have neither time. */
export const isQueued = (record: StartRecord | undefined): record is StartRecord =>
  record?.at === undefined && record?.dueAt !== undefined;

/** XState's persisted snapshot, extended with the actor's identity and start record. */
export interface PersistedActorSnapshot {
  sessionId: string;
  /** The actor's ID, if it differs from its key in the parent's `children`. */
  id?: string;
  began?: StartRecord;
  status: string;
  value: StateValue;
  context?: unknown;
  input?: unknown;
  output?: unknown;
  error?: unknown;
  historyValue?: object;
  children?: Record<string, PersistedChild>;
}

export interface PersistedChild {
  src: unknown;
  systemId?: string | undefined;
  /**
   * The child's key in XState's `snapshot.children`, if it differs from the stored key, or `null` if
   * the child isn't listed there.
   */
  listedAs?: string | null | undefined;
  snapshot: PersistedActorSnapshot;
}

/** Returns the descendants of a persisted actor, parents first, each with its key in its parent. */
export const listDescendants = (
  parent?: PersistedActorSnapshot,
): [string, PersistedActorSnapshot][] =>
  Object.entries(parent?.children ?? {}).flatMap(([key, { snapshot }]) => [
    [key, snapshot],
    ...listDescendants(snapshot),
  ]);
