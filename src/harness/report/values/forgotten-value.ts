import type { EndpointId } from '../../../node/wire/message.ts';
import { isClient } from '../../cluster/network/network.ts';
import type { Lapse } from '../recording/lapse-tracker.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import type { ValuePath } from '../recording/record-values.ts';
import {
  formatReportTime,
  type Microseconds,
  type RecordedMessage,
  toMicroseconds,
} from '../report-data.ts';
import { countByTypeWithSenders } from './describe-messages.ts';

/** A node that stopped returning a value although it wasn't killed. */
export interface ForgottenValue extends Lapse {
  node: EndpointId;
  /** The period in which the value disappeared. */
  from: Microseconds;
  to: Microseconds;
  /** The messages that arrived in that period, except reads. Not set if they weren't all recorded. */
  received: RecordedMessage[] | undefined;
}

/**
 * Finds the first node that returned a value and then stopped. A node can acknowledge a value
 * without storing it, so an acknowledgment counts only if the value is gone from every node, and
 * didn't simply reach all of them.
 */
export function findForgottenValue(
  { value, lapses, holders, missingFrom }: ValuePath,
  { kills, allMessages }: Pick<RecordedRun, 'kills' | 'allMessages'>,
): ForgottenValue | undefined {
  const nodeCount = value.delays.length;
  const isGone = holders.every(({ node }) => missingFrom.includes(node));
  const trustsAdd = isGone && holders.length < nodeCount;
  const [first] = [...lapses]
    .map(([node, lapse]) => {
      const { shown, omitted, wasReturned } = lapse;
      const from = toMicroseconds(wasReturned ? shown.invokedAt : shown.endedAt);
      return { ...lapse, node, from, to: toMicroseconds(omitted.endedAt) };
    })
    .filter(({ node, wasReturned }) => missingFrom.includes(node) && (wasReturned || trustsAdd))
    .filter(({ node, from, to }) =>
      kills.every((kill) => kill.node !== node || kill.restartedAt < from || kill.earliest > to),
    )
    .toSorted((a, b) => Number(b.wasReturned) - Number(a.wasReturned) || a.to - b.to);
  if (!first) return undefined;
  const received = allMessages?.filter(
    ({ src, dest, type, arrivedAt }) =>
      dest === first.node &&
      !(isClient(src) && type === first.omitted.f) &&
      arrivedAt.some((time) => time > first.from && time <= first.to),
  );
  return { ...first, received };
}

/** States when a node stopped returning a value, and what it received in the meantime. */
export function describeForgottenValue(forgotten: ForgottenValue, valueText: string): string {
  const { node, wasReturned, from, to, received } = forgotten;
  const shown = `${node} ${wasReturned ? 'returned' : 'acknowledged'} value ${valueText} at ${formatReportTime(from)}`;
  const fact = `${shown}, but its reads from ${formatReportTime(to)} on did not include the value`;
  if (!received) return fact;
  const messages = received.length > 0 ? countByTypeWithSenders(received) : 'only reads';
  return `${fact}. In between, it received ${messages}`;
}
