/** The definition of an anomaly type. */
interface AnomalyType {
  /**
   * The weakest consistency models that prohibit the anomaly. Empty if it only makes the verdict
   * unknown.
   */
  rulesOut: string[];
  /** The common name, if there is one. */
  name?: string;
  /** A one-sentence description without its period. If there is a name, this follows it. */
  meaning: string;
}

/**
 * All types of anomalies: Adya's ("Weak Consistency", 1999) and Elle's (Kingsbury and Alvaro,
 * "Elle: Inferring Isolation Anomalies from Experimental Observations", 2020).
 */
export const ANOMALIES: Record<string, AnomalyType> = {
  G0: {
    rulesOut: ['read-uncommitted'],
    name: 'Write cycle',
    meaning: 'transactions interleaved their writes',
  },
  G1a: {
    rulesOut: ['read-committed'],
    name: 'Aborted read',
    meaning: 'a transaction read a value written by a failed transaction',
  },
  G1b: {
    rulesOut: ['read-committed'],
    name: 'Intermediate read',
    meaning: 'a transaction read a value that its writer later overwrote in the same transaction',
  },
  G1c: {
    rulesOut: ['read-committed'],
    name: 'Circular information flow',
    meaning: 'transactions form a cycle of write and read dependencies',
  },
  'G-single': {
    rulesOut: ['consistent-view', 'repeatable-read'],
    name: 'Read skew',
    meaning: 'a transaction missed a write that it depends on (a cycle with one anti-dependency)',
  },
  'G-nonadjacent': {
    rulesOut: ['snapshot-isolation', 'repeatable-read'],
    meaning: 'Transactions form a cycle with multiple anti-dependencies, none of them adjacent',
  },
  'G2-item': {
    rulesOut: ['repeatable-read'],
    name: 'Write skew',
    meaning: "transactions missed each other's writes (a cycle with adjacent anti-dependencies)",
  },
  'G0-process': {
    rulesOut: ['strong-session-read-uncommitted'],
    meaning: 'Transactions form a write cycle when process order is included',
  },
  'G1c-process': {
    rulesOut: ['strong-session-read-committed'],
    meaning:
      'Transactions form a cycle of write and read dependencies when process order is included',
  },
  'G-single-process': {
    rulesOut: ['strong-session-snapshot-isolation'],
    meaning: 'A transaction missed a write that precedes it when process order is included',
  },
  'G-nonadjacent-process': {
    rulesOut: ['strong-session-snapshot-isolation'],
    meaning: 'Multiple transactions missed writes that precede them when process order is included',
  },
  'G2-item-process': {
    rulesOut: ['strong-session-serializable'],
    meaning: "Transactions missed each other's writes when process order is included",
  },
  'G0-realtime': {
    rulesOut: ['strong-read-uncommitted'],
    meaning: 'Transactions form a write cycle when real-time order is included',
  },
  'G1c-realtime': {
    rulesOut: ['strong-read-committed'],
    meaning:
      'Transactions form a cycle of write and read dependencies when real-time order is included',
  },
  'G-single-realtime': {
    rulesOut: ['strong-snapshot-isolation'],
    meaning:
      'A transaction missed a write that precedes it when real-time order is included, as in a stale read',
  },
  'G-nonadjacent-realtime': {
    rulesOut: ['strong-snapshot-isolation'],
    meaning:
      'Multiple transactions missed writes that precede them when real-time order is included',
  },
  'G2-item-realtime': {
    rulesOut: ['strong-serializable'],
    meaning: "Transactions missed each other's writes when real-time order is included",
  },
  internal: {
    rulesOut: ['read-atomic'],
    meaning: 'A read contradicts an earlier read or write in the same transaction',
  },
  'lost-update': {
    rulesOut: ['cursor-stability', 'update-atomic'],
    meaning: 'Multiple transactions read the same version of a key and then wrote to it',
  },
  'duplicate-elements': {
    rulesOut: ['read-uncommitted'],
    meaning: 'A read contains duplicates of an element that was appended at most once',
  },
  'incompatible-order': {
    rulesOut: ['read-committed'],
    meaning: 'Reads of an append-only list disagree on the order of its elements',
  },
  'dirty-update': {
    rulesOut: ['read-committed'],
    meaning: 'A transaction updated a value written by a failed transaction',
  },
  'cyclic-versions': {
    rulesOut: ['read-uncommitted'],
    meaning: 'The version order of a key contains a cycle',
  },
  'thin-air-read': {
    rulesOut: ['read-uncommitted'],
    meaning: 'A transaction read a value that was never written',
  },
  'future-read': {
    rulesOut: ['read-committed'],
    meaning: 'A transaction read a value before writing that value itself',
  },
  'altered-reply': {
    rulesOut: ['read-uncommitted'],
    meaning:
      'A reply does not match the requested transaction. A reply must repeat every micro-operation and fill in the values that were read',
  },
  'empty-transaction-graph': {
    rulesOut: [],
    meaning: 'The replies show no dependency between transactions, so there was nothing to check',
  },
};
