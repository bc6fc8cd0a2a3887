import type { KafkaOperation, KafkaKey, KafkaMessage } from './kafka-operation.ts';

/**
 * Descriptions of the anomaly types of Kafka-style logs. All names except the last three come from
 * Jepsen.
 */
export const kafkaAnomalies = {
  G1a: 'Polls returned messages whose send had failed.',
  'G1c-realtime': 'Polls returned messages before they were sent.',
  duplicate: 'The same message appears at multiple offsets.',
  'inconsistent-offsets': 'The same offset holds multiple messages.',
  'int-nonmonotonic-poll': 'A poll returned messages out of log order.',
  'int-poll-skip': 'A poll skipped messages between the ones that it returned.',
  'lost-write': 'Acknowledged messages were never polled, but later messages were.',
  'nonmonotonic-poll': 'A poll started at or before the last message of the previous poll.',
  'nonmonotonic-send': 'A message appears in the log before one that the same client sent earlier.',
  'poll-skip': 'A poll skipped messages that follow the last message of the previous poll.',
  unseen: 'Acknowledged messages were never polled.',
  'invented-message': 'Polls returned messages that were never sent.',
  'invented-commit': 'Nodes returned committed offsets that no client had committed.',
  'lost-commit': 'Clients committed offsets, but nodes never returned a committed offset.',
} as const;

export type KafkaAnomalyType = keyof typeof kafkaAnomalies;

/** One occurrence of an anomaly in the log of a key. */
export interface LogAnomaly {
  type: KafkaAnomalyType;
  key: KafkaKey;
  /** The messages involved, in the order in which they were sent or returned. */
  messages: readonly KafkaMessage[];
  /** The offsets of the messages, or the single offset that they share. */
  offsets?: readonly number[];
  process?: number;
  /** The history index of the completion of the operation that revealed the anomaly. */
  index?: number;
  /** Whether Maelstrom misses this occurrence even though it checks for this type. */
  isOverlooked?: boolean;
  /** For a skip, the messages between the offsets that the client received. */
  skipped?: readonly KafkaMessage[];
  /**
   * Whether the offsets that the client received are in order. Maelstrom still reports the anomaly,
   * because it places a message that appears at several offsets at only one of them.
   */
  isSideEffect?: boolean;
}

/** Anomalies that Maelstrom does not check. */
const UNCHECKED_BY_MAELSTROM = new Set<KafkaAnomalyType>([
  'invented-message',
  'invented-commit',
  'lost-commit',
]);

/** Returns whether Maelstrom considers a history with this anomaly valid. */
export function isAllowedByMaelstrom({ type, isOverlooked = false }: LogAnomaly): boolean {
  return isOverlooked || UNCHECKED_BY_MAELSTROM.has(type);
}

/** Returns whether an anomaly that Maelstrom allows proves that data was lost or invented. */
export function provesWrongData({ type, offsets = [], isSideEffect }: LogAnomaly): boolean {
  // A node can return 0 or -1 to say that it knows of no commit, and may miss recent commits.
  if (type === 'invented-commit') return offsets.some((offset) => offset !== 0 && offset !== -1);
  return type === 'invented-message' || (type === 'poll-skip' && !isSideEffect);
}

/** Creates an anomaly. `by` is the operation that revealed it, if any. */
export function createLogAnomaly(
  type: KafkaAnomalyType,
  key: KafkaKey,
  messages: readonly KafkaMessage[],
  { offsets, by }: { offsets?: readonly number[]; by?: KafkaOperation } = {},
): LogAnomaly {
  const source = by && { process: by.process, index: by.ended };
  return { type, key, messages, ...(offsets && { offsets }), ...source };
}
