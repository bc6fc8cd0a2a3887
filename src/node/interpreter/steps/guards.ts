import type { AnyEventObject } from 'xstate';
import {
  type Guard,
  getImplementations,
  type Snapshot,
  type Transition,
} from '../../xstate/interpreter-internals.ts';

/** Evaluates an inline, named, or parameterized guard. */
export function evaluateGuard(guard: Guard, event: AnyEventObject, snapshot: Snapshot): boolean {
  const { context } = snapshot;
  const resolved = typeof guard === 'function' ? guard : getGuardImplementation(guard, snapshot);
  if (typeof resolved !== 'function') return evaluateGuard(resolved, event, snapshot);
  const args = { context, event };
  const params = typeof guard === 'object' ? resolveDynamicParams(guard, args) : undefined;
  return resolved.check ? resolved.check(snapshot, args, resolved) : resolved(args, params);
}

function getGuardImplementation(guard: Guard, { machine }: Snapshot): Guard {
  const name = typeof guard === 'string' ? guard : (guard as { type: string }).type;
  const implementation = getImplementations(machine).guards[name];
  if (!implementation) throw new Error(`Guard '${name}' is not implemented.'.`);
  return implementation;
}

/** Returns the `params` of an action or guard, calling it first if it is a function. */
export function resolveDynamicParams({ params }: { params?: unknown }, args: object): unknown {
  return typeof params === 'function' ? params(args) : params;
}

/** Names the guard that threw an error which XState passes on unchanged. */
export const eventlessGuardErrors = new WeakMap<object, string>();

/**
 * Returns whether a transition's guard passes, or `true` if it has no guard. Errors match XState's
 * wording, except that a value without a message is named.
 */
export function isTransitionEnabled(
  { guard, source, eventType }: Transition,
  event: AnyEventObject,
  snapshot: Snapshot,
): boolean {
  if (!guard) return true;
  try {
    return evaluateGuard(guard, event, snapshot);
  } catch (error) {
    const name = typeof guard === 'object' ? guard.type : guard;
    const quotedName = typeof name === 'string' ? `'${name}' ` : '';
    const transition =
      eventType === '' ? 'an eventless transition' : `transition for event '${event.type}'`;
    const place = `guard ${quotedName}in ${transition} in state node '${source.id}'`;
    const isObject = Object(error) === error;
    if (eventType === '' && isObject) eventlessGuardErrors.set(error as object, place);
    if (eventType === '' && (isObject || error)) throw error;
    const { message, name: errorName = 'An object without a message' } = Object(error);
    const detail = isObject ? message || errorName : String(error);
    throw new Error(`Unable to evaluate ${place}:\n${detail}`, { cause: error });
  }
}
