import type { LogEvent, NodeInput } from 'maelstate';
import type { scanStateDiff, StateSummary } from './state-summary.ts';

/**
 * The measured size of the service state, its size limit, the progress of the scans that measure
 * it, and the warnings about it.
 */
export interface StateSize {
  /** Approximate serialized length of the state at the last scan, in characters. */
  length: number;
  /** The configured maximum length (`--max-state`), in characters. */
  most: number;
  /**
   * The effective limit, at which commands that grow the state are rejected. It is lower than
   * `most` if the process doesn't have enough memory.
   */
  limit: number;
  memory?: NodeInput['memory'];
  /**
   * The last scanned state and its summary. `null` if the next scan must cover the entire state.
   */
  read: { state: unknown; sum: StateSummary } | null;
  /** The scan in progress, if any. */
  reading: StateScan | null;
  /** Total length of the entries applied since the last scan. `unreadEntries` is their count. */
  unreadLength: number;
  unreadEntries: number;
  /**
   * Number of entries between scans. It grows with the size of plain objects in the state, because
   * a scan visits all their properties.
   */
  interval: number;
  /**
   * Level of the last log message about the size: `warning` near the limit, and `error` at the
   * limit.
   */
  loggedLevel: NonNullable<LogEvent['level']>;
  /** The messages that `RaftStep.warnOnce` has logged. */
  warnings?: readonly string[];
}

/**
 * An incremental scan that computes the size and digest of the state at `index`. The state is
 * immutable, so the node can apply later entries during the scan.
 */
export interface StateScan {
  state: unknown;
  index: number;
  /** Summary of the baseline state. The scan computes the difference from it. */
  from: StateSummary;
  steps: ReturnType<typeof scanStateDiff>;
  /** Whether the scan is part of a divergence check. */
  isNamed: boolean;
}

/** Returns the size record of a state that hasn't been scanned yet. */
export function createStateSize(
  length: number,
  maxLength: number,
  memory: NodeInput['memory'],
): StateSize {
  return {
    length,
    most: maxLength,
    limit: maxLength,
    ...(memory && { memory }),
    read: null,
    reading: null,
    unreadLength: 0,
    unreadEntries: 0,
    interval: 1,
    loggedLevel: 'info',
  };
}
