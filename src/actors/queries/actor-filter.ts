import type { AnyStateMachine, StateValue } from 'xstate';
import { matchesStateOrPrefix, definesState, isInState } from '../../node/statechart/paths.ts';
import type { Json } from '../../node/wire/json/json-value.ts';
import { getTextFormat } from '../values/serialization.ts';
import { deserializeActorState, type PersistedActor } from '../state/persisted-actor.ts';
import { getActorStatus, getStateTags, ignoreErrorWait } from '../state/states.ts';
import { toDisplayJson } from '../values/display.ts';

/** Thresholds for a stuck promise: its run time, and the number of times that it was started. */
const STUCK_AFTER_MS = 10 * 60 * 1000;
const STUCK_AFTER_STARTS = 5;

/** Criteria for listing actors. An actor must match all of them. */
export interface ActorFilter {
  state?: string;
  tag?: string;
  status?: string;
  /** Whether an actor that waits after an error counts as active. */
  ignoresErrorWaits?: boolean;
  /**
   * Required values, keyed by context path, such as `customer.name`. A `*` segment matches any
   * property.
   */
  context?: Record<string, string>;
}

/**
 * Compiles criteria into a predicate.
 *
 * @param now milliseconds since 1970
 */
export function createFilter(
  machine: AnyStateMachine,
  { state, tag, status, ignoresErrorWaits, context = {} }: ActorFilter,
  now: number,
): (actor: PersistedActor) => boolean {
  const conditions = Object.entries(context).map(([contextPath, text]) => {
    return { path: contextPath.split('.'), text, inJson: JSON.stringify(text).slice(1, -1) };
  });
  const isInWantedState = createStateFilter(machine, state);
  return (stored) => {
    const actor = ignoresErrorWaits ? ignoreErrorWait(stored) : stored;
    const { value, text } = actor;
    if (!isInWantedState(value)) return false;
    if (tag !== undefined && !getStateTags(machine, value)?.includes(tag)) return false;
    if (status === 'stuck' && !isStuck(actor, now)) return false;
    if (status !== undefined && status !== 'stuck' && getActorStatus(machine, actor) !== status)
      return false;
    if (conditions.length === 0) return true;
    // Fast path: rule out plain JSON snapshots by substring search, without parsing them.
    if (getTextFormat(text) === 'json' && conditions.some(({ inJson }) => !text.includes(inJson)))
      return false;
    let actorContext: Json;
    try {
      actorContext = toDisplayJson(deserializeActorState(machine, text).snapshot.context);
    } catch {
      return false; // One unreadable actor must not hide the others.
    }
    return conditions.every(({ path, text: wanted }) => matchesAtPath(actorContext, path, wanted));
  };
}

/** Compiles the `state` criterion into a predicate. */
export function createStateFilter(
  machine: AnyStateMachine,
  state: string | undefined,
): (value: StateValue) => boolean {
  if (state === undefined) return () => true;
  // XState lets `v1` match the state `v1.2`. That would be wrong if the machine also has a state `v1`.
  const matches = definesState(machine, state) ? isInState : matchesStateOrPrefix;
  return (value) => matches(value, state);
}

/**
 * Returns whether an active actor has a promise that has run for over 10 minutes or was started at
 * least 5 times.
 */
export function isStuck(
  { status, promises }: Pick<PersistedActor, 'status' | 'promises'>,
  now: number,
): boolean {
  if (status !== 'active' || !promises) return false;
  return now - (promises.at ?? now) > STUCK_AFTER_MS || promises.times >= STUCK_AFTER_STARTS;
}

/**
 * Returns whether the value at a path equals `text` when converted to a string. An array matches if
 * any element does.
 */
function matchesAtPath(value: Json, contextPath: readonly string[], text: string): boolean {
  const [name, ...remainingPath] = contextPath;
  if (Array.isArray(value)) return value.some((child) => matchesAtPath(child, contextPath, text));
  if (typeof value !== 'object' || value === null) {
    return contextPath.every((part) => part === '*') && String(value) === text;
  }
  if (name === '*') {
    const rest = remainingPath.length > 0 ? remainingPath : contextPath; // A trailing `*` matches at any depth.
    return Object.values(value).some((child) => matchesAtPath(child, rest, text));
  }
  return (
    name !== undefined &&
    Object.hasOwn(value, name) &&
    matchesAtPath(value[name] as Json, remainingPath, text)
  );
}
