import type { EndpointId } from '../../../node/wire/message.ts';
import { isClient } from '../../cluster/network/network.ts';
import type { Nanoseconds } from '../../cluster/time/clock.ts';
import type { HistoryEvent } from '../../history/history.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import { select, type Selection } from './exchanges.ts';

/** An operation of the history, with the data that identifies its request in the journal. */
export interface ClientOperation {
  node: EndpointId;
  /** The type of its first request, if the operation is named after that type. */
  requestType: string | undefined;
  /** The number of similar operations that precede it at the same instant of a simulation. */
  rank: number;
  /** These times are on the journal's clock. */
  invokedAt: Nanoseconds;
  endedAt: Nanoseconds;
}

/** Chooses operations while the history is read, and then selects their messages. */
export interface ExcerptRule {
  /** Set if `select` needs the recording, which exists only after the journal was read. */
  needsRecording?: boolean;
  /** Called for the invocation and for the completion of each operation. */
  observe(operation: ClientOperation, event: HistoryEvent): void;
  /**
   * Returns the selections in order of importance. Each message is also offered to them in this
   * order, so a condition that reads an earlier selection may already find the message there.
   */
  select(recording?: RecordedRun): Selection[];
}

/** Selects an operation's first request. */
export function selectRequest({
  node,
  requestType,
  rank,
  invokedAt,
  endedAt,
}: ClientOperation): Selection {
  let skipped = 0;
  return select('first', 1, ({ time, src, dest, body }) => {
    if (time < invokedAt || time > endedAt || dest !== node || !isClient(src)) return false;
    return (requestType ?? body.type) === body.type && skipped++ === rank;
  });
}

/**
 * Selects an operation's first request, and its traffic: the client's further requests, and the
 * node's messages until it starts on another request after the operation.
 */
export function selectOperation(
  operation: ClientOperation,
  trafficLimit: number,
): [request: Selection, traffic: Selection] {
  const { node, endedAt } = operation;
  const request = selectRequest(operation);
  let isOver = false;
  const traffic = select('first', trafficLimit, (message) => {
    const first = request.exchanges[0]?.message;
    if (!first || first === message || isOver) return false;
    isOver = message.time > endedAt && message.dest === node && isClient(message.src);
    return !isOver && (message.src === node || message.src === first.src);
  });
  return [request, traffic];
}
