import type { EndpointId } from '../../../node/wire/message.ts';
import type { Fault } from '../../faults/fault.ts';
import { NEVER } from '../../faults/lasting-faults.ts';
import { findMessageLossCause } from '../../faults/message-loss.ts';
import { findNextKill } from '../diagnosis/fault-queries.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import type { ValuePath } from '../recording/record-values.ts';
import { type RecordedMessage, toSeconds } from '../report-data.ts';

/** The link on which a value stopped. */
export interface LastLink {
  /** A node that had the value, and a node that is missing it. */
  source: EndpointId;
  target: EndpointId;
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

/**
 * Chooses the link of the last attempt to send a value. If there was none, or that link never works
 * again, chooses a link that could have carried the value instead.
 */
export function findLastLink(
  { messages, kills }: Pick<RecordedRun, 'messages' | 'kills'>,
  schedule: readonly Fault[],
  { path, origin, lacking }: MissingValue,
): LastLink {
  const carriers = path?.carriers.map(({ message }) => message) ?? [];
  const findHop = (node: EndpointId) => {
    const { messageId } = path?.holders.find((holder) => holder.node === node) ?? {};
    return carriers.find(({ id }) => id === messageId);
  };
  const attempts = carriers.filter(({ dest }) => lacking.includes(dest));
  const attempt =
    lacking.map(findHop).find(Boolean) ?? attempts.findLast(hasArrived) ?? attempts.at(-1);
  // A node that only a read shows to have the value has no known time of arrival.
  const holders = new Map(
    (path?.holders ?? [])
      .filter(({ node, messageId }) => messageId !== undefined || node === origin)
      .toSorted((a, b) => b.firstAt - a.firstAt || b.messageId! - a.messageId!)
      .map((holder) => [holder.node, holder]),
  );
  const senders = [...holders.keys()].filter((node) => !lacking.includes(node));
  const chances = messages.list.filter(
    ({ src, dest, sentAt }) =>
      lacking.includes(dest) && senders.includes(src) && sentAt >= holders.get(src)!.firstAt,
  );
  const delivered = chances.filter(hasArrived);
  const link =
    delivered.find(({ src, dest }) => src === attempt?.src && dest === attempt.dest) ??
    senders.map((node) => delivered.find(({ src }) => src === node)).find(Boolean) ??
    attempt;
  const { src: source = senders[0] ?? origin, dest: target = lacking[0]! } = link ?? {};

  const hops: RecordedMessage[] = [];
  for (let hop = findHop(source); hop && !hops.includes(hop); hop = findHop(hop.src))
    hops.push(hop);

  const isOnLink = ({ src, dest }: RecordedMessage) => src === source && dest === target;
  const sent = attempt && isOnLink(attempt) ? attempt : chances.find(isOnLink);
  const erased = path?.holders.find(({ node }) => node === target);
  const fault = erased
    ? findNextKill(kills, target, erased.lastAt)?.fault
    : sent && !hasArrived(sent)
      ? findMessageLossCause(sent, toSeconds(sent.sentAt), schedule)?.fault
      : undefined;
  return { source, target, hops, attempt, fault: fault?.to === NEVER ? undefined : fault };
}
