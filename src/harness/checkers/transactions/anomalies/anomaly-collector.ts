import { clip } from '../../../../node/wire/quote.ts';
import { getOrAdd } from '../../../utils/get-or-add.ts';
import { type Evidence, MAX_EVIDENCE, Suspicion } from '../../finding.ts';
import type { CycleDiagramData } from '../../anomaly-diagram.ts';
import type { Dependency } from '../graph/dependency-graph.ts';
import { ANOMALIES } from './anomaly-types.ts';
import { formatTransactionValue, type Transaction } from '../transaction.ts';

/** One edge of a dependency cycle, with its explanation. */
export interface CycleStep {
  /** The names of the two transactions, such as `T1`. */
  from: string;
  to: string;
  type: Dependency;
  /** The key that causes the dependency. Absent for real-time and process-order edges. */
  key?: unknown;
  /**
   * A clause that explains the edge, such as "T1 appended 3 to key 8 immediately before T2 appended
   * 4".
   */
  why: string;
}

/** One occurrence of a transactional anomaly. */
interface Anomaly {
  transactions: readonly Transaction<unknown>[];
  /** A description that refers to the transactions by name. */
  problem: string;
  /** The key involved, if the anomaly concerns a single key. */
  key?: unknown;
  /** For a lost update, the version that all the transactions read before writing. */
  version?: unknown;
  /**
   * For a cycle, the edge from each transaction to the next, ending with the edge back to the
   * first.
   */
  steps?: readonly CycleStep[];
  /** Whether `problem` already describes the edges. */
  describesSteps?: boolean;
}

/**
 * Maximum number of transactions shown per anomaly, and of micro-operations shown per transaction.
 */
const MAX_TRANSACTIONS = 12;
const MAX_OPERATIONS = 12;

/** Returns the name of a transaction, such as `T1`. */
export type NameTransaction = (transaction: Transaction<unknown>) => string;

/** The number of occurrences of one type, and the first of them, which have no names yet. */
interface Occurrences {
  count: number;
  first: ((name: NameTransaction) => Anomaly)[];
}

/**
 * Collects anomalies by type, separating those that Maelstrom detects from those that only the
 * strict rules detect.
 */
export class AnomalyCollector {
  readonly seen = new Map<string, Occurrences>();
  readonly #strictOnly = new Map<string, Occurrences>();
  readonly #write: string;

  /** Takes the name of the workload's write micro-operation: `w` or `append`. */
  constructor(write: string) {
    this.#write = write;
  }

  /** Records an anomaly. `createAnomaly` is called later, and only if a finding shows it. */
  record(type: string, createAnomaly: Occurrences['first'][number], isStrictOnly = false): void {
    const byType = isStrictOnly ? this.#strictOnly : this.seen;
    const occurrences = getOrAdd(byType, type, () => ({ count: 0, first: [] }));
    if (occurrences.count++ < MAX_EVIDENCE) occurrences.first.push(createAnomaly);
  }

  /**
   * Returns one finding for each selected type, preferring the occurrences that Maelstrom detects. A
   * transaction has the same name in all of them, and no other transaction has that name.
   */
  getFindings(isSelected: (type: string) => boolean = () => true): Suspicion[] {
    const others = [...this.#strictOnly].filter(([type]) => !this.seen.has(type));
    const selected = [...this.seen, ...others].filter(([type]) => isSelected(type));
    const names = new Map<Transaction<unknown>, string>();
    const name: NameTransaction = (transaction) =>
      getOrAdd(names, transaction, () => `T${names.size + 1}`);
    // A summary shows the first occurrence of each type, so those get the lowest numbers.
    const firstEvidence = selected.map(([, { first }]) => this.#toEvidence(first[0]!(name), name));
    return selected.map(([type, { count, first }], index) => {
      const { name: commonName, meaning } = ANOMALIES[type]!;
      const problem = commonName ? `${commonName}: ${meaning}.` : `${meaning}.`;
      const finding = new Suspicion(type, problem, !this.seen.has(type));
      finding.add(firstEvidence[index]!, summarizeAnomaly(type, firstEvidence[index]!));
      for (const create of first.slice(1)) finding.add(this.#toEvidence(create(name), name));
      finding.count = count;
      return finding;
    });
  }

  #toEvidence(anomaly: Anomaly, name: NameTransaction): Evidence {
    const { problem, key: anomalyKey, version, steps = [], describesSteps } = anomaly;
    const transactions = [...new Set(anomaly.transactions)];
    const picture: CycleDiagramData = {
      kind: 'cycle',
      ...(anomalyKey !== undefined && { key: String(anomalyKey) }),
      ...(version !== undefined && { version: formatTransactionValue(version) }),
      transactions: transactions.slice(0, MAX_TRANSACTIONS).map((transaction) => ({
        name: name(transaction),
        process: transaction.process,
        invoked: transaction.invoked,
        completed: Number.isFinite(transaction.completed) ? transaction.completed : null,
        outcome: transaction.outcome,
        operations: transaction.operations
          .slice(0, MAX_OPERATIONS)
          .map(({ f, key, value }) =>
            f === 'read'
              ? `r ${formatTransactionValue(key)} → ${formatTransactionValue(value)}`
              : `${this.#write} ${formatTransactionValue(key)} ${formatTransactionValue(value)}`,
          ),
        ...(anomalyKey !== undefined && {
          marked: transaction.operations.flatMap(({ key }, index) =>
            key === anomalyKey ? index : [],
          ),
        }),
      })),
      edges: steps.map(({ key, ...step }) => ({
        ...step,
        key: key === undefined ? null : String(key),
      })),
    };
    return {
      why: [
        problem,
        ...(describesSteps ? [] : steps).map(
          ({ from, to, type, why }) => `${from} → ${to} (${type}): ${why}`,
        ),
        ...picture.transactions.map(describeTransaction),
      ],
      picture,
    };
  }
}

/** Maximum length of a description in the summary. Descriptions can contain long lists. */
const MAX_DESCRIPTION_LENGTH = 300;

/**
 * For each base cycle type, a plain-language headline and the type of edge that best illustrates
 * it.
 */
const CYCLE_HEADLINES: Record<string, [what: string, step: Dependency]> = {
  'G-single': ['Stale read', 'rw'],
  'G-nonadjacent': ['Stale read', 'rw'],
  G0: ['Transactions interleaved their writes', 'ww'],
  G1c: ['Transactions saw each other before they finished', 'wr'],
  'G2-item': ["Transactions missed each other's writes", 'rw'],
};

/** Summarizes an anomaly for readers who don't know Adya's names. */
function summarizeAnomaly(type: string, { picture, why: [problem = ''] = [] }: Evidence): string {
  const [headline, step] = CYCLE_HEADLINES[type.replace(/-(realtime|process)$/, '')] ?? [];
  const edges = picture?.kind === 'cycle' && step ? picture.edges : [];
  const exampleEdge = edges.find((edge) => edge.type.startsWith(step as string));
  if (exampleEdge) return `${headline}: ${exampleEdge.why}`;
  const { name, meaning } = ANOMALIES[type]!;
  return `${name ?? meaning}: ${clip(problem, MAX_DESCRIPTION_LENGTH)}`;
}

function describeTransaction(transaction: CycleDiagramData['transactions'][number]): string {
  const { name, process, outcome, invoked, completed, operations } = transaction;
  const events =
    completed === null ? `invoked at event ${invoked}` : `events ${invoked} to ${completed}`;
  return `${name} (client ${process}, ${events}, ${outcome}): ${operations.join(', ')}`;
}
