import type { AnyStateMachine } from 'xstate';
import type { Metric } from '../../node/api/metric.ts';
import type { Traffic } from './traffic.ts';
import type { PersistedActor } from '../state/persisted-actor.ts';
import { listStatePaths } from '../../node/statechart/state-value.ts';
import { stringifyStateValue, getActorStatus } from '../state/states.ts';
import { byLabel, toMetrics } from '../../service/common/metric.ts';
import { forEachChunked } from './for-each-chunked.ts';
import { isStuck } from './actor-filter.ts';

const STATUSES = ['active', 'done', 'error', 'stopped', 'waiting'];

/**
 * Actor counts by status and by state path, such as `paying.card`. States with no actors are
 * omitted.
 */
export interface ActorCounts {
  statuses: Record<string, number>;
  states: Record<string, number>;
  /** Like `states`, but excludes finished and failed actors. */
  activeStates: Record<string, number>;
  /** Number of actors with a long-running or repeatedly restarted promise. See `isStuck`. */
  stuck: number;
  /** Events to and from other machines. */
  traffic?: Traffic[];
}

/** An actor, or `count` actors that have the same status and state. */
export type ActorGroup = Pick<PersistedActor, 'status' | 'value' | 'waits' | 'promises'> & {
  count?: number;
};

export function* listValues<Value>(map: Iterable<[string, Value]>): Generator<Value> {
  for (const [, value] of map) yield value;
}

/** Counts actors by status and state, periodically yielding to the event loop. */
export async function countActors(
  machine: AnyStateMachine,
  actors: Iterable<ActorGroup>,
  now: number,
): Promise<ActorCounts> {
  const groups = new Map<string, ActorGroup & { count: number }>();
  let stuck = 0;
  await forEachChunked(actors, (actor) => {
    const { value, status, waits, count = 1 } = actor;
    const key = `${status} ${waits !== undefined} ${stringifyStateValue(value)}`;
    const group = groups.get(key);
    if (group) group.count += count;
    else groups.set(key, { value, status, waits, count });
    if (isStuck(actor, now)) stuck++;
  });
  const statuses = new Map(STATUSES.map((status) => [status, 0]));
  const states = new Map<string, number>();
  const activeStates = new Map<string, number>();
  const add = (counts: Map<string, number>, name: string, count: number) =>
    counts.set(name, (counts.get(name) ?? 0) + count);
  for (const { count, ...actor } of groups.values()) {
    add(statuses, getActorStatus(machine, actor), count);
    for (const path of listStatePaths(actor.value)) {
      add(states, path, count);
      if (actor.status === 'active') add(activeStates, path, count);
    }
  }
  return {
    statuses: Object.fromEntries(statuses),
    states: Object.fromEntries(states),
    activeStates: Object.fromEntries(activeStates),
    stuck,
  };
}

export function getActorCountMetrics({ statuses, activeStates, stuck }: ActorCounts): Metric[] {
  return toMetrics({
    actors: byLabel('status', Object.entries(statuses)),
    actors_in_state: byLabel('state', Object.entries(activeStates)),
    stuck_actors: stuck,
  });
}
