import {
  type Microseconds,
  type RecordedMessage,
  type ReportData,
  toSeconds,
} from '../../../harness/report/report-data.ts';
import type { LaneMark } from '../../shared/space-time/scene.ts';
import {
  getRangeDuration,
  type TimeRange,
  padTimeRange,
  clampTimeRange,
} from '../../shared/time-range.ts';
import { findNextKill, listHoldingPeriods } from './holding-periods.ts';

/**
 * If a value propagated in less than this number of seconds, its diagram extends to the end of the
 * active faults.
 */
const MIN_PROPAGATION_SECONDS = 1e-3;
/** Padding on each side of a propagation diagram, as a fraction of its time range. */
const PADDING_FRACTION = 0.12;

/**
 * Returns whether a message carried a value that its destination didn't have yet. `value` is an
 * index into the report's value list.
 */
export function carriesNewValue(
  { newValues }: Pick<RecordedMessage, 'newValues'>,
  value: number,
): boolean {
  return newValues?.includes(value) ?? false;
}

/**
 * Returns the padded time range in which to show a value's propagation, from its invocation to its
 * last message.
 *
 * If only one node had the value and that node was killed, the range includes the kill. If the
 * value was never forwarded or propagated instantly, the range extends to the end of the faults
 * that were active when it was added. Without such faults, the range of a value that was never
 * forwarded extends to the end of `span`.
 */
export function getPropagationRange(value: number, data: ReportData, span: TimeRange): TimeRange {
  const recordedValue = data.values?.list[value];
  if (!recordedValue) return span;
  const { invokedAt, delays } = recordedValue;
  const times = delays.flatMap((delay) => (delay === null ? [] : [invokedAt + delay]));
  const [holder, ...otherHolders] = data.run.nodes.filter((_, node) => delays[node] !== null);
  const carriers = data.messages.list.filter((message) => carriesNewValue(message, value));
  for (const { sentAt, arrivedAt } of carriers) times.push(sentAt, ...arrivedAt);
  const kill =
    otherHolders.length === 0 && holder
      ? findNextKill(data.values!.kills, holder, times[0]!)
      : undefined;
  if (kill) return addPadding(toRangeUntilLatest(invokedAt, [...times, kill.earliest]), span);
  const propagationRange = toRangeUntilLatest(invokedAt, times);
  const wasForwarded =
    otherHolders.length > 0 || carriers.some(({ src }) => data.run.nodes.includes(src));
  if (wasForwarded && getRangeDuration(propagationRange) >= MIN_PROPAGATION_SECONDS)
    return addPadding(propagationRange, span);
  const faultEndTimes = data.faults.flatMap(({ from, to }) =>
    from <= invokedAt && invokedAt < to ? to : [],
  );
  if (faultEndTimes.length > 0)
    return addPadding(toRangeUntilLatest(invokedAt, faultEndTimes), span);
  return addPadding(
    wasForwarded ? propagationRange : { from: propagationRange.from, to: span.to },
    span,
  );
}

/** Returns the range in seconds from `from` to the latest of `times`. */
function toRangeUntilLatest(from: Microseconds, times: readonly Microseconds[]): TimeRange {
  const last = times.reduce((latest, time) => Math.max(latest, time), from);
  return { from: toSeconds(from), to: toSeconds(last) };
}

function addPadding(range: TimeRange, span: TimeRange): TimeRange {
  return clampTimeRange(padTimeRange(range, PADDING_FRACTION, MIN_PROPAGATION_SECONDS), span);
}

/**
 * Returns a diagram mark for each period in which a node had a value. The first mark of the node
 * that received the client's request has a label.
 */
export function buildValueMarks(value: number, data: ReportData): LaneMark[] {
  const { values, run, messages, span } = data;
  const recordedValue = values?.list[value];
  if (!recordedValue) return [];
  const request = messages.list.find(
    (message) => carriesNewValue(message, value) && !run.nodes.includes(message.src),
  );
  return run.nodes.flatMap((node, index) =>
    listHoldingPeriods(recordedValue, [index, node], values.kills).map(({ from, to }, period) => ({
      node,
      at: toSeconds(from),
      until: toSeconds(Math.min(to, span.to)),
      text: period === 0 && node === request?.dest ? `${recordedValue.text} added` : undefined,
    })),
  );
}
