import { createWrongDataFinding, Suspicion } from '../../finding.ts';
import { findStrongComponents } from '../graph/strong-components.ts';
import type { TransactionValue, Transaction } from '../transaction.ts';
import type { IndexedHistory, TransactionWorkload } from '../transaction-workload.ts';

const UNSEEN_WRITES_HINT =
  'Check that nodes replicate writes to each other and look them up by the same key. Keys are numbers, but they become strings when used as JSON object keys.';
const EMPTY_READS_HINT =
  'The reply must repeat the transaction and replace the null in each read with the value that was read.';

/** Minimum number of reads that miss other clients' writes. Fewer could occur by chance. */
const MIN_MISSED_READS = 50;

/**
 * Finds groups of clients that repeatedly read keys written by other groups but never saw those
 * writes. Weak consistency models allow nodes that don't replicate at all, so Maelstrom doesn't
 * report this.
 */
export function findUnseenWrites<R>(
  { getValues }: TransactionWorkload<R>,
  { transactions, writes }: IndexedHistory<R>,
): Suspicion {
  const unfilled = findUnfilledReads({ getValues }, transactions);
  if (unfilled) return unfilled;
  const reads = transactions.flatMap(({ process, outcome, invoked, isDisturbed, operations }) =>
    operations.flatMap(({ f, key, value }) =>
      outcome === 'ok' && f === 'read' ? { process, invoked, isDisturbed, key, value } : [],
    ),
  );
  /** An undirected graph that connects two clients if either saw a write by the other. */
  const neighbors = new Map(transactions.map(({ process }) => [process, new Set<number>()]));
  for (const { process, key, value } of reads) {
    for (const element of getValues(value)) {
      const writer = writes.get(key)?.get(element)?.transaction.process;
      if (writer === undefined) continue;
      neighbors.get(process)?.add(writer);
      neighbors.get(writer)?.add(process);
    }
  }
  const clients = [...neighbors.keys()]; // Process numbers may have gaps.
  const clientIndices = new Map(clients.map((client, index) => [client, index]));
  const groups = findStrongComponents(
    [...neighbors.values()].map((others) => [...others]),
    (other) => clientIndices.get(other) as number,
  );
  const getGroup = (client: number) => groups[clientIndices.get(client) as number] as number;
  const written = indexFirstWrites(writes);
  /** For each group, the number of reads that missed a completed write by another group. */
  const missedReads = new Map<number, number>();
  for (const { process, invoked, isDisturbed, key } of reads) {
    if (isDisturbed) continue;
    const group = getGroup(process);
    const hasForeignWrite = [...(written.get(key) ?? [])].some(
      ([writer, completed]) => completed < invoked && getGroup(writer) !== group,
    );
    if (hasForeignWrite) missedReads.set(group, (missedReads.get(group) ?? 0) + 1);
  }
  const unseen = new Suspicion(
    'unseen-writes',
    'Some clients never saw the writes of some other clients, despite many reads of the same keys.',
    true,
  );
  for (const [group, count] of missedReads) {
    if (count < MIN_MISSED_READS) continue;
    const process = clients[groups.indexOf(group)] as number; // The group's first client.
    unseen.add({ process, reads: count, ...(unseen.count === 0 && { why: [UNSEEN_WRITES_HINT] }) });
  }
  return unseen;
}

/**
 * Returns a finding if every read was empty, including reads of a key that the same transaction had
 * just written.
 */
function findUnfilledReads<R>(
  { getValues }: Pick<TransactionWorkload<R>, 'getValues'>,
  transactions: readonly Transaction<R>[],
): Suspicion | undefined {
  const unfilled = createWrongDataFinding(
    'unfilled',
    'Every read was empty, even after a write to the same key in the same transaction.',
  );
  for (const { outcome, operations } of transactions) {
    if (outcome !== 'ok') continue;
    const written = new Set<TransactionValue>();
    for (const { f, key, value } of operations) {
      if (f === 'write') written.add(key);
      else if (getValues(value).length > 0) return undefined;
      else if (written.has(key))
        unfilled.add(unfilled.count === 0 ? { why: [EMPTY_READS_HINT] } : {});
    }
  }
  return unfilled.count > 0 ? unfilled : undefined;
}

/** Returns the completion index of the first successful write, by key and then by process. */
function indexFirstWrites<R>(
  writes: IndexedHistory<R>['writes'],
): Map<TransactionValue, Map<number, number>> {
  const written = new Map<TransactionValue, Map<number, number>>();
  for (const [key, writers] of writes) {
    const first = new Map<number, number>();
    for (const { transaction } of writers.values()) {
      const { process, outcome, completed } = transaction;
      if (outcome === 'ok') first.set(process, Math.min(completed, first.get(process) ?? Infinity));
    }
    written.set(key, first);
  }
  return written;
}
