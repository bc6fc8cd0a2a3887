import type { AnyTransitionDefinition } from 'xstate';
import { readTransition } from '../../../node/statechart/chart.ts';
import { getGuardLabel } from '../../../node/statechart/names.ts';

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

/*
 * An element of an outline stores one label for each target and action of its transitions:
 *
 *   TRIGGER> STATE_PATH     onDone> active.paid
 *   TRIGGER/ ACTION_NAME    onDone/ notify
 *
 * The trigger is a key such as `onDone` or `onError`. It is empty for `after` and `always`.
 *
 * Names aren't escaped, so the functions that read labels disagree about a name that contains a
 * separator. Merging them would change how stored actors are matched.
 */

export const formatTargetLabel = (trigger: string, path: string): string => `${trigger}> ${path}`;

export const formatActionLabel = (trigger: string, name: string): string => `${trigger}/ ${name}`;

/** Splits a label at `> `. The target is `undefined` if the label has no such separator. */
export function parseTargetLabel(label: string): { trigger: string; target: string | undefined } {
  const [trigger = '', target] = label.split('> ');
  return { trigger, target };
}

export const isTargetLabel = (label: string): boolean => /^\w*> /.test(label);

/** Returns whether a label has an action name of four or more characters. Minified names are shorter. */
export const hasUnminifiedActionName = (label: string): boolean => /\/ .{4}/.test(label);
