import { type ReportData, toSeconds } from '../../harness/report/report-data.ts';
import { isClientMessage, type MessageTable } from '../shared/space-time/message-table.ts';
import { type TimeRange, padTimeRange, clampTimeRange } from '../shared/time-range.ts';

/** Maximum number of messages in the initial view. */
const MAX_INITIAL_MESSAGES = 400;
/** Horizontal space per message in the initial view, in pixels. */
const PIXELS_PER_MESSAGE = 3;

/** In clusters with more nodes than this, client messages are initially hidden. */
const MAX_NODES_WITH_CLIENTS = 8;

/** Time to show after a failure, as a fraction of the time shown before it. */
const TRAILING_FRACTION = 0.15;

/** Returns whether the message diagram opens with client messages. It does if it has no others. */
export function showsClientsInitially(table: MessageTable, nodeCount: number): boolean {
  return (
    nodeCount <= MAX_NODES_WITH_CLIENTS ||
    table.list.every((message) => message.sentAt < 0 || isClientMessage(message))
  );
}

/**
 * Returns the initial time range of the message diagram: the messages leading up to the failure, or
 * the first messages of the workload if nothing failed. Only the messages that are shown count.
 *
 * @param width The window width in pixels.
 * @param failureRange When the failure occurred.
 */
export function getInitialMessageRange(
  table: MessageTable,
  nodeCount: number,
  span: TimeRange,
  width: number,
  failureRange?: TimeRange,
): TimeRange {
  const count = Math.min(MAX_INITIAL_MESSAGES, Math.round(width / PIXELS_PER_MESSAGE));
  const shown = showsClientsInitially(table, nodeCount)
    ? table.list
    : table.list.filter((message) => !isClientMessage(message));
  const times = shown.map(({ sentAt }) => sentAt);
  if (failureRange) {
    const lastIndex = times.findLastIndex((sentAt) => sentAt <= failureRange.to);
    const from =
      lastIndex < 0 ? failureRange.from : times[Math.max(0, lastIndex - Math.round(count / 2))]!;
    return clampTimeRange(
      { from, to: failureRange.to + TRAILING_FRACTION * (failureRange.to - from) },
      span,
    );
  }
  const firstIndex = Math.max(
    0,
    times.findIndex((sentAt) => sentAt >= 0),
  );
  // A large cluster can send all of these messages in one instant.
  const firstArrival = shown[firstIndex]?.arrivedAt[0] ?? 0;
  const to = Math.max(times[firstIndex + count] ?? times.at(-1) ?? 1, firstArrival);
  return clampTimeRange({ from: times[firstIndex] ?? 0, to }, span);
}

/** Minimum time range of the charts, in seconds. */
const MIN_SPAN_SECONDS = 0.1;
/** Padding at each end of the charts, as a fraction of their time range. */
const PADDING_FRACTION = 0.006;

/** Returns the time range of the charts, from the start of the workload to the end of the run. */
export function getChartTimeRange(data: ReportData): TimeRange {
  const { from, to } = getRunTimeRange(data);
  return to > 0 && from < 0 ? padTimeRange({ from: 0, to }, PADDING_FRACTION) : { from, to };
}

/**
 * Returns the time range of the whole run. It can start before 0, because nodes are initialized
 * before the workload starts.
 */
export function getRunTimeRange({ span }: ReportData): TimeRange {
  const from = toSeconds(span.from);
  return padTimeRange(
    { from, to: Math.max(toSeconds(span.to), from + MIN_SPAN_SECONDS) },
    PADDING_FRACTION,
  );
}
