import { hash } from 'node:crypto';
import type { AnyStateMachine } from 'xstate';
import { listTransitions } from '../../node/statechart/walk.ts';
import { readStoredLabels } from '../migration/outline/stored-labels.ts';
import { getStateNodesById } from '../../node/xstate/internals.ts';
import { collectSourceCode } from '../migration/outline/machine-outline.ts';
import { memoize } from '../../node/wire/memoize.ts';

/**
 * Returns a digest of everything that determines which transitions an event triggers and how they are labeled.
 *
 * The history finds transitions by position, which is only correct on a machine that has the same digest as the
 * machine that processed the events. Digests are stored, so what they cover must never change.
 */
export const getBehaviorDigest = memoize((machine: AnyStateMachine): string => {
  const states = Array.from(getStateNodesById(machine).values(), (state) => {
    const transitions = listTransitions(state);
    const code = transitions.map(({ guard, actions }) => [guard, actions]);
    const initial = state.type === 'compound' && state.initial.target[0]?.key;
    const labels = transitions.map(readStoredLabels);
    return [
      state.id,
      state.type,
      initial,
      labels,
      collectSourceCode([code, state.entry, state.exit]),
    ];
  });
  const { guards, actions } = machine.implementations;
  // Built-in actions such as `assign` and `raise` affect which transitions follow, but custom actions don't.
  const builtIn = Object.values(actions).filter((action) => action && 'resolve' in action);
  const text = JSON.stringify([states, collectSourceCode([guards, builtIn])]);
  return hash('sha256', text, 'base64url').slice(0, 8);
});
