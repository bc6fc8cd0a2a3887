import { formatWordList } from '../utils/format.ts';

/** Time since the start of the workload. */
type Nanoseconds = number;

/**
 * The data that the report uses to draw an anomaly. Its size doesn't grow with the length of the
 * test.
 */
export type AnomalyDiagram =
  | TimelineDiagramData
  | CycleDiagramData
  | LogDiagramData
  | SumsDiagramData;

/**
 * A timeline of operations: either those leading up to a linearizability violation, or those that
 * returned the same ID.
 */
export interface TimelineDiagramData {
  kind: 'timeline';
  operations: TimelineBar[];
  /** The number of earlier operations that are omitted. */
  earlier: number;
  /** The possible states when the nonlinearizable operation returned. Empty for duplicate IDs. */
  states: string[];
  /** Set if `states` is incomplete. */
  hasMoreStates?: true;
}

/** Completes a sentence about an object with its possible states: `could only be 3 or 5`. */
export function describeStates({
  states,
  hasMoreStates,
}: Pick<TimelineDiagramData, 'states' | 'hasMoreStates'>): string {
  return `could ${hasMoreStates ? 'be in states such as' : 'only be'} ${formatWordList(states, 'or')}`;
}

/** One operation in a timeline diagram. */
export interface TimelineBar {
  process: number;
  /** The index of the invocation in the history. */
  event: number;
  text: string;
  /**
   * `ordered` if the operation is in the longest linearization found, `open` if it isn't and
   * doesn't have to be, and `misfit` if it is the operation that causes the anomaly.
   */
  role: 'ordered' | 'open' | 'misfit';
  /**
   * The operation's 1-based position in the linearization. `state` is the model's state after it.
   */
  place?: number;
  state?: string;
  /** Set on the few operations that together demonstrate the anomaly. */
  decides?: true;
  calledAt: Nanoseconds;
  /** `null` if the operation was still pending when the anomaly occurred. */
  returnedAt: Nanoseconds | null;
}

/**
 * A diagram of the transactions in an anomaly. In a dependency cycle, each transaction must precede
 * the next.
 */
export interface CycleDiagramData {
  kind: 'cycle';
  /** The key involved, for anomalies that concern a single key. */
  key?: string;
  /** For a lost update, the version that all the transactions read before writing. */
  version?: string;
  transactions: {
    name: string;
    process: number;
    /** The history indices of the invocation and the completion. */
    invoked: number;
    completed: number | null;
    outcome: string;
    /** The formatted micro-operations. */
    operations: string[];
    /** The indices of the micro-operations on `key`. */
    marked?: number[];
  }[];
  /** The dependency edges. `key` is `null` for real-time and process-order edges. */
  edges: { from: string; to: string; type: string; key: string | null; why: string }[];
}

/** A diagram of the part of a Kafka log around an anomaly, with one row per message. */
export interface LogDiagramData {
  kind: 'log';
  rows: LogDiagramRow[];
  /** The relevant polls, one per column. */
  polls: { process: number; event: number }[];
}

/** One message in a Kafka log diagram. */
export interface LogDiagramRow {
  offset: number | null;
  message: number | string;
  /** The sender and the outcome of the send, or `null` if no client sent the message. */
  sent: { process: number; event: number; outcome: 'ok' | 'fail' | 'info' } | null;
  /** The number of polls that returned the message. */
  polled: number;
  /**
   * For each poll, the message's 1-based position in the result, or `null` if the poll didn't
   * return it.
   */
  places: (number | null)[];
  isWrong: boolean;
}

/** A chart that compares counter reads with the running sum of acknowledged adds. */
export interface SumsDiagramData {
  kind: 'sums';
  steps: SumsDiagramPoint[];
}

/** One point in a counter chart. */
export interface SumsDiagramPoint {
  at: Nanoseconds;
  sum: number;
  /** The value returned, if this point is a read. */
  read?: number;
  isFinal?: boolean;
}
