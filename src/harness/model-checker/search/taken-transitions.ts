import type { TransitionFunction } from '../model/transition-function.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { PairCache } from './interning.ts';

/**
 * The graph of the node transitions that have been taken so far.
 *
 * Under symmetry, the search continues from only one of several symmetric cluster states. A
 * transition that one node took therefore counts for every node in a symmetric state, with the node
 * IDs in its event permuted.
 */
export class TakenTransitions {
  readonly #behavior: TransitionFunction;
  /** The events that changed a state, by the state's ID or, under symmetry, by its fingerprint. */
  readonly #events = new Map<number, number[]>();
  /** The number of entries of `TransitionFunction.taken` that are in `#events`. */
  #indexedCount = 0;
  readonly #permutedEvents = new PairCache();

  constructor(behavior: TransitionFunction) {
    this.#behavior = behavior;
  }

  /** Returns the states that a node can reach from `state` in one step. */
  getSuccessors(state: number, canKill: boolean): number[] {
    const behavior = this.#behavior;
    const { taken, states } = behavior;
    for (; this.#indexedCount < taken.length; this.#indexedCount++) {
      const { from, event } = taken[this.#indexedCount]!;
      getOrAdd(this.#events, states[from]!.fingerprints?.[0] ?? from, () => []).push(event);
    }
    return this.#getEvents(state)
      .filter((event) => canKill || behavior.getEventKind(event) !== 'kill')
      .map((event) => behavior.computeTransition(event, state).next);
  }

  #getEvents(state: number): number[] {
    const { symmetry, states } = this.#behavior;
    if (!symmetry) return this.#events.get(state) ?? [];
    const events = symmetry.allowed.flatMap((permutation) =>
      (this.#events.get(states[state]!.fingerprints![permutation]!) ?? []).map((event) =>
        this.#undoPermutation(event, permutation),
      ),
    );
    return [...new Set(events)];
  }

  #undoPermutation(event: number, permutation: number): number {
    const known = this.#permutedEvents.get(event, permutation);
    if (known !== undefined) return known;
    const behavior = this.#behavior;
    const symmetry = behavior.symmetry!;
    const inverse = symmetry.invert(permutation);
    const permuted = behavior.internEvent(
      symmetry.permuteNode(behavior.getTargetNode(event), inverse),
      symmetry.permuteJson(behavior.getEvent(event), inverse),
    );
    return this.#permutedEvents.add(event, permutation, permuted);
  }
}
