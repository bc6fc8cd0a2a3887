import type { StateSearch } from '../search/state-search.ts';
import type { ClusterState } from '../search/cluster-state.ts';

interface StuckStateOptions {
  search: StateSearch;
  /** Returns whether a cluster state is stable, which means that no client or node is waiting. */
  isSettled(cluster: ClusterState): boolean;
  /** Returns whether a state stabilizes when it continues without faults and without bounds. */
  settlesBeyond(state: number): Generator<void, boolean>;
}

/**
 * Finds the state nearest to the initial state from which no stable state is reachable without
 * faults. This check is weaker than liveness: it only requires that some fault-free path
 * stabilizes.
 *
 * Computes backward reachability from the stable states over the fault-free transitions. A state
 * that remains unmarked is confirmed with `settlesBeyond`.
 *
 * @returns the ID of the stuck state, or `undefined` if there is none
 */
export function* findNearestStuckState({
  search,
  isSettled,
  settlesBeyond,
}: StuckStateOptions): Generator<void, number | undefined> {
  const { count, faultFreeTransitions } = search;
  const settled: number[] = [];
  for (let state = 0; state < count; state++) {
    if (isSettled(search.read(state))) settled.push(state);
    yield;
  }
  if (settled.length === count) return undefined;
  const { has, mark } = faultFreeTransitions.createBackwardReachability(count);
  for (const state of settled) mark(state);
  // Start with the deepest states, because marking one also marks all of its predecessors.
  for (let state = count - 1; state >= 0; state--) {
    yield;
    if (has(state) || !faultFreeTransitions.exceedsBound(state)) continue;
    if (!(yield* settlesBeyond(state))) break;
    mark(state);
  }
  for (let state = 0; state < count; state++) {
    yield;
    if (has(state)) continue;
    if (!(yield* settlesBeyond(state))) return state;
    mark(state);
  }
  return undefined;
}
