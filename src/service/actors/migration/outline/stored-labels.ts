import type { AnyTransitionDefinition } from 'xstate';
import { readTransition } from '../../../../node/statechart/chart.ts';
import { getGuardLabel } from '../../../../node/statechart/names.ts';

/**
 * Returns the labels of a transition for outlines and digests.
 *
 * Stored format: these labels are compared as text across builds. Unlike in diagrams,
 * guards have no parentheses, and the dots in keys are never escaped.
 */
export function readStoredLabels(
  transition: AnyTransitionDefinition,
): ReturnType<typeof readTransition> {
  const { guard, source, target = [] } = transition;
  return {
    ...readTransition(transition),
    guard: guard && getGuardLabel(guard, (list) => list),
    source: source.path.join('.'),
    targets: target.map(({ path }) => path.join('.')),
  };
}
