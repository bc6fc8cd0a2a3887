import { getOrAdd } from '../../../utils/get-or-add.ts';
import {
  getExternalAccesses,
  type RegisterState,
  type TransactionValue,
  type Transaction,
} from '../transaction.ts';
import type { RegisterHistory, RegisterVersion } from './register-accesses.ts';
import { getUpdateEdges, type VersionEdge, type VersionOrder } from './register-order.ts';
import type { IndexedHistory, VersionGuarantees } from '../transaction-workload.ts';

type Txn = Transaction<RegisterState>;

/**
 * Infers a more complete version order than Elle does. In addition to updates, it uses real-time or
 * session order if the model guarantees it, and the atomic visibility of a writer's other writes.
 * Cycles are retained because each edge has its own evidence, and they surface as transaction
 * cycles.
 */
export function inferStrictVersionOrder(
  history: IndexedHistory<RegisterState>,
  registers: Map<TransactionValue, RegisterHistory>,
  { realTime, session }: VersionGuarantees,
): VersionOrder {
  const order: VersionOrder = new Map();
  for (const [key, register] of registers) {
    order.set(key, [...getUpdateEdges(register), ...(realTime ? getRealTimeEdges(register) : [])]);
  }
  if (session && !realTime) addSessionEdges(history, registers, order);
  addInferredEdges(history, registers, order);
  return order;
}

/**
 * Returns real-time edges: version A precedes version B if a transaction observed A and completed
 * before a transaction that observed B started.
 */
function getRealTimeEdges({ versions, initial }: RegisterHistory): VersionEdge[] {
  const spans = [...versions.values()].flatMap((version): VersionSpan[] => {
    const { writer, readers } = version;
    const observers = writer ? [writer, ...readers] : readers;
    if (version === initial || observers.length === 0) return [];
    const first = observers
      .filter(({ outcome }) => outcome === 'ok')
      .toSorted(compareByCompletion)[0];
    const last = observers.toSorted(compareByInvocation).at(-1) as Txn;
    return [{ version, first, last, known: first?.completed ?? Infinity }];
  });
  return orderByTime(spans).map(([{ version: from, first }, { version: to, last: second }]) => {
    return { from, to, evidence: { kind: 'real time', first: first as Txn, second } };
  });
}

function compareByCompletion(a: Txn, b: Txn): number {
  return a.completed - b.completed;
}

function compareByInvocation(a: Txn, b: Txn): number {
  return a.invoked - b.invoked;
}

/**
 * Adds session edges: a version that a process observed precedes the versions that it later reads
 * or writes.
 */
function addSessionEdges(
  { transactions }: IndexedHistory<RegisterState>,
  registers: Map<TransactionValue, RegisterHistory>,
  order: VersionOrder,
): void {
  const seen = new Map<number, Map<TransactionValue, { from: RegisterVersion; first: Txn }>>();
  for (const second of transactions) {
    if (second.outcome !== 'ok') continue;
    const lastObserved = getOrAdd(seen, second.process, () => new Map());
    for (const [key, { read, write }] of getExternalAccesses(second)) {
      const register = registers.get(key) as RegisterHistory;
      const value = write?.value ?? read?.value ?? null;
      const to = register.version(read ? read.value : value);
      const previous = lastObserved.get(key);
      if (previous && to !== previous.from && to !== register.initial) {
        const { from, first } = previous;
        order.get(key)?.push({ from, to, evidence: { kind: 'session', first, second } });
      }
      if (value !== null) lastObserved.set(key, { from: register.version(value), first: second });
    }
  }
}

/**
 * Adds atomic visibility edges: a reader that saw one of a transaction's writes must see that
 * transaction's other writes or newer versions.
 */
function addInferredEdges(
  { transactions }: IndexedHistory<RegisterState>,
  registers: Map<TransactionValue, RegisterHistory>,
  order: VersionOrder,
): void {
  const written = new Map<Txn, Map<TransactionValue, RegisterVersion>>();
  const getWrittenVersions = (writer: Txn) => {
    const versions = new Map<TransactionValue, RegisterVersion>();
    for (const [key, { write }] of getExternalAccesses(writer)) {
      const version = write && registers.get(key)?.version(write.value);
      if (version) versions.set(key, version);
    }
    return versions;
  };
  for (const by of transactions) {
    if (by.outcome !== 'ok') continue;
    const reads = [...getExternalAccesses(by)].flatMap(([key, { read }]) => {
      const register = registers.get(key) as RegisterHistory;
      return read ? [{ key, register, to: register.version(read.value) }] : [];
    });
    if (reads.length < 2) continue;
    for (const writer of new Set(reads.map(({ to }) => to.writer))) {
      if (!writer || writer === by) continue;
      for (const { key, register, to } of reads) {
        const from = getOrAdd(written, writer, () => getWrittenVersions(writer)).get(key);
        if (!from || from === to || to === register.initial) continue;
        order.get(key)?.push({ from, to, evidence: { kind: 'inferred', by } });
      }
    }
  }
}

/** The time span during which a version was observed. */
interface VersionSpan {
  version: RegisterVersion;
  /** The first successful reader or writer of the version to complete, if any. */
  first: Txn | undefined;
  /** The last reader or writer of the version to be invoked. */
  last: Txn;
  /** The completion index of `first`. The version definitely existed by then. */
  known: number;
}

/**
 * Orders the versions of one key by real time. A precedes B if A was known before B's last observer
 * started. Transitive edges are omitted, so the number of edges is about the number of versions
 * times the write concurrency.
 *
 * @returns Pairs of spans, with the earlier version first.
 */
function orderByTime(spans: readonly VersionSpan[]): [VersionSpan, VersionSpan][] {
  const byKnown = spans.toSorted((a, b) => a.known - b.known);
  const edges: [VersionSpan, VersionSpan][] = [];
  const done = new Set<VersionSpan>();
  // The known versions that still need direct edges because no later version covers them
  // transitively.
  let frontier: VersionSpan[] = [];
  let count = 0;

  /**
   * Removes the versions that precede a written version from the frontier, because its edges now
   * cover them.
   */
  const pruneFrontier = (span: VersionSpan) => {
    if (!span.version.writer) return;
    frontier = frontier.filter((other) => other !== span && other.known >= span.last.invoked);
    frontier.push(span);
  };
  for (const span of spans.toSorted((a, b) => compareByInvocation(a.last, b.last))) {
    const { invoked } = span.last;
    for (; count < byKnown.length; count++) {
      const next = byKnown[count] as VersionSpan;
      if (next.known >= invoked) break;
      frontier.push(next);
      if (done.has(next)) pruneFrontier(next);
    }
    for (const earlier of frontier) if (earlier !== span) edges.push([earlier, span]);
    done.add(span);
    if (span.known < invoked) pruneFrontier(span);
  }
  return edges;
}
