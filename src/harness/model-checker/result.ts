import type { NodeProgram } from '../../node/api/define-node.ts';
import type { Workload } from '../workloads/workload.ts';
import type { Bounds } from './bounds.ts';

/** What to check. It is the same in every search of a run. */
export interface CheckerSettings {
  program: NodeProgram;
  workload: Workload;
  bounds: Bounds;
  maxSampledTraces: number;
}

/**
 * The reason that a search stopped.
 *
 * - `complete`: every reachable state was checked, and every check passed.
 * - `problem`: a counterexample was found.
 * - `time`, `memory`: a resource limit was reached.
 * - `stopped`: the caller aborted the search.
 * - `endless`: a limit was reached, and the state space is infinite because nodes read the clock.
 * - `doubtful`: the search ended, but the evidence for a verdict is missing. See `doubt`.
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
  /** Describes each check that ran. */
  checks: readonly string[];
  /** Describes likely mistakes that don't affect the verdict. */
  warnings: readonly string[];
  /** Describes the missing evidence if `end` is `doubtful`. */
  doubt?: string;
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
  /** Whether the violation is a wait that doesn't end. */
  isWait?: boolean;
  /** Helps to interpret the violation, for example by naming a weaker model that allows it. */
  hint?: string | undefined;
  choices?: readonly string[];
  /**
   * The length of the counterexample in model checker steps, which can differ from the length of
   * `choices`.
   */
  steps?: number;
  /** Whether no counterexample has fewer steps. */
  isShortest?: boolean;
}

const END_DESCRIPTIONS: Record<SearchEndReason, string> = {
  complete: 'all interleavings within the bounds',
  problem: 'stopped at the first violation',
  time: 'time limit reached; increase --time-limit',
  memory: 'memory limit reached; increase --memory',
  stopped: 'interrupted',
  doubtful: 'the evidence for a verdict is missing',
  endless:
    'limit reached: this node or its view reads the clock, so its state space is infinite. Set --timers, or define view.counts',
};

/** Explains why a search ended. For the verdict UNKNOWN, this is the reason. */
export function describeEnd({ end, doubt, counter }: ModelCheckResult): string {
  if (!counter) return doubt ?? END_DESCRIPTIONS[end];
  return `stopped: ${counter}, so the state space may be infinite. Set --timers, or define view.counts`;
}
