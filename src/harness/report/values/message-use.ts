import { formatSuccessPercent } from '../../checkers/operation-counter.ts';
import { isClient } from '../../cluster/network/network.ts';
import { isService } from '../../cluster/services/services.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { getTestNodeIds } from '../../runner/test-options.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import { formatReportTime, toMicroseconds } from '../report-data.ts';
import { formatShortList } from './describe-messages.ts';

/** A node stands out if it sent more than this multiple of the mean. */
const BUSY_SENDER_FACTOR = 2;

/**
 * Describes the messages that count toward a target for messages per operation. Returns `undefined`
 * unless the run shows which message first brought each value to each node.
 */
export function describeMessageUse(
  { values, valueKeys, tracer, kills }: RecordedRun,
  run: SavedRunRecord,
): string | undefined {
  // After a kill, a value can be new to a node for a second time.
  if (!values || values.list.length < values.total || kills.length > 0) return undefined;
  if (values.list.some(({ isBound, delays }) => isBound || delays.includes(null))) return undefined;
  const nodes = getTestNodeIds(run.options);
  const firstDeliveries = new Set(
    valueKeys.flatMap((key) => nodes.map((node) => tracer.findPresence(node, key).messageId)),
  );
  const countBySender = new Map<string, number>();
  let [total, usefulCount, lateCount, lastArrival] = [0, 0, 0, 0];
  for (const line of run.messages()) {
    if (line.type === 'recv') {
      if (firstDeliveries.delete(line.id)) [lateCount, lastArrival] = [0, line.time];
    } else if (!isClient(line.src) && !isClient(line.dest)) {
      if (isService(line.dest)) return undefined; // The tracer follows values only to nodes.
      total++;
      lateCount++;
      if (firstDeliveries.has(line.id)) usefulCount++;
      countBySender.set(line.src, (countBySender.get(line.src) ?? 0) + 1);
    }
  }

  const formatShare = (count: number) => `${count} (${formatSuccessPercent(count / total)})`;
  const time = formatReportTime(toMicroseconds(lastArrival - run.loadBeganAt));
  const lines = [
    `Of ${total} messages, ${formatShare(total - usefulCount)} delivered no value that was new to the receiver`,
    `${formatShare(lateCount)} ${lateCount === 1 ? 'was' : 'were'} sent after every value had reached every node, at ${time}`,
  ];
  const busiest = [...countBySender]
    .filter(([, count]) => count > (BUSY_SENDER_FACTOR * total) / nodes.length)
    .toSorted(([, a], [, b]) => b - a)
    .map(([sender, count]) => `${sender} with ${formatShare(count)}`);
  if (busiest.length > 0) lines.push(`Busiest senders: ${formatShortList(busiest)}`);
  return lines.join('\n');
}
