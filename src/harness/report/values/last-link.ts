import type { EndpointId } from '../../../node/wire/message.ts';
import { buildTopology } from '../../cluster/network/topologies.ts';
import type { Fault } from '../../faults/fault.ts';
import { NEVER, withRealEnds } from '../../faults/lasting-faults.ts';
import { findMessageLossCause } from '../../faults/message-loss.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { getTestNodeIds } from '../../runner/test-options.ts';
import { findNextKill } from '../diagnosis/fault-queries.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import type { ValuePath } from '../recording/record-values.ts';
import { type RecordedMessage, toSeconds } from '../report-data.ts';

/** The link on which a value stopped. */
export interface LastLink {
  /** A node that had the value, and a node that is missing it. */
  source: EndpointId;
  target: EndpointId;
  /** Whether `source` passed on other nodes' values to `target`. */
  isRelay: boolean;
  /** The messages that are known to have brought the value to `source`, latest first. */
  hops: RecordedMessage[];
  /** The message that delivered the value to a node that is missing it, or the last to list it. */
  attempt: RecordedMessage | undefined;
  /** The fault that kept the value from `target` or erased it there, if that fault ended. */
  fault: Fault | undefined;
}

interface MissingValue {
  /** Not set for a value that the report doesn't trace. */
  path: ValuePath | undefined;
  origin: EndpointId;
  lacking: readonly EndpointId[];
}

const hasArrived = ({ arrivedAt }: RecordedMessage) => arrivedAt.length > 0;

function findHop(path: ValuePath | undefined, node: EndpointId): RecordedMessage | undefined {
  const { messageId } = path?.holders.find((holder) => holder.node === node) ?? {};
  return path?.carriers.find(({ message }) => message.id === messageId)?.message;
}

/** Returns the messages that are known to have brought a value to a node, latest first. */
function findHops(path: ValuePath | undefined, node: EndpointId): RecordedMessage[] {
  const hops: RecordedMessage[] = [];
  for (let hop = findHop(path, node); hop && !hops.includes(hop); hop = findHop(path, hop.src))
    hops.push(hop);
  return hops;
}

/**
 * Chooses the link of the last attempt to send a value. If there was none, or that link never works
 * again, chooses a link that could have carried the value instead.
 */
export function findLastLink(
  recording: Pick<RecordedRun, 'allMessages' | 'messages' | 'kills' | 'values'>,
  run: Pick<SavedRunRecord, 'options' | 'schedule'>,
  { path, origin, lacking }: MissingValue,
): LastLink {
  const { allMessages, messages, kills, values } = recording;
  const carriers = path?.carriers.map(({ message }) => message) ?? [];
  const list = allMessages ?? messages.list;
  const attempts = carriers.filter(({ dest }) => lacking.includes(dest));
  const attempt =
    lacking.map((node) => findHop(path, node)).find(Boolean) ??
    attempts.findLast(hasArrived) ??
    attempts.at(-1);
  // A node that only a read shows to have the value has no known time of arrival.
  const holders = new Map(
    (path?.holders ?? [])
      .filter(({ node, messageId }) => messageId !== undefined || node === origin)
      .toSorted((a, b) => b.firstAt - a.firstAt || b.messageId! - a.messageId!)
      .map((holder) => [holder.node, holder]),
  );
  const keepers = [...holders.keys()].filter(
    (node) => !lacking.includes(node) && !path?.missingFrom.includes(node),
  );
  const nodes = getTestNodeIds(run.options);
  const relayed = list.filter(({ src, newValues }) =>
    newValues?.some((index) => nodes[values!.list[index]!.node] !== src),
  );
  // A node may not be meant to relay, unless the origin can't deliver the value anymore.
  const needsRelay = run.options.noHeal || !keepers.includes(origin);
  const senders = keepers.filter(
    (id) => id === origin || needsRelay || relayed.some(({ src }) => src === id),
  );
  const chances = list.filter(
    ({ src, dest, sentAt }) =>
      lacking.includes(dest) && senders.includes(src) && sentAt >= holders.get(src)!.firstAt,
  );
  const delivered = chances.filter(hasArrived);
  const link =
    delivered.find(({ src, dest }) => src === attempt?.src && dest === attempt.dest) ??
    senders.map((node) => delivered.find(({ src }) => src === node)).find(Boolean) ??
    attempt ??
    findIdleLink(senders, lacking, list, run.options);
  const { src: source = senders[0] ?? origin, dest: target = lacking[0]! } = link ?? {};

  const hops = findHops(path, source);
  const schedule = withRealEnds(run.schedule, run.options);
  const isOnLink = ({ src, dest }: RecordedMessage) => src === source && dest === target;
  const sent = attempt && isOnLink(attempt) ? attempt : chances.find(isOnLink);
  const erased = path?.holders.find(({ node }) => node === target);
  const fault = erased
    ? findNextKill(kills, target, erased.lastAt)?.fault
    : sent && !hasArrived(sent)
      ? findMessageLossCause(sent, toSeconds(sent.sentAt), schedule)?.fault
      : undefined;
  const isRelay = relayed.some(isOnLink);
  return { source, target, isRelay, hops, attempt, fault: fault?.to === NEVER ? undefined : fault };
}

/** Finds a link that the nodes used at any time, in either direction, or else one in the topology. */
function findIdleLink(
  senders: readonly EndpointId[],
  lacking: readonly EndpointId[],
  messages: readonly RecordedMessage[],
  options: SavedRunRecord['options'],
): { src: EndpointId; dest: EndpointId } | undefined {
  const links = senders.flatMap((src) => lacking.map((dest) => ({ src, dest })));
  const used = new Set(messages.map(({ src, dest }) => `${src} ${dest}`));
  const topology = buildTopology(options.topology, getTestNodeIds(options));
  return (
    links.find(({ src, dest }) => used.has(`${src} ${dest}`) || used.has(`${dest} ${src}`)) ??
    links.find(({ src, dest }) => topology[src]?.includes(dest))
  );
}
