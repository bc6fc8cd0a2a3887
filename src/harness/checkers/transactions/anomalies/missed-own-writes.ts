import { getOrAdd } from '../../../utils/get-or-add.ts';
import { createHintFinding, type Suspicion } from '../../finding.ts';
import { formatTransactionValue, type Transaction, type TransactionValue } from '../transaction.ts';
import type { TransactionWorkload } from '../transaction-workload.ts';

/** The finding type of the warning. */
export const MISSED_OWN_WRITE = 'missed own write';

/**
 * Returns a warning about reads that miss an earlier write of the same transaction. It is narrower
 * than the `internal` anomaly, which includes the nonrepeatable reads that weak models mean to allow.
 */
export function findMissedOwnWrites<R>(
  { observesLists }: Pick<TransactionWorkload<R>, 'observesLists'>,
  transactions: readonly Transaction<R>[],
): Suspicion {
  const warning = createHintFinding(
    MISSED_OWN_WRITE,
    'A transaction did not see its own earlier write. The consistency model allows this, but it is usually a bug.',
  );
  for (const { outcome, operations, invoked } of transactions) {
    if (outcome !== 'ok') continue;
    const writesByKey = new Map<TransactionValue, TransactionValue[]>();
    for (const { f, key, value } of operations) {
      const writes = getOrAdd(writesByKey, key, () => []);
      if (f === 'write') {
        writes.push(value);
        continue;
      }
      const seen: unknown[] = observesLists && Array.isArray(value) ? value : [value];
      const missed = (observesLists ? writes : writes.slice(-1)).find((own) => !seen.includes(own));
      if (missed === undefined) continue;
      const [written, name, read] = [missed, key, value].map(formatTransactionValue);
      const why = `The transaction at event ${invoked} wrote ${written} to key ${name}, and then read ${read}.`;
      warning.add({ event: invoked, why: [why] });
    }
  }
  return warning;
}
