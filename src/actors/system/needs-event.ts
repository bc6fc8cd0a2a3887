import type { AnyMachineSnapshot, AnyTransitionDefinition } from 'xstate';
import { evaluateGuard } from '../../node/interpreter/fast.ts';
import type { Guard, Snapshot } from '../../node/xstate/interpreter-internals.ts';

/** Returns whether an eventless transition that was just taken would be disabled without its event. */
export function needsEvent(
  { guard, eventType }: AnyTransitionDefinition,
  snapshot: AnyMachineSnapshot,
): boolean {
  if (eventType !== '' || guard === undefined) return false;
  try {
    return !evaluateGuard(guard as Guard, { type: '' }, snapshot as unknown as Snapshot);
  } catch {
    return true; // The guard reads the event's payload.
  }
}
