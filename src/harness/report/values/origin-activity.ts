import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { hasMsgId, isClient, isReply } from '../../cluster/network/network.ts';
import type { Nanoseconds } from '../../cluster/time/clock.ts';
import type { SendLine } from '../../results/read-journal.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { getTestNodeIds } from '../../runner/test-options.ts';
import { groupBy } from '../../utils/group-by.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import { formatReportTime, toMicroseconds } from '../report-data.ts';
import { formatShortList } from './describe-messages.ts';

/** A message to a node, without the bulk of its body. */
interface Inbound {
  src: EndpointId;
  dest: EndpointId;
  type: string;
  /** The keys of the values that it lists, among those that findings refer to. */
  listed: unknown[];
  repliesTo: string | undefined;
}

type Delivery = Inbound & { at: Nanoseconds };

/** What the node that got a value from a client did with it. */
export interface OriginActivity {
  key: unknown;
  node: EndpointId;
  addedAt?: Nanoseconds;
  /** Whether it then sent any message to another node or a service. */
  hasSent: boolean;
  /** Its messages that had the value in a proven field: their types, and their number by receiver. */
  types: Set<string>;
  counts: Map<EndpointId, number>;
  requests: Set<string>;
  /** The last of them, and the next message that refers to the value. */
  last?: { at: Nanoseconds; after?: Delivery };
}

const getRequestKey = (peer: EndpointId, msgId: unknown) => `${peer} ${String(jsonKey(msgId))}`;

/** Reads the journal again, to follow the origin of each value that a finding refers to. */
export function recordOriginActivity(
  { paths, tracer }: Pick<RecordedRun, 'paths' | 'tracer'>,
  run: Pick<SavedRunRecord, 'options' | 'messages'>,
): OriginActivity[] {
  const nodes = getTestNodeIds(run.options);
  const activities = [...paths].map(([key, { value }]): OriginActivity => {
    const sends = { types: new Set<string>(), counts: new Map(), requests: new Set<string>() };
    return { key, node: nodes[value.node]!, hasSent: false, ...sends };
  });
  const byNode = groupBy(activities, ({ node }) => node);
  const inbound = new Map<number, Inbound>();

  const recordSend = (line: SendLine) => {
    const { id, src, dest, body, time } = line;
    if (isClient(dest) || !(byNode.has(src) || byNode.has(dest))) return;
    const type = `${body.type ?? ''}`;
    const mentions = tracer.listValues(line).filter(({ key }) => paths.has(key));
    const listed = mentions.map(({ key }) => key);
    const repliesTo = isReply(body) ? getRequestKey(src, body.in_reply_to) : undefined;
    if (byNode.has(dest)) inbound.set(id, { src, dest, type, listed, repliesTo });
    for (const activity of byNode.get(src) ?? []) {
      if (activity.addedAt === undefined || dest === src) continue;
      activity.hasSent = true;
      if (!mentions.some(({ key, field }) => key === activity.key && tracer.isProven(field)))
        continue;
      activity.types.add(type);
      activity.counts.set(dest, (activity.counts.get(dest) ?? 0) + 1);
      if (hasMsgId(body)) activity.requests.add(getRequestKey(dest, body.msg_id));
      activity.last = { at: time };
    }
  };
  const recordDelivery = (delivery: Delivery) => {
    const { src, dest, listed, repliesTo = '', at } = delivery;
    for (const activity of byNode.get(dest)!) {
      const isListed = listed.includes(activity.key);
      if (isListed && isClient(src)) activity.addedAt ??= at;
      else if (activity.last && (isListed || activity.requests.has(repliesTo)))
        activity.last.after ??= delivery;
    }
  };
  for (const line of run.messages()) {
    if (line.type === 'send') recordSend(line);
    else if (inbound.has(line.id)) recordDelivery({ ...inbound.get(line.id)!, at: line.time });
  }
  return activities;
}

/**
 * States where an origin sent its value, when it last did, and the next message about the value.
 *
 * @param isTraced Whether the proven fields are known to be the only way for values to travel.
 * @param isOnlyHolder Whether no other node is known to have had the value.
 */
export function describeOriginActivity(
  { key, node, addedAt, hasSent, types, counts, last }: OriginActivity,
  { isTraced, isOnlyHolder }: { isTraced: boolean; isOnlyHolder: boolean },
  loadBeganAt: Nanoseconds,
): string | undefined {
  if (addedAt === undefined || (hasSent && !isTraced)) return undefined;
  const formatTime = (time: Nanoseconds) => formatReportTime(toMicroseconds(time - loadBeganAt));
  const added = `${node} got the value from a client at ${formatTime(addedAt)}`;
  if (!last) return isOnlyHolder ? `${added}, and never sent it to another node` : undefined;

  const receivers = [...groupBy(counts.keys(), (dest) => counts.get(dest)!)].map(
    ([count, group]) => `${count === 1 ? 'once' : `${count} times`} to ${formatShortList(group)}`,
  );
  const typeList = formatShortList([...types].map((type) => JSON.stringify(type)));
  const formatDelivery = ({ type, src, at }: Delivery) =>
    `${JSON.stringify(type)} from ${isClient(src) ? 'a client' : src} at ${formatTime(at)}`;
  const { at, after } = last;
  const sentences = [
    `${added}, and sent it in ${typeList} messages: ${receivers.join('; ')}`,
    `It never sent the value again after ${formatTime(at)}`,
  ];
  if (after) {
    const relation = after.listed.includes(key) ? 'listed the value' : 'replied to one of them';
    sentences.push(`After that, ${formatDelivery(after)} ${relation}`);
  }
  return sentences.join('. ');
}
