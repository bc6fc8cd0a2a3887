import type { AnomalyCollector } from '../anomalies/anomaly-collector.ts';
import { findStrongComponents } from '../graph/strong-components.ts';
import { type TransactionValue, formatTransactionValue, type Transaction } from '../transaction.ts';
import type { RegisterHistory, RegisterVersion } from './register-accesses.ts';

/** The reason why one version of a register precedes another. */
export type VersionEvidence =
  /** The first version is the register's initial state. */
  | { kind: 'initial' }
  /** A transaction read the first and wrote the second. */
  | { kind: 'update'; by: Transaction<unknown> }
  /**
   * One transaction observed the first version, and a transaction that started later observed the
   * second.
   */
  | { kind: 'real time' | 'session'; first: Transaction<unknown>; second: Transaction<unknown> }
  /**
   * A transaction read the second version and also saw another write by the first version's writer.
   * The opposite order would mean that it missed a write, which is a `G-single`.
   */
  | { kind: 'inferred'; by: Transaction<unknown> };

/** An ordering of two versions, which are not necessarily consecutive. */
export interface VersionEdge {
  from: RegisterVersion;
  to: RegisterVersion;
  evidence: VersionEvidence;
}

/**
 * The known version order of each register, by key. The initial version implicitly precedes all
 * others.
 */
export type VersionOrder = Map<TransactionValue, VersionEdge[]>;

/**
 * Orders versions as Elle does: the version that a transaction read precedes the version that it
 * wrote. Reports cycles as anomalies, and returns an empty order if any key has one.
 */
export function orderLikeElle(
  registers: Map<TransactionValue, RegisterHistory>,
  anomalies: AnomalyCollector,
): VersionOrder {
  const order: VersionOrder = new Map();
  let isCyclic = false;
  for (const [key, register] of registers) {
    const edges = getUpdateEdges(register);
    order.set(key, edges);
    for (const cycle of findVersionCycles(edges)) {
      isCyclic = true;
      const by = edges.filter(({ from, to }) => cycle.has(from) && cycle.has(to)).map(getUpdater);
      const values = [...cycle].map(({ value }) => value);
      anomalies.record('cyclic-versions', () => ({
        transactions: by,
        problem: `Values ${values.map(formatTransactionValue).join(', ')} of key ${formatTransactionValue(key)} form a cycle: each was written by a transaction that had read another one of them.`,
      }));
    }
  }
  return isCyclic ? new Map() : order;
}

/**
 * Returns an edge from the version that each transaction read to the version that it wrote. A
 * transaction that read its own future write produces a self-edge, so every other reader of that
 * version also precedes the writer.
 */
export function getUpdateEdges({ updates, initial }: RegisterHistory): VersionEdge[] {
  return updates.flatMap(({ by, from, to }): VersionEdge[] =>
    from === initial ? [] : [{ from, to, evidence: { kind: 'update', by } }],
  );
}

function getUpdater({ evidence }: VersionEdge): Transaction<unknown> {
  return (evidence as Extract<VersionEvidence, { kind: 'update' }>).by;
}

/** Returns the cycles in the version order: its strongly connected components of two or more versions. */
function findVersionCycles(edges: readonly VersionEdge[]): Set<RegisterVersion>[] {
  const versions = [...new Set(edges.flatMap(({ from, to }) => [from, to]))];
  const positions = new Map(versions.map((version, position) => [version, position]));
  const rows = versions.map((): number[] => []);
  for (const { from, to } of edges) {
    rows[positions.get(from) as number]?.push(positions.get(to) as number);
  }
  const componentIds = findStrongComponents(rows, (position) => position);
  const components = versions.map(() => new Set<RegisterVersion>());
  versions.forEach((version, position) =>
    components[componentIds[position] as number]?.add(version),
  );
  return components.filter(({ size }) => size > 1);
}
