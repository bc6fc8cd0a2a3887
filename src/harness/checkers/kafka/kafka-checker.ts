import { type Evidence, Suspicion, markUnknownForMaelstrom } from '../finding.ts';
import type { HistoryOperation } from '../../history/operation-tracker.ts';
import { formatCountedNoun } from '../../utils/format.ts';
import { type Checker, type CheckResult, unnamedNodes } from '../checker.ts';
import {
  type LogAnomaly,
  isAllowedByMaelstrom,
  kafkaAnomalies,
  type KafkaAnomalyType,
  provesWrongData,
} from './kafka-anomaly.ts';
import { AnomalyDescriber } from './anomaly-describer.ts';
import { findInventedCommits, findLostCommits } from './commit-anomalies.ts';
import { isOkPoll, isOkSend, type KafkaOperation, readKafkaOperation } from './kafka-operation.ts';
import { readKeyLogs } from './key-log.ts';
import { buildLogDiagram } from './log-diagram.ts';
import { findMessageAnomalies } from './message-anomalies.ts';
import { findOrderAnomalies } from './order-anomalies.ts';

/** Maximum number of diagrams per anomaly type. */
const MAX_DIAGRAMS = 2;

/**
 * Checks Kafka-style logs, following Jepsen's `kafka` checker. It reconstructs each key's log from
 * sends and polls, and then looks for message, ordering, and commit anomalies.
 */
export class KafkaChecker implements Checker {
  /** Completed operations, in completion order. */
  readonly #completed: KafkaOperation[] = [];
  readonly #pending = new Set<HistoryOperation>();

  begin(operation: HistoryOperation): void {
    this.#pending.add(operation);
  }

  end(operation: HistoryOperation): void {
    this.#pending.delete(operation);
    this.#completed.push(...readKafkaOperation(operation));
  }

  conclude(nodes = unnamedNodes): CheckResult {
    const operations = [...this.#completed, ...[...this.#pending].flatMap(readKafkaOperation)];
    const logs = readKeyLogs(operations);
    const anomalies = [
      ...findMessageAnomalies(operations, logs),
      ...findOrderAnomalies(operations, logs),
      ...findInventedCommits(operations),
      ...findLostCommits(operations),
    ];
    const describer = new AnomalyDescriber(anomalies.length > 0 ? operations : [], nodes);
    const suspicions = Object.keys(kafkaAnomalies).map((name) => {
      const type = name as KafkaAnomalyType;
      const group = anomalies.filter((anomaly) => anomaly.type === type);
      // Side effects would only obscure the real occurrences.
      const real = group.filter(({ isSideEffect }) => !isSideEffect);
      const problem = describer.describeType(type, real);
      const suspicion = new Suspicion(type, problem, group.every(isAllowedByMaelstrom));
      const proofs = suspicion.maelstrom ? real.filter(provesWrongData) : [];
      if (proofs.length > 0) suspicion.default = false;
      for (const anomaly of [proofs, real].find(({ length }) => length > 0) ?? group) {
        const isDrawn = suspicion.count < MAX_DIAGRAMS;
        const picture = isDrawn && buildLogDiagram(anomaly, operations, logs.get(anomaly.key));
        suspicion.add(
          () => ({ ...toEvidence(anomaly), ...(picture && { picture }) }),
          isDrawn ? describer.describe(anomaly) : undefined,
        );
      }
      return suspicion;
    });
    const invalidTypes = suspicions.filter(({ maelstrom }) => !maelstrom).map(({ type }) => type);
    const hasInvented = anomalies.some(({ type }) => type === 'invented-message');
    return {
      findings: hasInvented
        ? markUnknownForMaelstrom(
            suspicions,
            'its checker stops when a poll returns a message that was never sent.',
          )
        : suspicions,
      success: describeSuccess(operations, anomalies.length > 0),
      figures: {
        'bad-error-types': invalidTypes.toSorted(),
      },
      summary: [
        [
          'logs',
          `${formatCountedNoun(operations.filter(isOkSend).length, 'message')} sent, ${formatCountedNoun(operations.filter(isOkPoll).length, 'poll')}`,
        ],
      ],
    };
  }
}

/**
 * Formats the success message. It counts only acknowledged messages, because the others are allowed
 * to be lost.
 */
function describeSuccess(operations: readonly KafkaOperation[], hasAnomalies: boolean): string {
  const sends = operations.filter(({ f }) => f === 'send');
  const acknowledgedCount = sends.filter(({ type }) => type === 'ok').length;
  const unacknowledgedCount = sends.length - acknowledgedCount;
  const others =
    unacknowledgedCount > 0
      ? `; ${unacknowledgedCount} ${unacknowledgedCount === 1 ? 'other was' : 'others were'} not acknowledged`
      : '';
  const claim = hasAnomalies ? " by Maelstrom's rules" : ', with none lost or reordered';
  return `${formatCountedNoun(acknowledgedCount, 'acknowledged message')} checked${claim}${others}`;
}

function toEvidence({ key, messages, offsets, process, index }: LogAnomaly): Evidence {
  return {
    log: key,
    ...(messages.length > 0 && { [messages.length > 1 ? 'messages' : 'message']: messages }),
    ...(offsets && { [offsets.length > 1 ? 'offsets' : 'offset']: offsets }),
    ...(process !== undefined && { process }),
    ...(index !== undefined && { event: index }),
  };
}
