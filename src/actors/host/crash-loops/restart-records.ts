import type { AnyStateMachine } from 'xstate';
import { getNextVersion } from '../../state/stored-state.ts';
import {
  deserializeActorState,
  hasRunningWork,
  type PersistedActor,
  type Restart,
  serializeActorState,
} from '../../state/persisted-actor.ts';

/** An actor's work restarts this many times in a row before the actor becomes a suspect. */
const FREE_RESTARTS = 2;

/** An actor fails after the process ended during this many consecutive trials of that actor alone. */
export const MAX_STRIKES = 5;

/** The length of an actor's first trial. It doubles whenever a crash follows a passed trial. */
export const FIRST_TRIAL_MS = 500;

/** An actor's restarts are forgotten after its work has run for this long. */
export const WATCH_MS = 64_000;

/** The number of groups into which a crash divides the group that was on trial. */
const GROUP_COUNT = 4;

export type Restarts = readonly Restart[];
export type Role = Restart[1];

/** The role of a trial that starts immediately, together with an unknown number of other actors. */
const UNKNOWN_GROUP = 0;

/** Returns the number of actors in a trial, or `undefined` if the role doesn't say. */
const getGroupSize = (role: Role | undefined): number | undefined =>
  typeof role === 'number' && role !== UNKNOWN_GROUP ? role : undefined;

const count = (restarts: Restarts, matches: (role: Role) => boolean) =>
  restarts.filter(([, role]) => matches(role)).length;

/** A crash counts against an actor only if the actor was on trial alone. */
export const countStrikes = (restarts: Restarts): number => count(restarts, (role) => role === 1);

export const getTrialMs = (restarts: Restarts): number =>
  Math.min(FIRST_TRIAL_MS * 2 ** count(restarts, (role) => role === 'passed'), WATCH_MS);

/** Returns the role in which work restarts immediately, or `undefined` if the actor is a suspect. */
export function getImmediateRole(restarts: Restarts): Role | undefined {
  if (restarts.length < FREE_RESTARTS) return 'watched';
  // A longer trial shows whether the last one was too short.
  return restarts.at(-1)?.[1] === 'passed' ? UNKNOWN_GROUP : undefined;
}

/** Replaces the records of all trials since the last passed one, which removes the strikes. */
export function markAsPassed(restarts: Restarts): Restarts | undefined {
  const [host = ''] = restarts.at(-1) ?? [];
  const earlier = restarts.filter(([, role]) => typeof role === 'string');
  return getTrialMs(restarts) < WATCH_MS ? [...earlier, [host, 'passed']] : undefined;
}

/**
 * Returns whether a step leaves work that a new owner would restart. After a promise, a short timer
 * counts too, because a machine may time out and then invoke the promise again.
 */
export function keepsRestarts(before: PersistedActor, next: PersistedActor, now: number): boolean {
  return (next.dueAt ?? Infinity) <= (hasRunningWork(before) ? now + WATCH_MS : now);
}

/** Divides suspects into groups for their next trial, the least suspicious first. */
export function divideSuspects(suspects: ReadonlyMap<string, Restarts>): string[][] {
  const byLastSize = new Map<number, string[]>();
  for (const [id, restarts] of suspects) {
    const size = getGroupSize(restarts.at(-1)?.[1]) ?? Infinity;
    const peers = byLastSize.get(size) ?? [];
    byLastSize.set(size, peers);
    peers.push(id);
  }
  const groups: string[][] = [];
  for (const [lastSize, peers] of [...byLastSize].toSorted(([a], [b]) => b - a)) {
    const size = Math.ceil(Math.min(lastSize, peers.length) / GROUP_COUNT);
    for (let start = 0; start < peers.length; start += size)
      groups.push(peers.slice(start, start + size));
  }
  return groups;
}

/**
 * Returns the record of an actor that fails in its stored state. It is built without restoring the
 * actor, because that would run the work again.
 */
export function buildFailedActor(
  machine: AnyStateMachine,
  actor: PersistedActor,
  error: Error,
  now: number,
): PersistedActor {
  const { restarts: _, ...stored } = actor;
  const system = deserializeActorState(machine, stored.text);
  const { sessionId, value, context } = system.snapshot;
  const snapshot = { sessionId, status: 'error', value, context, error };
  const { version, beganAt, machineVersion, chart, before = stored } = stored;
  return {
    version: getNextVersion(version, now),
    beganAt,
    changedAt: now,
    chart,
    status: 'error',
    value,
    machineVersion,
    before,
    text: serializeActorState(machine, { ...system, snapshot, timers: [], tasks: [] }, 'the actor'),
  };
}
