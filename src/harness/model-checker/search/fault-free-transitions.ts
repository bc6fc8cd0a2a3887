import { GrowableInt32Array } from './interning.ts';
import type { ClusterStateId } from '../model/ids.ts';

/** The target of a transition that wasn't explored because it exceeds a bound. */
export const OUT_OF_BOUNDS: ClusterStateId = -1;

/** Ends a linked list of edges. */
const NO_EDGE = -1;

/**
 * The fault-free transitions of a search, stored as adjacency lists. Source states must be added in
 * ID order.
 */
export class FaultFreeTransitions {
  /** The edges of state `s` extend from `#offsets[s]` to just before `#offsets[s + 1]`. */
  readonly #offsets = new GrowableInt32Array();
  readonly #targets = new GrowableInt32Array();
  #count = 0;
  #source: ClusterStateId = 0;

  /** Starts the adjacency list of the next source state. */
  startState(state: ClusterStateId): void {
    this.#source = state;
    this.#offsets.set(state, this.#count);
    this.#offsets.set(state + 1, this.#count);
  }

  add(target: ClusterStateId): void {
    this.#targets.set(this.#count++, target);
    this.#offsets.set(this.#source + 1, this.#count);
  }

  /**
   * Builds the reverse graph for backward reachability. `mark()` marks a state and every state that
   * can reach it, and `has()` tests whether a state is marked.
   *
   * @param count The number of states.
   */
  createBackwardReachability(count: number): {
    has: (state: ClusterStateId) => boolean;
    mark: (state: ClusterStateId) => void;
  } {
    const marked = new Uint8Array(count);
    // Linked lists of incoming edges: `last` holds the head for each state, and `previous` the next
    // edge in the list.
    const last = new Int32Array(count).fill(NO_EDGE);
    const previous = new Int32Array(this.#count);
    const sources = new Int32Array(this.#count);
    for (let state = 0; state < count; state++) {
      for (let edge = this.#offsets.get(state); edge < this.#offsets.get(state + 1); edge++) {
        const target = this.#targets.get(edge);
        if (target === OUT_OF_BOUNDS) continue;
        sources[edge] = state;
        previous[edge] = last[target]!;
        last[target] = edge;
      }
    }
    return {
      has: (state) => marked[state] === 1,
      mark(state) {
        const stack = [state];
        for (let current = stack.pop(); current !== undefined; current = stack.pop()) {
          if (marked[current]) continue;
          marked[current] = 1;
          for (let edge = last[current]!; edge !== NO_EDGE; edge = previous[edge]!) {
            stack.push(sources[edge]!);
          }
        }
      },
    };
  }

  /** Returns whether any transition from a state exceeds a bound. */
  exceedsBound(state: ClusterStateId): boolean {
    for (let edge = this.#offsets.get(state); edge < this.#offsets.get(state + 1); edge++) {
      if (this.#targets.get(edge) === OUT_OF_BOUNDS) return true;
    }
    return false;
  }
}
