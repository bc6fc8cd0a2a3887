/** The results of a program's trial runs. */
export interface TrialResults {
  /** Whether the program comes from a file, so that each node can load its own instance. */
  canReload: boolean;
  /**
   * Whether sharing one module instance changed the history. `false` doesn't prove that sharing is
   * safe, because the trials are short and have no faults.
   */
  needsIsolation: boolean;
  /** Whether the same seed produces the same history. */
  isDeterministic: boolean;
  /** Whether the user wrote an invariant, which can depend on the module's classes and variables. */
  hasOwnInvariant: boolean;
  /** Whether the nodes can bypass `fs`, or private files change how a twin's trial ends. */
  needsRealFiles: boolean;
  /** The error of a twin that fails only with private files. */
  realFilesReason: string | undefined;
  /** Whether a twin changed the history, as it can through a global variable. */
  isDisturbedByTwin: boolean;
}

/** How the nodes and the invariants of a simulation use their module. */
export type SimulationMode =
  /** All nodes use the program's only instance. */
  | 'shared'
  /** All nodes use one instance, because the invariant can't see their variables otherwise. */
  | 'shared for invariant'
  /** Each start of a node loads its own instance. */
  | 'isolated'
  /** The nodes are isolated, and the invariant sees the variables of a twin run. */
  | 'isolated with twin'
  /** The nodes are isolated, and the invariant sees only their views. */
  | 'isolated without twin';

/** Chooses the mode that is closest to real processes and still lets the invariant work. */
export function chooseMode(trials: TrialResults): SimulationMode {
  if (!trials.canReload) return 'shared';
  if (!trials.hasOwnInvariant) return 'isolated';
  if (trials.isDeterministic && !trials.isDisturbedByTwin) return 'isolated with twin';
  return trials.needsIsolation ? 'isolated without twin' : 'shared for invariant';
}
