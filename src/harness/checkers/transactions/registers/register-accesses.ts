import { getOrAdd } from '../../../utils/get-or-add.ts';
import {
  getExternalAccesses,
  type RegisterState,
  type TransactionValue,
  type Transaction,
} from '../transaction.ts';
import type { IndexedHistory } from '../transaction-workload.ts';

/** One version of a register. The initial version has the value `null`. */
export interface RegisterVersion {
  value: RegisterState;
  /** The transaction whose final write to the register was this value, if any. */
  writer?: Transaction<RegisterState>;
  /** The transactions that read this version before writing to the register. */
  readers: Transaction<RegisterState>[];
}

/** The externally visible reads and writes of one register. */
export class RegisterHistory {
  readonly initial: RegisterVersion = { value: null, readers: [] };
  readonly versions = new Map<RegisterState, RegisterVersion>([[null, this.initial]]);
  /** The transactions that read one version and wrote another, in invocation order. */
  readonly updates: {
    by: Transaction<RegisterState>;
    from: RegisterVersion;
    to: RegisterVersion;
  }[] = [];

  version(value: RegisterState): RegisterVersion {
    return getOrAdd(this.versions, value, () => ({ value, readers: [] }));
  }
}

/**
 * Indexes the reads and writes of successful transactions by key. With `isStrict`, also includes
 * the writes of indeterminate transactions that must have committed because one of their writes was
 * read.
 */
export function readRegisters(
  { transactions, writes }: IndexedHistory<RegisterState>,
  isStrict: boolean,
): Map<TransactionValue, RegisterHistory> {
  const registers = new Map<TransactionValue, RegisterHistory>();
  const getRegister = (key: TransactionValue) =>
    getOrAdd(registers, key, () => new RegisterHistory());
  const observedWriters = new Set<Transaction<RegisterState>>();
  for (const transaction of transactions) {
    if (transaction.outcome !== 'ok') continue;
    for (const [key, { read, write }] of getExternalAccesses(transaction)) {
      const from = read && getRegister(key).version(read.value);
      const to = write && getRegister(key).version(write.value);
      from?.readers.push(transaction);
      if (to) to.writer = transaction;
      if (from && to) getRegister(key).updates.push({ by: transaction, from, to });
      const source = read?.value != null && writes.get(key)?.get(read.value)?.transaction;
      if (source && source.outcome === 'info') observedWriters.add(source);
    }
  }
  if (!isStrict) return registers;
  for (const transaction of observedWriters) {
    for (const [key, { write }] of getExternalAccesses(transaction)) {
      if (write) getRegister(key).version(write.value).writer = transaction;
    }
  }
  return registers;
}
