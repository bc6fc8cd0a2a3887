import type { Body, EndpointId } from '../../../node/wire/message.ts';
import type { HistoryEvent } from '../../history/history.ts';
import type { Operation } from '../../workloads/workload.ts';

/** The completion of an operation. `malformed` describes a reply that doesn't match its schema. */
export type Completion = Pick<HistoryEvent, 'type' | 'value' | 'error'> & { malformed?: string };

/** An operation in progress: its client, its target node, and the replies so far. */
export interface Exchange {
  client: EndpointId;
  node: number;
  replies: readonly Body[];
}

/** The status of one operation in a history, or `null` if it hasn't been invoked. */
export type OperationStatus = null | {
  /**
   * The operations that had completed when this one was invoked. Checkers need only this order, not
   * timestamps.
   */
  after: readonly number[];
  /** Set while the operation is in progress. */
  exchange?: Exchange;
  /** Whether a reply is pending. */
  waits?: boolean;
  /** Whether the target node was killed while a reply was pending, so that it may never reply. */
  isCutOff?: boolean;
  end?: Completion;
  /** The replies behind a result that JSON can't represent, such as a `Set`. They identify it. */
  replies?: readonly Body[];
};

/**
 * Converts a history to a sequence of events in which each operation is invoked after exactly the
 * operations in its `after` list have completed.
 */
export function toHistoryEvents(
  statuses: readonly OperationStatus[],
  operations: readonly Operation[],
  firstFinalIndex: number,
): HistoryEvent[] {
  const events = statuses.flatMap((status, process) => {
    if (!status) return [];
    const { f, value } = operations[process]!;
    const laterInvokeTimes = statuses.flatMap((other) =>
      other?.after.includes(process) ? other.after.length : [],
    );
    const final = process >= firstFinalIndex && { 'final?': true as const };
    const invocation = {
      time: status.after.length,
      process,
      f,
      type: 'invoke',
      value,
      ...final,
    } as const;
    return status.end
      ? [invocation, { ...invocation, ...status.end, time: Math.min(...laterInvokeTimes) - 0.5 }]
      : invocation;
  });
  return events
    .toSorted((a, b) => a.time - b.time)
    .map((event, index) => ({ ...event, index, time: index }));
}
