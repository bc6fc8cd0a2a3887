import type { KafkaAnomalyType } from './kafka/kafka-anomaly.ts';
import { ANOMALIES } from './transactions/anomalies/anomaly-types.ts';

// A later read can still return a value that looks `lost`.
const sets = ['repeated', 'invented', 'hidden', 'stale'];
// No add follows the final reads.
const counters = ['wrong sum', 'impossible sum'];
const transactions = Object.keys(ANOMALIES).filter((type) => ANOMALIES[type]!.rulesOut.length > 0);
// A later reply can undo `unseen`, `lost-write`, and `lost-commit`.
const kafka: KafkaAnomalyType[] = [
  'G1a',
  'G1c-realtime',
  'duplicate',
  'inconsistent-offsets',
  'int-nonmonotonic-poll',
  'int-poll-skip',
  'nonmonotonic-poll',
  'nonmonotonic-send',
  'poll-skip',
  'invented-message',
  'invented-commit',
];

/** The finding types that no later event of a history can undo, by built-in workload. */
export const PERMANENT_ANOMALIES: Record<string, readonly string[]> = {
  actors: [
    'lost',
    'repeated',
    'refused',
    'early timer',
    'repeated timer',
    'lost timer',
    'wrong state',
  ],
  broadcast: sets,
  echo: ['wrong echo', 'refused'],
  'g-counter': counters,
  'g-set': sets,
  kafka,
  'lin-kv': ['not linearizable'],
  'pn-counter': counters,
  'txn-list-append': transactions,
  'txn-rw-register': transactions,
  'unique-ids': ['duplicated'],
};
