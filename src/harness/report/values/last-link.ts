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

type Link = Pick<RecordedMessage, 'src' | 'dest'>;

const isSameLink = (a: Link, b: Link) => a.src === b.src && a.dest === b.dest;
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
  value: MissingValue,
): LastLink {
  const { allMessages, messages, kills, values } = recording;
  const { path, origin, lacking } = value;
  const list = allMessages ?? messages.list;
  const nodes = getTestNodeIds(run.options);
  const listRelayed = ({ src, newValues = [] }: RecordedMessage) =>
    newValues.map((index) => values!.list[index]!).filter(({ node }) => nodes[node] !== src);
  const relayed = list.filter((message) => listRelayed(message).length > 0);
  const since = findSenders(value, relayed, run.options);
  const senders = [...since.keys()];
  const chances = list.filter(
    ({ src, dest, sentAt }) => lacking.includes(dest) && sentAt >= (since.get(src) ?? Infinity),
  );
  const attempt = findAttempt(value);
  const [fallback = origin] =
    senders.length > 0 || !lacking.includes(origin)
      ? senders
      : nodes.filter((node) => !lacking.includes(node));
  const link = chooseLink(senders, chances, attempt) ??
    findIdleLink(senders, lacking, list, run.options) ?? {
      src: fallback,
      dest: lacking.find((node) => node !== fallback) ?? fallback,
    };
  const isOnLink = (message: Link) => isSameLink(message, link);
  const sent = attempt && isOnLink(attempt) ? attempt : chances.find(isOnLink);
  const erased = path?.holders.find(({ node }) => node === link.dest);
  const fault = erased
    ? findNextKill(kills, link.dest, erased.lastAt)?.fault
    : findFault(sent, run);
  return {
    source: link.src,
    target: link.dest,
    // The messages of a value whose time is only a bound may just mention it.
    isRelay: relayed.some(
      (message) => isOnLink(message) && listRelayed(message).some(({ isBound }) => !isBound),
    ),
    hops: findHops(path, link.src),
    attempt,
    fault: fault?.to === NEVER ? undefined : fault,
  };
}

function findAttempt({ path, lacking }: MissingValue): RecordedMessage | undefined {
  const carriers = path?.carriers.map(({ message }) => message) ?? [];
  const attempts = carriers.filter(({ dest }) => lacking.includes(dest));
  return (
    lacking.map((node) => findHop(path, node)).find(Boolean) ??
    attempts.findLast(hasArrived) ??
    attempts.at(-1)
  );
}

/** Returns the nodes that should have passed a value on, and when each got it, latest first. */
function findSenders(
  { path, origin, lacking }: MissingValue,
  relayed: readonly RecordedMessage[],
  { noHeal }: SavedRunRecord['options'],
): Map<EndpointId, number> {
  const holders = (path?.holders ?? [])
    .toSorted((a, b) => b.firstAt - a.firstAt || b.messageId! - a.messageId!)
    .filter(({ node }) => !lacking.includes(node) && !path?.missingFrom.includes(node));
  // A node that only a read shows to have the value has no known time of arrival.
  const traced = holders.filter(
    ({ node, messageId }) => messageId !== undefined || node === origin,
  );
  const keepers = traced.length > 0 ? traced : holders;
  // A node may not be meant to relay, unless the origin can't deliver the value anymore.
  const needsRelay = noHeal || !keepers.some(({ node }) => node === origin);
  const senders = keepers.filter(
    ({ node }) => node === origin || needsRelay || relayed.some(({ src }) => src === node),
  );
  return new Map(senders.map(({ node, firstAt }) => [node, firstAt]));
}

/** Prefers a link that delivered one of `chances`, the messages that could have carried the value. */
function chooseLink(
  senders: readonly EndpointId[],
  chances: readonly RecordedMessage[],
  attempt: RecordedMessage | undefined,
): Link | undefined {
  const delivered = chances.filter(hasArrived);
  if (attempt && delivered.some((message) => isSameLink(message, attempt))) return attempt;
  return senders.map((node) => delivered.find(({ src }) => src === node)).find(Boolean) ?? attempt;
}

/** Returns the fault that kept a message from arriving. */
function findFault(
  sent: RecordedMessage | undefined,
  { schedule, options }: Pick<SavedRunRecord, 'options' | 'schedule'>,
): Fault | undefined {
  if (!sent || hasArrived(sent)) return undefined;
  return findMessageLossCause(sent, toSeconds(sent.sentAt), withRealEnds(schedule, options))?.fault;
}

/** Finds a link that the nodes used at any time, in either direction, or else one in the topology. */
function findIdleLink(
  senders: readonly EndpointId[],
  lacking: readonly EndpointId[],
  messages: readonly RecordedMessage[],
  options: SavedRunRecord['options'],
): Link | undefined {
  const links = senders.flatMap((src) => lacking.map((dest) => ({ src, dest })));
  const used = new Set(messages.map(({ src, dest }) => `${src} ${dest}`));
  const topology = buildTopology(options.topology, getTestNodeIds(options));
  return (
    links.find(({ src, dest }) => used.has(`${src} ${dest}`) || used.has(`${dest} ${src}`)) ??
    links.find(({ src, dest }) => topology[src]?.includes(dest))
  );
}
