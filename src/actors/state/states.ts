import { type AnyStateMachine, pathToStateValue, type StateValue } from 'xstate';
import { splitStateName } from '../../node/statechart/paths.ts';
import { memoize } from '../../node/wire/memoize.ts';

const getTagCache = memoize<AnyStateMachine, Map<string, readonly string[] | undefined>>(
  () => new Map(),
);

/** Returns the tags of a state value, or `undefined` if the machine has no such state. */
export function resolveStateTags(
  machine: AnyStateMachine,
  value: StateValue,
): readonly string[] | undefined {
  try {
    return [...machine.resolveState({ value, context: {} }).tags];
  } catch {
    return undefined;
  }
}

/** Caches `resolveStateTags` without a limit, so pass only the states of actors, never of requests. */
export function getStateTags(
  machine: AnyStateMachine,
  value: StateValue,
): readonly string[] | undefined {
  const tagsByState = getTagCache(machine);
  const name = stringifyStateValue(value);
  if (!tagsByState.has(name)) tagsByState.set(name, resolveStateTags(machine, value));
  return tagsByState.get(name);
}

/**
 * Returns an actor's XState status, or `waiting` if it is active but cannot continue on this
 * machine.
 */
export function getActorStatus(
  machine: AnyStateMachine,
  { status, value, waits }: { status: string; value: StateValue; waits?: string | undefined },
): string {
  const isWaiting = waits !== undefined || !getStateTags(machine, value);
  return status === 'active' && isWaiting ? 'waiting' : status;
}

/**
 * Converts a dotted path such as `paying.card` to a state value. Returns an object value unchanged.
 */
export function parseStatePath(machine: AnyStateMachine, name: StateValue): StateValue {
  return typeof name === 'string' ? pathToStateValue(splitStateName(machine, name)) : name;
}

/** Formats a state value as its key if it is a string, and as JSON otherwise. */
export function stringifyStateValue(value: StateValue): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** The start of `waits` if a step threw. It is stored, so it can't change. */
export const WAITS_FOR_FIX = 'Waiting for a machine version that fixes this error: ';

/** Returns whether an actor waits because of an error. Unlike a blocked migration, that can be temporary. */
export const isWaitingAfterError = ({ waits }: { waits?: string | undefined }): boolean =>
  waits?.startsWith(WAITS_FOR_FIX) ?? false;

/** Returns an actor as it was before an error made it wait. */
export const ignoreErrorWait = <Actor extends { waits?: string | undefined }>(
  actor: Actor,
): Actor => (isWaitingAfterError(actor) ? { ...actor, waits: undefined } : actor);

/** @throws Error if the machine doesn't define a state that an actor is to enter */
export function assertHasState(machine: AnyStateMachine, value: StateValue): void {
  if (getStateTags(machine, value)) return;
  const stateKeys = Object.keys(machine.root.states).join(', ');
  throw new Error(
    `Cannot resume in state ${JSON.stringify(value)} because the machine doesn't define it. Top-level states: ${stateKeys}.`,
  );
}
