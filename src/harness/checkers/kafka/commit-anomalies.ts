import { type LogAnomaly, createLogAnomaly } from './kafka-anomaly.ts';
import type { KafkaOperation, KafkaKey } from './kafka-operation.ts';

/**
 * Finds committed offsets that a node returned but no client had committed. Clients commit the
 * highest offset of each poll. An offset of 0 is also allowed for a key with no commits yet.
 * Maelstrom checks only the format of these replies.
 */
export function findInventedCommits(operations: readonly KafkaOperation[]): LogAnomaly[] {
  const toCommitKey = (key: KafkaKey, offset: number) => `${offset} ${key}`;
  /** For each key and offset, the invocation index of the first poll that committed it. */
  const committedAt = new Map<string, number>();
  /** For each key, the invocation index of the first poll that committed any offset. */
  const anyCommittedAt = new Map<KafkaKey, number>();
  /** The invocation index of the first unsuccessful poll, which may have committed any existing offset. */
  let unknownFrom = Infinity;
  const existing = new Set<string>();
  /** The keys with a message whose offset is unknown. */
  const incomplete = new Set<KafkaKey>();
  for (const send of operations) {
    if (send.f !== 'send') continue;
    if (send.offset === undefined) incomplete.add(send.key);
    else existing.add(toCommitKey(send.key, send.offset));
  }
  for (const poll of operations) {
    if (poll.f !== 'poll') continue;
    if (poll.type !== 'ok') unknownFrom = Math.min(unknownFrom, poll.invoked);
    for (const [key, records] of poll.messages) {
      const name = toCommitKey(key, Math.max(...records.map(([offset]) => offset)));
      committedAt.set(name, Math.min(committedAt.get(name) ?? Infinity, poll.invoked));
      anyCommittedAt.set(key, Math.min(anyCommittedAt.get(key) ?? Infinity, poll.invoked));
    }
  }
  return operations.flatMap((operation): LogAnomaly[] => {
    if (operation.f !== 'assign') return [];
    const { committed = {}, ended } = operation;
    const mayBeUnseen = (key: KafkaKey, offset: number) =>
      unknownFrom < ended &&
      (offset <= 0 || incomplete.has(key) || existing.has(toCommitKey(key, offset)));
    const isInvented = (key: KafkaKey, offset: number) =>
      !mayBeUnseen(key, offset) &&
      (committedAt.get(toCommitKey(key, offset)) ?? Infinity) > ended &&
      (offset !== 0 || (anyCommittedAt.get(key) ?? Infinity) < ended);
    return Object.entries(committed)
      .filter(([key, offset]) => isInvented(key, offset))
      .map(([key, offset]) =>
        createLogAnomaly('invented-commit', key, [], { offsets: [offset], by: operation }),
      );
  });
}

/** Minimum number of replies without a committed offset. Fewer could occur by chance. */
const MIN_EMPTY_REPLIES = 5;

/**
 * Finds replies that omit previously committed offsets. Reports nothing if any reply contains a
 * committed offset.
 */
export function findLostCommits(operations: readonly KafkaOperation[]): LogAnomaly[] {
  const committed = new Set<KafkaKey>();
  const lost: LogAnomaly[] = [];
  for (const operation of operations.toSorted((a, b) => a.ended - b.ended)) {
    const { f, type, process, ended } = operation;
    if (type !== 'ok') continue;
    if (f === 'poll') for (const key of operation.messages.keys()) committed.add(key);
    if (f !== 'assign' || !operation.committed) continue;
    if (Object.keys(operation.committed).length > 0) return [];
    const key = operation.keys.find((candidate) => committed.has(candidate));
    if (key !== undefined)
      lost.push({ type: 'lost-commit', key, messages: [], process, index: ended });
  }
  return lost.length < MIN_EMPTY_REPLIES ? [] : lost;
}
