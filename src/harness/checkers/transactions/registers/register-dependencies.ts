import { groupBy } from '../../../utils/group-by.ts';
import type { Dependency, DependencyGraphBuilder } from '../graph/dependency-graph.ts';
import {
  type RegisterState,
  type TransactionValue,
  formatTransactionValue,
  type Transaction,
} from '../transaction.ts';
import type { RegisterHistory, RegisterVersion } from './register-accesses.ts';
import type { VersionEdge, VersionEvidence, VersionOrder } from './register-order.ts';
import type { DataDependencies, DependencyEvidence } from '../transaction-workload.ts';

type Txn = Transaction<RegisterState>;

/**
 * Derives transaction dependencies from the readers, writers, and version order of each register.
 */
export function createRegisterDependencies(
  registers: Map<TransactionValue, RegisterHistory>,
  order: VersionOrder,
): DataDependencies<RegisterState> {
  return {
    link(graph) {
      for (const [key, { versions, initial }] of registers) {
        const writers: Txn[] = [];
        for (const { writer, readers } of versions.values()) {
          if (!writer) continue;
          writers.push(writer);
          for (const reader of readers) graph.link(writer.id, reader.id, 'wr');
        }
        graph.linkAll(getUniqueIds(initial.readers), getUniqueIds(writers), 'rw');
        for (const after of groupBy(order.get(key) ?? [], ({ from }) => from).values()) {
          const byType = groupBy(after, (edge) => getDependencyType(edge, true));
          for (const edges of byType.values()) linkToLaterWriters(graph, edges);
        }
      }
    },
    explain(from, to, type, [a, b]) {
      for (const key of new Set(from.operations.map((operation) => operation.key))) {
        const { versions, initial } = registers.get(key) ?? {};
        if (!versions || !initial) continue;
        if (type === 'wr') {
          for (const { value, writer, readers } of versions.values()) {
            if (writer !== from || !readers.includes(to)) continue;
            const why = `${a} wrote ${formatTransactionValue(value)} to key ${formatTransactionValue(key)}, and ${b} read it`;
            return { key, why };
          }
          continue;
        }
        const isWrite = type.startsWith('ww');
        const edges = [
          ...(order.get(key) ?? []),
          ...[...versions.values()].map((version): VersionEdge => {
            return { from: initial, to: version, evidence: { kind: 'initial' } };
          }),
        ];
        const edge = edges.find(
          (candidate) =>
            candidate.to.writer === to &&
            getDependencyType(candidate, isWrite) === type &&
            (isWrite ? candidate.from.writer === from : candidate.from.readers.includes(from)),
        );
        if (edge) return explainEdge(key, edge, isWrite ? 'wrote' : 'read', a, b);
      }
      return undefined;
    },
  };
}

/**
 * Links the writer and readers of a version to the writers of later versions. All `edges` must
 * share their source version and dependency type.
 */
function linkToLaterWriters(graph: DependencyGraphBuilder, edges: readonly VersionEdge[]): void {
  const [edge] = edges as [VersionEdge];
  const { writer, readers } = edge.from;
  const after = getUniqueIds(edges.flatMap(({ to }) => to.writer ?? []));
  if (writer)
    for (const later of after) graph.link(writer.id, later, getDependencyType(edge, true));
  graph.linkAll(getUniqueIds(readers), after, getDependencyType(edge, false));
}

function getUniqueIds(transactions: readonly Txn[]): number[] {
  return [...new Set(transactions.map(({ id }) => id))];
}

/**
 * Returns the dependency that a version edge implies, from the earlier version's writer (if
 * `isWrite`) or readers to the later version's writer.
 */
function getDependencyType({ evidence: { kind } }: VersionEdge, isWrite: boolean): Dependency {
  if (kind === 'real time' || kind === 'session') return isWrite ? 'ww-realtime' : 'rw-realtime';
  if (kind === 'inferred' && isWrite) return 'ww-inferred';
  return isWrite ? 'ww' : 'rw';
}

function explainEdge(
  key: TransactionValue,
  { from, to, evidence }: VersionEdge,
  verb: 'wrote' | 'read',
  a: string,
  b: string,
): DependencyEvidence {
  const value = formatTransactionValue(from.value);
  const action = verb === 'wrote' ? `wrote ${value} to` : `read ${value} from`;
  const why = `${a} ${action} key ${formatTransactionValue(key)} before ${b} wrote ${formatTransactionValue(to.value)}: ${describeEvidence(evidence, from, to, b)}`;
  return { key, why };
}

function describeEvidence(
  evidence: VersionEvidence,
  { value }: RegisterVersion,
  { value: next, writer }: RegisterVersion,
  b: string,
): string {
  switch (evidence.kind) {
    case 'initial':
      return 'the initial null precedes every write';
    case 'update': {
      const updater =
        evidence.by === writer ? b : `the transaction at event ${evidence.by.invoked}`;
      return `${updater} read ${formatTransactionValue(value)} and then wrote ${formatTransactionValue(next)}`;
    }
    case 'inferred':
      return `the transaction at event ${evidence.by.invoked} read ${formatTransactionValue(next)} from this key and saw another write by the writer of ${formatTransactionValue(value)}, so ${formatTransactionValue(next)} must be the later value`;
    default: {
      const { first, second } = evidence;
      const laterActor = evidence.kind === 'session' ? 'the same process' : 'another transaction';
      return `the transaction at event ${first.invoked} read or wrote ${formatTransactionValue(value)} and completed at event ${first.completed}, and ${laterActor} later read or wrote ${formatTransactionValue(next)} (invoked at event ${second.invoked})`;
    }
  }
}
