import type { LogDiagramData } from '../anomaly-diagram.ts';
import type { LogAnomaly } from './kafka-anomaly.ts';
import {
  isOkPoll,
  type KafkaOperation,
  type KafkaMessage,
  type KafkaPoll,
  type KafkaSend,
} from './kafka-operation.ts';
import type { KeyLog } from './key-log.ts';

/** Number of offsets shown on each side of the anomaly. */
const SLOTS_AROUND = 5;
const MAX_SLOTS = 24;

/** Maximum number of polls in a diagram. */
const MAX_POLLS = 5;

/**
 * Builds a diagram of the part of a log around an anomaly, showing who sent and who polled each
 * message.
 */
export function buildLogDiagram(
  anomaly: LogAnomaly,
  operations: readonly KafkaOperation[],
  log: KeyLog | undefined,
): LogDiagramData {
  const { key, messages } = anomaly;
  const keyPolls = operations.filter(
    (operation): operation is KafkaPoll => isOkPoll(operation) && operation.messages.has(key),
  );
  const sends = new Map(
    operations
      .filter(
        (operation): operation is KafkaSend => operation.f === 'send' && operation.key === key,
      )
      .map((send) => [send.message, send]),
  );
  const slots = selectNearbySlots(messages, log);
  const polls = selectPolls(anomaly, keyPolls, slots);
  const wrong = anomaly.skipped?.length ? anomaly.skipped : messages;
  return {
    kind: 'log',
    polls: polls.map(({ process, ended }) => ({ process, event: ended })),
    rows: slots.map(([offset, message]) => {
      const send = sends.get(message);
      return {
        offset,
        message,
        sent: send ? { process: send.process, event: send.invoked, outcome: send.type } : null,
        polled: keyPolls.filter((poll) => findPositionInPoll(poll, key, message) !== null).length,
        places: polls.map((poll) => findPositionInPoll(poll, key, message)),
        isWrong: wrong.includes(message),
      };
    }),
  };
}

/**
 * Selects the polls to show: the poll that revealed the anomaly and the same process's previous
 * poll. If no poll revealed it, selects polls that returned the affected messages or, failing that,
 * their neighbors.
 */
function selectPolls(
  { process, index, key, messages }: LogAnomaly,
  keyPolls: readonly KafkaPoll[],
  slots: readonly Slot[],
): KafkaPoll[] {
  const position = keyPolls.findIndex(({ ended }) => ended === index);
  if (position !== -1) {
    const before = keyPolls.slice(0, position).findLast((poll) => poll.process === process);
    return [...(before ? [before] : []), keyPolls[position] as KafkaPoll];
  }
  const findPollsReturning = (wanted: readonly KafkaMessage[]) =>
    keyPolls.filter((poll) =>
      wanted.some((candidate) => findPositionInPoll(poll, key, candidate) !== null),
    );
  const directPolls = findPollsReturning(messages);
  const polls =
    directPolls.length > 0 ? directPolls : findPollsReturning(slots.map(([, message]) => message));
  return polls.slice(0, MAX_POLLS);
}

type Slot = [offset: number | null, message: KafkaMessage];

/** Returns the affected messages and their neighbors, in offset order. */
function selectNearbySlots(messages: readonly KafkaMessage[], log: KeyLog | undefined): Slot[] {
  const slots = log?.slots ?? [];
  const places = slots.flatMap(([, slotMessages], position) =>
    messages.some((message) => slotMessages.has(message)) ? [position] : [],
  );
  const isNear = (position: number) =>
    places.some((anomalyPosition) => Math.abs(anomalyPosition - position) <= SLOTS_AROUND);
  const near = slots
    .filter((_, position) => isNear(position))
    .flatMap(([offset, slotMessages]) =>
      [...slotMessages].map((message): [number, KafkaMessage] => [offset, message]),
    )
    .slice(0, MAX_SLOTS);
  if (near.length > 0) return near;
  return messages.map((message) => [null, message]);
}

/**
 * Returns the message's 1-based position in a poll's result, or `null` if the poll didn't return
 * it.
 */
function findPositionInPoll(
  { messages }: KafkaPoll,
  key: string,
  message: KafkaMessage,
): number | null {
  const position = messages.get(key)?.findIndex(([, candidate]) => candidate === message) ?? -1;
  return position === -1 ? null : position + 1;
}
