import type { AnyStateMachine, AnyTransitionDefinition } from 'xstate';
import { listTransitions } from '../../node/statechart/walk.ts';
import { type TakenTransition, toTakenTransition } from '../../node/statechart/taken-transition.ts';
import { getStateNodesById } from '../../node/xstate/internals.ts';
import { memoize } from '../../node/wire/memoize.ts';

/**
 * Positions among all transitions of a machine, which are valid for any machine with the same behavior
 * digest. They are stored, so the order of `listAllTransitions` must never change.
 */
export type RecordedTransitions = number[];

const listAllTransitions = memoize((machine: AnyStateMachine) =>
  [...getStateNodesById(machine).values()].flatMap(listTransitions),
);

/** Omits the synthetic transitions with which a migration enters states. */
export function encodeTransitions(taken: readonly AnyTransitionDefinition[]): RecordedTransitions {
  return taken
    .filter(({ source }) => source.machine)
    .map((transition) => listAllTransitions(transition.source.machine).indexOf(transition))
    .filter((position) => position !== -1);
}

export function decodeTransitions(
  machine: AnyStateMachine,
  recorded: RecordedTransitions,
): TakenTransition[] {
  return recorded
    .flatMap((position) => listAllTransitions(machine)[position] ?? [])
    .map(toTakenTransition);
}
