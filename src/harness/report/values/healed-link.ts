import type { Fault } from '../../faults/fault.ts';
import { NEVER } from '../../faults/lasting-faults.ts';
import { findMessageLossCause } from '../../faults/message-loss.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import { formatReportTime, fromSeconds, type RecordedMessage, toSeconds } from '../report-data.ts';

/**
 * States when the link healed on which a partition dropped a message. Returns
 * `undefined` for other losses, or if the link didn't heal during the run.
 *
 * @param schedule The faults, with the times at which they really ended.
 */
export function describeHealedLink(
  attempt: RecordedMessage,
  schedule: readonly Fault[],
  { span }: Pick<RecordedRun, 'span'>,
): string | undefined {
  const { src, dest, sentAt } = attempt;
  const cuts = schedule.filter((fault) => 'cuts' in fault && fault.cuts[dest]?.includes(src));
  const cause = findMessageLossCause(attempt, toSeconds(sentAt), schedule)?.fault;
  if (!cause || !cuts.includes(cause)) return undefined;
  let end = cause.to;
  for (const { from, to } of cuts.toSorted((a, b) => a.from - b.from))
    if (from <= end) end = Math.max(end, to);
  const healedAt = fromSeconds(end);
  if (end === NEVER || healedAt > span.to) return undefined;
  return `The link healed at ${formatReportTime(healedAt)}`;
}
