import type { AnyMachineSnapshot, AnyTransitionDefinition } from 'xstate';
import type { Transition } from '../../xstate/interpreter-internals.ts';
import { HistoryReader, removeConflictingTransitions } from './exit-and-entry.ts';

/** The fast interpreter reuses the list of each selection. */
const takenBySelection = new WeakMap<object, readonly AnyTransitionDefinition[]>();

/** A microstep reports every selected transition, even if another parallel region preempts it. */
export function omitPreempted(
  selected: readonly AnyTransitionDefinition[],
  historyValue: AnyMachineSnapshot['historyValue'] = {},
): readonly AnyTransitionDefinition[] {
  const known = selected.length < 2 ? selected : takenBySelection.get(selected);
  if (known) return known;
  // If two exit sets overlap, they share a source or a child of a source, so these states suffice.
  const states = selected.flatMap(({ source }) => [source, ...Object.values(source.states)]);
  const history = new HistoryReader(historyValue);
  const taken = removeConflictingTransitions(
    selected as unknown as Transition[],
    new Set(states),
    history,
  ) as unknown as AnyTransitionDefinition[];
  if (!history.wasRead) takenBySelection.set(selected, taken);
  return taken;
}
