import { type AnyStateMachine, assertEvent } from 'xstate';
import { memoize } from '../wire/memoize.ts';
import { ROUTE_EVENT_TYPE } from '../xstate/internals.ts';
import { listStates } from './walk.ts';

/*
 * An event descriptor is a key of `on`: an event type, a partial wildcard such as `order.*`, or `*`.
 */

export const isWildcard = (descriptor: string): boolean =>
  descriptor === '*' || descriptor.endsWith('.*');

/** Returns whether a descriptor matches an event type. `order.*` also matches `order`. */
export function matchesDescriptor(descriptor: string, type: string): boolean {
  if (!isWildcard(descriptor)) return descriptor === type;
  try {
    assertEvent({ type }, descriptor); // XState exports its rule only as an assertion.
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns whether any of the descriptors matches an event type.
 *
 * @param ignoreCatchAll don't count `*`
 */
export function matchesAnyDescriptor(
  descriptors: readonly string[],
  type: string,
  { ignoreCatchAll = false } = {},
): boolean {
  return descriptors.some(
    (descriptor) => !(ignoreCatchAll && descriptor === '*') && matchesDescriptor(descriptor, type),
  );
}

/**
 * Returns the descriptors that a machine declares. Unlike `machine.events`, the list includes events
 * that are only ignored, as in `on: { EVENT: {} }`.
 */
export const listDescriptors = /* @__PURE__ */ memoize(
  (machine: AnyStateMachine): readonly string[] => {
    const declared = listStates(machine.root).flatMap(({ config }) => Object.keys(config.on ?? {}));
    return [...new Set([...machine.events, ...declared])];
  },
);

/** Returns whether any state of a machine has a descriptor that matches an event type. */
export const machineDefinesEvent = (machine: AnyStateMachine, type: string): boolean =>
  matchesAnyDescriptor(listDescriptors(machine), type);

/** Returns whether an event type or a descriptor is in XState's namespace. */
export const isXStateEvent = (type: string): boolean => type.startsWith('xstate.');

/** Returns whether an event type reports the error of a child. */
export const isErrorEvent = (type: string): boolean => type.startsWith('xstate.error.');

/** Returns whether only XState or maelstate creates the events of a type or a descriptor. */
export const isInternalEvent = (type: string): boolean =>
  isXStateEvent(type) ? type !== ROUTE_EVENT_TYPE : type.startsWith('maelstate.');

/** Returns whether clients are forbidden to send an event type to a machine. */
export function isReservedEventType(machine: AnyStateMachine, type: string): boolean {
  if (type !== 'xstate' && type !== 'maelstate') return type === '*' || isInternalEvent(type);
  // A bare prefix would reach a handler for internal events, such as `maelstate.*`.
  const descriptors = listDescriptors(machine);
  return !descriptors.includes(type) || descriptors.includes(`${type}.*`);
}

/** Returns the event types that a machine declares by name for its clients. */
export const listClientEventTypes = (machine: AnyStateMachine): string[] =>
  listDescriptors(machine).filter(
    (type) => !isWildcard(type) && !isXStateEvent(type) && !isReservedEventType(machine, type),
  );
