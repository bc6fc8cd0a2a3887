import type { HistoryEvent } from '../../../../../src/harness/history/history.ts';
import { HistoryOperationTracker } from '../../../../../src/harness/history/operation-tracker.ts';
import { analyzeTransactions } from '../../../../../src/harness/checkers/transactions/analyze-transactions.ts';
import type {
  Dependency,
  DependencyGraphBuilder,
} from '../../../../../src/harness/checkers/transactions/graph/dependency-graph.ts';
import { getProhibitedAnomalies } from '../../../../../src/harness/checkers/transactions/consistency-models.ts';
import {
  readTransactions,
  type TransactionWorkloadName,
} from '../../../../../src/harness/checkers/transactions/transaction-checker.ts';
import type { Transaction } from '../../../../../src/harness/checkers/transactions/transaction.ts';
import { listAppend } from '../../../../../src/harness/checkers/transactions/lists/list-append.ts';
import { rwRegister } from '../../../../../src/harness/checkers/transactions/registers/rw-register.ts';
import type {
  DataDependencies,
  TransactionWorkload,
} from '../../../../../src/harness/checkers/transactions/transaction-workload.ts';
import { checkWorkloadHistory } from '../../../../support/histories/recorded.ts';

/** Returns the types of the anomalies in a history that violate a consistency model. */
export type AnomalyFinder = (
  workload: TransactionWorkloadName,
  events: HistoryEvent[],
  model: string,
) => string[];

export const findMaelstromAnomalies: AnomalyFinder = (...history) =>
  getFindings(...history).flatMap(({ type, maelstrom }) => (maelstrom === false ? [type] : []));

export const findStrictAnomalies: AnomalyFinder = (...history) =>
  getFindings(...history).flatMap(({ type, strict }) => (strict === false ? [type] : []));

function getFindings(workload: TransactionWorkloadName, events: HistoryEvent[], model: string) {
  const { findings: allFindings } = checkWorkloadHistory(workload, events, {
    consistencyModels: [model],
  });
  // These findings mean that the history is too small to check, not that it is invalid.
  const inconclusiveTypes = new Set(['empty-transaction-graph', 'no success']);
  return allFindings.filter(({ type }) => !inconclusiveTypes.has(type));
}

export function extractTransactions<R>(events: HistoryEvent[]): Transaction<R>[] {
  const operations = new HistoryOperationTracker();
  const invoked = events.flatMap((event) => {
    const operation = operations.add(event);
    return event.type === 'invoke' && operation ? [operation] : [];
  });
  return readTransactions<R>(invoked, { observesLists: true });
}

/** Changes a dependency edge, or returns `undefined` to drop the edge. */
type Distortion = (
  source: number,
  target: number,
  type: Dependency,
) => [source: number, target: number, type: Dependency] | undefined;

/** Returns a strict checker with a bug injected into its dependency edges. */
export function createBuggyFinder(distort: Distortion, hasTimeEdges = true): AnomalyFinder {
  return (workload, events, model) => {
    const check = <R>(original: TransactionWorkload<R>) => {
      const realTime = model === 'strict-serializable';
      const session = model !== 'serializable';
      const time = !hasTimeEdges || !session ? 'none' : realTime ? 'realtime' : 'process';
      const options = { time, guarantees: { realTime, session } } as const;
      const buggy = withDistortion(original, distort);
      const { anomalies } = analyzeTransactions(buggy, extractTransactions<R>(events), options);
      const forbidden = getProhibitedAnomalies([realTime ? 'strong-serializable' : model]);
      return anomalies.getFindings().flatMap(({ type }) => (forbidden.has(type) ? [type] : []));
    };
    return workload === 'txn-list-append' ? check(listAppend) : check(rwRegister);
  };
}

function withDistortion<R>(
  original: TransactionWorkload<R>,
  distort: Distortion,
): TransactionWorkload<R> {
  const distortDependencies = (dependencies: DataDependencies<R>): DataDependencies<R> => ({
    explain: () => ({ key: 0, value: 0, why: '' }),
    link(graph) {
      const link = (source: number, target: number, type: Dependency) => {
        const edge = distort(source, target, type);
        if (edge) graph.link(...edge);
      };
      const linkAll = (
        sources: readonly number[],
        targets: readonly number[],
        type: Dependency,
      ) => {
        for (const source of sources) for (const target of targets) link(source, target, type);
      };
      dependencies.link({ link, linkAll } as DependencyGraphBuilder);
    },
  });
  return {
    ...original,
    analyze(...args) {
      const { elle, strict = elle } = original.analyze(...args);
      return { elle: distortDependencies(elle), strict: distortDependencies(strict) };
    },
  };
}
