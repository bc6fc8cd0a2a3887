import { quote } from '../../../node/wire/quote.ts';
import { formatSuccessPercent } from '../../checkers/operation-counter.ts';
import { isClient, isReply } from '../../cluster/network/network.ts';
import { isService } from '../../cluster/services/services.ts';
import { mayDeliver } from '../../cluster/tracing/holding.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { getTestNodeIds } from '../../runner/test-options.ts';
import { formatWordList } from '../../utils/format.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import { formatReportTime, toMicroseconds } from '../report-data.ts';
import { formatShortList } from './describe-messages.ts';
import { describeEarlyRetries } from './early-retries.ts';

/** A node stands out if it sent more than this multiple of the mean. */
const BUSY_SENDER_FACTOR = 2;

/** The kinds of messages that deliver no new value, in the singular and the plural. */
const KINDS = {
  reply: ['reply', 'replies'],
  repeat: ['message with known values', 'messages with known values'],
  empty: ['message without values', 'messages without values'],
  undelivered: ['undelivered message with values', 'undelivered messages with values'],
} as const;

/** Describes the messages that count toward a target for messages per operation. */
export function describeMessageUse(recording: RecordedRun, run: SavedRunRecord): string {
  const lines = describeDeliveries(recording, run) ?? [];
  // Unless every delivery was traced, a field that seems to list values can be a counter.
  const retries = describeEarlyRetries(run, lines.length > 0 ? recording.tracer : undefined);
  const types = Object.entries(run.results.net?.servers['by-type'] ?? {})
    .toSorted(([, a], [, b]) => b['msg-count'] - a['msg-count'])
    .map(([type, { 'msg-count': count }]) => `${count} ${quote(type)}`);
  if (retries) lines.splice(1, 0, retries);
  return [`Messages by type: ${formatShortList(types, 'more types')}`, ...lines].join('\n');
}

/** Returns `undefined` unless the run shows which message first brought each value to each node. */
function describeDeliveries(
  { values, valueKeys, tracer, kills }: RecordedRun,
  run: SavedRunRecord,
): string[] | undefined {
  // After a kill, a value can be new to a node for a second time.
  if (!values || values.list.length < values.total || kills.length > 0) return undefined;
  if (values.list.some(({ isBound, delays }) => isBound || delays.includes(null))) return undefined;
  const nodes = getTestNodeIds(run.options);
  const firstDeliveries = new Set(
    valueKeys.flatMap((key) => nodes.map((node) => tracer.findPresence(node, key).messageId)),
  );
  const countBySender = new Map<string, number>();
  const counts = { reply: 0, repeat: 0, empty: 0, undelivered: 0 };
  /** The messages in flight that have values, but won't be the first to deliver any. */
  const repeats = new Set<number>();
  let [total, usefulCount, lateCount, lastArrival] = [0, 0, 0, 0];
  for (const line of run.messages()) {
    if (line.type === 'recv') {
      if (firstDeliveries.delete(line.id)) [lateCount, lastArrival] = [0, line.time];
      if (repeats.delete(line.id)) counts.repeat++;
    } else if (!isClient(line.src) && !isClient(line.dest)) {
      if (isService(line.dest)) return undefined; // The tracer follows values only to nodes.
      total++;
      lateCount++;
      if (firstDeliveries.has(line.id)) usefulCount++;
      else if (isReply(line.body)) counts.reply++;
      else if (tracer.listValues(line).some(({ field }) => mayDeliver(field))) repeats.add(line.id);
      else counts.empty++;
      countBySender.set(line.src, (countBySender.get(line.src) ?? 0) + 1);
    }
  }

  counts.undelivered = repeats.size;
  const kinds = Object.entries(KINDS).flatMap(([kind, [singular, plural]]) => {
    const count = counts[kind as keyof typeof KINDS];
    return count > 0 ? `${count} ${count === 1 ? singular : plural}` : [];
  });
  const split = kinds.length > 0 ? `: ${formatWordList(kinds)}` : '';
  const formatShare = (count: number) => `${count} (${formatSuccessPercent(count / total)})`;
  const time = formatReportTime(toMicroseconds(lastArrival - run.loadBeganAt));
  const lines = [
    `Of ${total} messages, ${formatShare(total - usefulCount)} delivered no value that was new to the receiver${split}`,
    `${formatShare(lateCount)} ${lateCount === 1 ? 'was' : 'were'} sent after every value had reached every node, at ${time}`,
  ];
  const busiest = [...countBySender]
    .filter(([, count]) => count > (BUSY_SENDER_FACTOR * total) / nodes.length)
    .toSorted(([, a], [, b]) => b - a)
    .map(([sender, count]) => `${sender} with ${formatShare(count)}`);
  if (busiest.length > 0) lines.push(`Busiest senders: ${formatShortList(busiest)}`);
  return lines;
}
