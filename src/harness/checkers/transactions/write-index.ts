import { getOrAdd } from '../../utils/get-or-add.ts';
import type { TransactionValue, Transaction } from './transaction.ts';

/** The transaction that wrote a given value to a key. */
export interface ValueWriter<R> {
  transaction: Transaction<R>;
  /** The index of the write among the transaction's micro-operations. */
  place: number;
  /** Whether this is the transaction's last write to the key. */
  isFinal: boolean;
}

/**
 * Thrown when the same value is written to a key twice, so that a read can't identify its writer.
 */
export class AmbiguousWritesError extends Error {
  constructor(
    key: TransactionValue,
    value: TransactionValue,
    first: Transaction<unknown>,
    second: Transaction<unknown>,
  ) {
    const events =
      first === second ? `event ${first.invoked}` : `events ${first.invoked} and ${second.invoked}`;
    super(
      `Value ${JSON.stringify(value)} is written to key ${JSON.stringify(key)} twice, in ${events}. ` +
        'Writes to a key must have unique values so that each read identifies its writer.',
    );
    this.name = 'AmbiguousWritesError';
  }
}

/**
 * The writer of each value, by key and then by value. Includes failed and indeterminate
 * transactions.
 */
export type WriteIndex<R> = ReadonlyMap<
  TransactionValue,
  ReadonlyMap<TransactionValue, ValueWriter<R>>
>;

/**
 * Indexes writes by key and value. Duplicates are tolerated if they come from a reply that doesn't
 * match its request, such as a read that was returned as an append.
 *
 * @throws AmbiguousWritesError if a value was otherwise written to a key more than once.
 */
export function indexWrites<R>(transactions: readonly Transaction<R>[]): WriteIndex<R> {
  const writers = new Map<TransactionValue, Map<TransactionValue, ValueWriter<R>>>();
  for (const transaction of transactions) {
    const last = new Map<TransactionValue, ValueWriter<R>>();
    for (const [place, { f, key, value }] of transaction.operations.entries()) {
      if (f !== 'write') continue;
      const writersByValue = getOrAdd(
        writers,
        key,
        () => new Map<TransactionValue, ValueWriter<R>>(),
      );
      const existing = writersByValue.get(value);
      if (existing && transaction.isAltered) continue;
      if (existing && !existing.transaction.isAltered) {
        throw new AmbiguousWritesError(key, value, existing.transaction, transaction);
      }
      const overwritten = last.get(key);
      if (overwritten) overwritten.isFinal = false;
      const writer = { transaction, place, isFinal: true };
      writersByValue.set(value, writer);
      last.set(key, writer);
    }
  }
  return writers;
}

/** Returns the values that the requests of altered replies wrote, by key. The index can lack them. */
export function indexRequestedWrites<R>(
  transactions: readonly Transaction<R>[],
): Map<TransactionValue, Set<TransactionValue>> {
  const values = new Map<TransactionValue, Set<TransactionValue>>();
  for (const { f, key, value } of transactions.flatMap(({ requested = [] }) => requested))
    if (f === 'write') getOrAdd(values, key, () => new Set()).add(value);
  return values;
}
