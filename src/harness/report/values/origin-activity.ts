import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { hasMsgId, isClient, isReply } from '../../cluster/network/network.ts';
import type { Nanoseconds } from '../../cluster/time/clock.ts';
import type { SendLine } from '../../results/read-journal.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { getTestNodeIds } from '../../runner/test-options.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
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

/** The values that a node sent to another, when it last sent one, and when it last repeated one. */
type Link = { keys: Set<unknown>; lastAt?: Nanoseconds; repeatedAt?: Nanoseconds };
type Delivery = Inbound & { at: Nanoseconds };

/** What a node that had a value did with it. */
export interface OriginActivity {
  key: unknown;
  node: EndpointId;
  isOrigin: boolean;
  /** When it got the value from a client. */
  addedAt?: Nanoseconds;
  /** Whether any of its messages, other than an acknowledgment, listed the value. */
  hasListed?: boolean;
  links: Map<EndpointId, Link>;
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

/** Reads the journal again, to follow the holders of each value that a finding refers to. */
export function recordOriginActivity(
  { paths, tracer }: Pick<RecordedRun, 'paths' | 'tracer'>,
  run: Pick<SavedRunRecord, 'options' | 'messages'>,
): OriginActivity[] {
  const nodes = getTestNodeIds(run.options);
  const linksByNode = new Map(nodes.map((node) => [node, new Map<EndpointId, Link>()]));
  const activities = [...paths].flatMap(([key, { value }]) =>
    [...linksByNode].map(([node, links]): OriginActivity => {
      const sends = { types: new Set<string>(), counts: new Map(), requests: new Set<string>() };
      return { key, node, isOrigin: node === nodes[value.node], links, hasSent: false, ...sends };
    }),
  );
  const byNode = groupBy(activities, ({ node }) => node);
  const inbound = new Map<number, Inbound>();

  const recordSend = (line: SendLine) => {
    const { id, src, dest, body, time } = line;
    if (isClient(dest) || !(byNode.has(src) || byNode.has(dest))) return;
    const type = `${body.type ?? ''}`;
    const values = tracer.listValues(line);
    const proven = new Set(values.filter(({ field }) => tracer.isProven(field)).map((v) => v.key));
    for (const key of linksByNode.has(src) ? proven : []) {
      const link = getOrAdd(linksByNode.get(src)!, dest, (): Link => ({ keys: new Set() }));
      if (link.keys.has(key)) link.repeatedAt = time;
      link.lastAt = time;
      link.keys.add(key);
    }
    const listed = values.map(({ key }) => key).filter((key) => paths.has(key));
    const repliesTo = isReply(body) ? getRequestKey(src, body.in_reply_to) : undefined;
    if (byNode.has(dest)) inbound.set(id, { src, dest, type, listed, repliesTo });
    for (const activity of byNode.get(src) ?? []) {
      if ((activity.isOrigin && activity.addedAt === undefined) || dest === src) continue;
      activity.hasSent = true;
      activity.hasListed ||= !repliesTo && listed.includes(activity.key);
      if (!proven.has(activity.key)) continue;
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
 * States where a node sent a value and, if a message was lost, what followed the last attempt.
 *
 * @param isTraced Whether the proven fields are known to be the only way for values to travel.
 * @param isOnlyHolder Whether no other node is known to have had the value.
 */
export function describeOriginActivity(
  { key, node, isOrigin, addedAt, hasSent, types, counts, last }: OriginActivity,
  { isTraced, isOnlyHolder, isLost }: Record<'isTraced' | 'isOnlyHolder' | 'isLost', boolean>,
  loadBeganAt: Nanoseconds,
): string | undefined {
  if ((isOrigin ? addedAt === undefined : !last) || (hasSent && !isTraced)) return undefined;
  const formatTime = (time: Nanoseconds) => formatReportTime(toMicroseconds(time - loadBeganAt));
  const added = `${node} got the value from a client at ${formatTime(addedAt ?? 0)}`;
  if (!last) return isOnlyHolder ? `${added}, and never sent it to another node` : undefined;

  const receivers = [...groupBy(counts.keys(), (dest) => counts.get(dest)!)].map(
    ([count, group]) => `${count === 1 ? 'once' : `${count} times`} to ${formatShortList(group)}`,
  );
  const typeList = formatShortList([...types].map((type) => JSON.stringify(type)));
  const formatDelivery = ({ type, src, at }: Delivery) =>
    `${JSON.stringify(type)} from ${isClient(src) ? 'a client' : src} at ${formatTime(at)}`;
  const { at, after } = last;
  const sent = `${isOrigin ? `${added}, and` : node} sent it in ${typeList} messages: ${receivers.join('; ')}`;
  if (!isLost) return sent;
  const sentences = [sent, `It never sent the value again after ${formatTime(at)}`];
  if (after) {
    const relation = after.listed.includes(key) ? 'listed the value' : 'replied to one of them';
    sentences.push(`After that, ${formatDelivery(after)} ${relation}`);
  }
  return sentences.join('. ');
}
