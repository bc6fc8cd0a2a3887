import { getOrAdd } from '../../utils/get-or-add.ts';
import type { EventId, NodeStateId } from '../model/ids.ts';
import type { TransitionFunction } from '../model/transition-function.ts';
import { PairCache } from './interning.ts';

/**
 * The graph of the node transitions that have been taken so far.
 *
 * Under symmetry, the search continues from only one of several symmetric cluster states. A
 * transition that one node took therefore counts for every node in a symmetric state, with the node
 * IDs in its event permuted.
 */
export class TakenTransitions {
  readonly #transitions: TransitionFunction;
  /** The events that changed a state, by the state's ID or, under symmetry, by its fingerprint. */
  readonly #events = new Map<number, number[]>();
  /** The number of entries of `TransitionFunction.taken` that are in `#events`. */
  #indexedCount = 0;
  readonly #permutedEvents = new PairCache();

  constructor(transitions: TransitionFunction) {
    this.#transitions = transitions;
  }

  /** Returns the states that a node can reach from `state` in one step. */
  getSuccessors(state: NodeStateId, canKill: boolean): NodeStateId[] {
    const transitions = this.#transitions;
    const { taken, states } = transitions;
    for (; this.#indexedCount < taken.length; this.#indexedCount++) {
      const { from, event } = taken[this.#indexedCount]!;
      getOrAdd(this.#events, states[from]!.fingerprints?.[0] ?? from, () => []).push(event);
    }
    return this.#getEvents(state)
      .filter((event) => canKill || transitions.events.getKind(event) !== 'kill')
      .map((event) => transitions.computeTransition(state, event).next);
  }

  #getEvents(state: NodeStateId): EventId[] {
    const { symmetry, states } = this.#transitions;
    if (!symmetry) return this.#events.get(state) ?? [];
    const events = symmetry.allowed.flatMap((permutation) =>
      (this.#events.get(states[state]!.fingerprints![permutation]!) ?? []).map((event) =>
        this.#undoPermutation(event, permutation),
      ),
    );
    return [...new Set(events)];
  }

  #undoPermutation(event: EventId, permutation: number): EventId {
    const known = this.#permutedEvents.get(event, permutation);
    if (known !== undefined) return known;
    const transitions = this.#transitions;
    const symmetry = transitions.symmetry!;
    const inverse = symmetry.invert(permutation);
    const permuted = transitions.events.intern(
      symmetry.permuteNode(transitions.events.getTargetNode(event), inverse),
      symmetry.permuteJson(transitions.events.get(event), inverse),
    );
    return this.#permutedEvents.add(event, permutation, permuted);
  }
}
