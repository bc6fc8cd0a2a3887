import { stringifyExact } from '../../../node/wire/json/exact-json.ts';
import { clip } from '../../../node/wire/quote.ts';

/**
 * A key or a written value. `readTransactions` interns arrays and objects, so `===` compares them
 * correctly.
 */
export type TransactionValue = number | string | boolean | object;

/** Whether a transaction committed (`ok`), aborted (`fail`), or is indeterminate (`info`). */
type Outcome = 'ok' | 'fail' | 'info';

/** One read or write in a transaction. `R` is the type of a read's result. */
export type MicroOperation<R> =
  | { f: 'read'; key: TransactionValue; value: R }
  | { f: 'write'; key: TransactionValue; value: TransactionValue };

/**
 * The result of a read in `txn-list-append`: the list's elements, or `null` if it doesn't exist.
 */
export type ListState = readonly TransactionValue[] | null;
/**
 * The result of a read in `txn-rw-register`: the last value written, or `null` if there is none.
 */
export type RegisterState = TransactionValue | null;

/** One transaction of a history, from its invocation to its completion. */
export interface Transaction<R> {
  /**
   * The transaction's 0-based index in invocation order. It is also its vertex in the dependency
   * graph.
   */
  id: number;
  outcome: Outcome;
  process: number;
  /** The history index of the invocation. */
  invoked: number;
  /** The history index of the completion, or `Infinity` if the transaction never completed. */
  completed: number;
  operations: MicroOperation<R>[];
  /** Whether the reply's micro-operations differ from those in the request. */
  isAltered: boolean;
  /** The request's micro-operations. Set only if the reply altered them. */
  requested?: MicroOperation<R>[] | undefined;
  /** Whether a fault may have prevented the node from seeing other nodes' writes. */
  isDisturbed: boolean;
}

/** Returns whether a transaction committed or is indeterminate. */
export function mayHaveCommitted({ outcome }: { outcome: Outcome }): boolean {
  return outcome !== 'fail';
}

const MAX_CHARACTERS = 160;

/** Formats a key or value as JSON for a message, truncating long values. */
export function formatTransactionValue(value: unknown): string {
  return clip(stringifyExact(value) ?? 'nothing', MAX_CHARACTERS);
}

/** A transaction's external read and write of one key. */
interface ExternalAccess<R> {
  /** The first read, unless the transaction had already written to the key. */
  read?: { value: R };
  /** The last write. */
  write?: { value: TransactionValue };
}

/** Returns a transaction's external reads and writes, by key. */
export function getExternalAccesses<R>({
  operations,
}: Transaction<R>): Map<TransactionValue, ExternalAccess<R>> {
  const byKey = new Map<TransactionValue, ExternalAccess<R>>();
  for (const operation of operations) {
    let access = byKey.get(operation.key);
    const isFirst = !access;
    if (!access) byKey.set(operation.key, (access = {}));
    if (operation.f === 'write') access.write = { value: operation.value };
    else if (isFirst) access.read = { value: operation.value };
  }
  return byKey;
}
