import type { AnyTransitionDefinition } from 'xstate';
import { memoize } from '../wire/memoize.ts';
import { readTransition } from './chart.ts';

/** A transition that was taken, described by display names and state paths. */
export interface TakenTransition {
  /** The path of the source state. */
  source: string;
  /** The paths of the target states. Empty for a targetless transition. */
  targets: string[];
  trigger: string;
  guard: string | null;
  actions: string[];
}

/** Converts an XState transition definition to a `TakenTransition`. Results are cached. */
export const toTakenTransition = /* @__PURE__ */ memoize(
  (transition: AnyTransitionDefinition): TakenTransition => {
    const { guard = null, ...fields } = readTransition(transition);
    return { ...fields, guard };
  },
);
