/**
 * One line of `history.ndjson`: the invocation or completion of an operation, or a nemesis action.
 */
export interface HistoryEvent {
  /** The event's position in the history, starting at 0. */
  index: number;
  /** Nanoseconds since the start of the workload. */
  time: number;
  /**
   * `invoke` starts an operation. It completes with `ok` (took effect), `fail` (had no effect), or
   * `info` (indeterminate).
   */
  type: 'invoke' | 'ok' | 'fail' | 'info';
  /** A process runs one operation at a time and is never reused after an `info` completion. */
  process: number | 'nemesis';
  /** The operation's name, such as `broadcast` or `read`. */
  f: string;
  value: unknown;
  /** Whether the operation belongs to the final reads. */
  'final?'?: true;
  /** For the retry of a failed final read, the process of the first attempt. */
  'retry-of'?: number;
  /** For the `kafka` workload's `assign` only: whether the client seeks to the first offset. */
  'seek-to-beginning?'?: true;
  /**
   * For the `kafka` workload's `assign` only: the committed offsets that the node returned, by key.
   */
  committed?: Readonly<Record<string, number>>;
  /** The error of a `fail` or `info` completion. */
  error?: unknown;
}
