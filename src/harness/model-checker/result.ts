/**
 * The reason that a search stopped.
 *
 * - `complete`: every reachable state was checked.
 * - `problem`: a counterexample was found.
 * - `time`, `memory`: a resource limit was reached.
 * - `stopped`: the caller aborted the search.
 * - `endless`: a limit was reached, and the state space is infinite because nodes read the clock.
 * - `doubtful`: a counterexample didn't reproduce on live nodes.
 */
export type SearchEndReason =
  | 'complete'
  | 'problem'
  | 'time'
  | 'memory'
  | 'stopped'
  | 'endless'
  | 'doubtful';

/** The size of the state space explored so far. */
interface SearchProgress {
  states: number;
  transitions: number;
  depth: number;
}

/** The progress of a running search. */
export interface RunningSearch extends SearchProgress {
  /** Whether any node has set a timer so far. */
  hasTimers: boolean;
}

/** The result of a model-checking run. */
export interface ModelCheckResult extends SearchProgress {
  end: SearchEndReason;
  nodeCount: number;
  /**
   * Describes each reduction that was applied and that may have hidden a violation within the
   * bounds.
   */
  reductions: readonly string[];
  /** Whether nodes read the clock, so that the time is part of their state. */
  countsTime: boolean;
  /** The client operations, in the syntax of `--operations`. */
  operations: readonly string[];
  /** For each applicable milestone, such as electing a leader, whether any state reached it. */
  achieved: ReadonlyMap<string, boolean>;
  /** Describes a context value that keeps growing and may make the state space infinite. */
  counter?: string | undefined;
  /** Describes the violation. `choices` holds the counterexample as scenario steps. */
  problem?: string;
  choices?: readonly string[];
  /**
   * The length of the counterexample in model checker steps, which can differ from the length of
   * `choices`.
   */
  steps?: number;
  /** Whether no counterexample has fewer steps. */
  isShortest?: boolean;
}
