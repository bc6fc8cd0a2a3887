import type { AnomalyCollector, NameTransaction } from '../anomalies/anomaly-collector.ts';
import {
  type ListState,
  mayHaveCommitted,
  type TransactionValue,
  formatTransactionValue,
  type Transaction,
} from '../transaction.ts';
import { EMPTY_LIST, ListVersions, inferListVersions } from './list-versions.ts';
import type {
  InternalContradiction,
  DataDependencies,
  IndexedHistory,
  TransactionWorkload,
} from '../transaction-workload.ts';

/**
 * The analysis for `txn-list-append`. Lists are append-only, so each read reveals the order of all
 * earlier appends.
 */
export const listAppend: TransactionWorkload<ListState> = {
  write: 'append',
  observesLists: true,
  getValues: (state) => state ?? [],
  getIdentity: (state) => JSON.stringify(state ?? []),
  findContradiction: findListContradiction,
  analyze(history, anomalies) {
    const lists = inferListVersions(history, anomalies);
    findReversals(history, lists, anomalies);
    findDuplicates(history, anomalies);
    findDirtyUpdates(history, lists, anomalies);
    return {
      elle: createListDependencies(history, lists),
      elleUnknownReason: describeUnwrittenElement(history, lists),
    };
  },
};

/**
 * Describes the first element that was read but has no known append, if any. Elle can't analyze such a
 * history.
 */
function describeUnwrittenElement(
  { writes }: IndexedHistory<ListState>,
  lists: Map<TransactionValue, ListVersions>,
): string | undefined {
  for (const [key, { order }] of lists) {
    const unwritten = order.find((value) => !writes.get(key)?.get(value));
    if (unwritten === undefined) continue;
    return `${formatTransactionValue(unwritten)} was read from key ${formatTransactionValue(key)}, but no reply shows that it was appended.`;
  }
  return undefined;
}

/**
 * Finds transactions whose appends appear in a list in a different order than they were executed.
 */
function findReversals(
  { writes }: IndexedHistory<ListState>,
  lists: Map<TransactionValue, ListVersions>,
  anomalies: AnomalyCollector,
): void {
  for (const [key, writers] of writes) {
    const { order, places } = lists.get(key) ?? new ListVersions();
    let previous: { value: TransactionValue; transaction: Transaction<ListState> } | undefined;
    for (const [value, { transaction }] of writers) {
      const before = previous?.transaction === transaction ? previous.value : undefined;
      previous = { value, transaction };
      if (transaction.outcome === 'fail' || before === undefined) continue;
      const position = places.get(value) ?? Infinity;
      if (position >= (places.get(before) ?? Infinity)) continue;
      const createAnomaly = (name: NameTransaction) => ({
        transactions: [transaction],
        key,
        problem: `${name(transaction)} appended ${formatTransactionValue(before)} to key ${formatTransactionValue(key)} before ${formatTransactionValue(value)}, but the longest read of that key is ${formatTransactionValue(order)}.`,
      });
      anomalies.record('incompatible-order', createAnomaly, true);
    }
  }
}

function findDuplicates(
  { transactions }: IndexedHistory<ListState>,
  anomalies: AnomalyCollector,
): void {
  for (const transaction of transactions) {
    if (transaction.outcome !== 'ok') continue;
    for (const operation of transaction.operations) {
      if (operation.f !== 'read' || !operation.value) continue;
      const { key, value } = operation;
      if (new Set(value).size === value.length) continue;
      const duplicates = [...new Set(value.filter((element, i) => value.indexOf(element) < i))];
      anomalies.record('duplicate-elements', (name) => ({
        transactions: [transaction],
        key,
        problem: `${name(transaction)} read ${formatTransactionValue(value)} from key ${formatTransactionValue(key)}, which contains ${duplicates.map(formatTransactionValue).join(', ')} more than once.`,
      }));
    }
  }
}

/**
 * Finds successful appends that follow an append by a failed transaction, ignoring indeterminate
 * appends in between.
 */
function findDirtyUpdates(
  { writes }: IndexedHistory<ListState>,
  lists: Map<TransactionValue, ListVersions>,
  anomalies: AnomalyCollector,
): void {
  for (const [key, { order }] of lists) {
    let dirty: { value: TransactionValue; failed: Transaction<ListState> } | undefined;
    for (const value of order) {
      const transaction = writes.get(key)?.get(value)?.transaction;
      if (!transaction || transaction.outcome === 'info') continue;
      if (transaction.outcome === 'fail') {
        dirty ??= { value, failed: transaction };
        continue;
      }
      if (dirty) {
        const { value: dirtyValue, failed } = dirty;
        anomalies.record('dirty-update', (name) => ({
          transactions: [transaction, failed],
          key,
          problem: `${name(transaction)} appended ${formatTransactionValue(value)} to key ${formatTransactionValue(key)} after ${formatTransactionValue(dirtyValue)}, which was appended by the failed transaction ${name(failed)}.`,
        }));
      }
      dirty = undefined;
    }
  }
}

/** Derives the `ww`, `wr`, and `rw` dependencies from the appends and reads of each list. */
function createListDependencies(
  { writes }: IndexedHistory<ListState>,
  lists: Map<TransactionValue, ListVersions>,
): DataDependencies<ListState> {
  const getList = (key: TransactionValue) => lists.get(key) ?? new ListVersions();
  const getReaderIds = ({ readers }: ListVersions, last: TransactionValue | typeof EMPTY_LIST) =>
    readers.get(last)?.map(({ id }) => id) ?? [];
  /** Returns the transaction that appended an element, unless that transaction failed. */
  const getWriter = (key: TransactionValue, value: TransactionValue | typeof EMPTY_LIST) => {
    const writer = value === EMPTY_LIST ? undefined : writes.get(key)?.get(value)?.transaction;
    return writer && mayHaveCommitted(writer) ? writer : undefined;
  };
  return {
    link(graph) {
      for (const [key, writers] of writes) {
        const list = getList(key);
        const unseen: number[] = [];
        for (const [value, { transaction }] of writers) {
          if (!mayHaveCommitted(transaction)) continue;
          const { id } = transaction;
          const before = list.getPredecessor(value);
          const previous = getWriter(key, before);
          if (previous) graph.link(previous.id, id, 'ww');
          if (list.places.has(value)) {
            for (const reader of getReaderIds(list, before)) graph.link(reader, id, 'rw');
          } else if (unseen.at(-1) !== id) unseen.push(id);
          for (const reader of getReaderIds(list, value)) graph.link(id, reader, 'wr');
        }
        graph.linkAll(getReaderIds(list, list.order.at(-1) ?? EMPTY_LIST), unseen, 'rw');
      }
    },
    explain(from, to, type, [a, b]) {
      for (const { f, key, value } of type === 'wr' ? from.operations : to.operations) {
        if (f !== 'write') continue;
        const list = getList(key);
        const before = list.getPredecessor(value);
        const seen = list.places.has(value);
        const k = formatTransactionValue(key);
        if (type === 'wr' && list.readers.get(value)?.includes(to)) {
          const state = to.operations.find(
            (o) => o.f === 'read' && o.key === key && o.value?.at(-1) === value,
          )?.value;
          const why = `${a} appended ${formatTransactionValue(value)} to key ${k}, and ${b} read it: ${formatTransactionValue(state)}`;
          return { key, why };
        }
        if (type === 'rw' && list.readers.get(before)?.includes(from)) {
          const state =
            before === EMPTY_LIST ? 'as empty' : `up to ${formatTransactionValue(before)}`;
          const why = `${a} read key ${k} ${state}, ${seen ? 'immediately before' : 'before'} ${b} appended ${formatTransactionValue(value)}`;
          return { key, why };
        }
        if (type === 'ww' && getWriter(key, before) === from) {
          const why = seen
            ? `${a} appended ${formatTransactionValue(before)} to key ${k} immediately before ${b} appended ${formatTransactionValue(value)}`
            : `${a} appended ${formatTransactionValue(before)} to key ${k}, and ${b} must have appended ${formatTransactionValue(value)} later because no read contains it`;
          return { key, why };
        }
      }
      return undefined;
    },
  };
}

/** The contents of a list, as implied by a transaction's earlier operations. */
interface Expectation {
  /** The known elements, in order. */
  elements: readonly TransactionValue[];
  /** Whether unknown elements may precede `elements`. */
  isSuffix: boolean;
  /** Set after a read of `null`, which Elle ignores until the next append. */
  isForgotten: boolean;
  isNull: boolean;
}

/**
 * Returns the first read that contradicts the transaction's own earlier reads and appends.
 *
 * @param isStrict Whether to treat a read of `null` like a read of the empty list.
 */
function findListContradiction(
  { operations }: Transaction<ListState>,
  isStrict: boolean,
): InternalContradiction | undefined {
  const expectations = new Map<TransactionValue, Expectation>();
  for (const { f, key, value } of operations) {
    const expected = expectations.get(key);
    if (f === 'write') {
      const { elements, isSuffix } = expected ?? { elements: [], isSuffix: true };
      const grown = [...elements, value];
      expectations.set(key, { elements: grown, isSuffix, isForgotten: false, isNull: false });
      continue;
    }
    if (expected && !expected.isForgotten && !meetsExpectation(expected, value, isStrict)) {
      const { isSuffix, elements } = expected;
      const description = isSuffix
        ? `a list that ends in ${formatTransactionValue(elements)}`
        : formatTransactionValue(elements);
      return { key, observed: value, expected: description };
    }
    expectations.set(key, {
      elements: value ?? [],
      isSuffix: false,
      isForgotten: value === null && !isStrict,
      isNull: value === null,
    });
  }
  return undefined;
}

function meetsExpectation(
  { elements, isSuffix, isNull }: Expectation,
  state: ListState,
  isStrict: boolean,
): boolean {
  const observed = state ?? [];
  if (!isStrict && !isSuffix && isNull !== (state === null)) return false;
  const start = observed.length - elements.length;
  if (start < 0 || (!isSuffix && start > 0)) return false;
  return elements.every((element, i) => element === observed[start + i]);
}
