import { type Evidence, Suspicion, markUnknownForMaelstrom } from '../finding.ts';
import type { HistoryOperation } from '../../history/operation-tracker.ts';
import { groupBy } from '../../utils/group-by.ts';
import { formatCountedNoun, formatWordList } from '../../utils/format.ts';
import {
  type ClientNodeNames,
  type Checker,
  type CheckResult,
  formatValueList,
  unnamedNodes,
} from '../checker.ts';
import {
  type LogAnomaly,
  isAllowedByMaelstrom,
  kafkaAnomalies,
  type KafkaAnomalyType,
} from './kafka-anomaly.ts';
import { findInventedCommits, findLostCommits } from './commit-anomalies.ts';
import {
  isOkPoll,
  isOkSend,
  type KafkaOperation,
  type KafkaKey,
  readKafkaOperation,
} from './kafka-operation.ts';
import { readKeyLogs } from './key-log.ts';
import { buildLogDiagram } from './log-diagram.ts';
import type { LogDiagramData, LogDiagramRow } from '../anomaly-diagram.ts';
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
    const suspicions = Object.entries(kafkaAnomalies).map(([name, problem]) => {
      const type = name as KafkaAnomalyType;
      const group = anomalies.filter((anomaly) => anomaly.type === type);
      const suspicion = new Suspicion(type, problem, group.every(isAllowedByMaelstrom));
      for (const anomaly of group) {
        const isDrawn = suspicion.count < MAX_DIAGRAMS;
        const picture = isDrawn && buildLogDiagram(anomaly, operations, logs.get(anomaly.key));
        suspicion.add(
          () => ({ ...toEvidence(anomaly), ...(picture && { picture }) }),
          picture ? describeAnomaly(anomaly, picture, nodes, operations) : undefined,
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

/**
 * Describes one anomaly. Returns `undefined` if the general description of its type is sufficient.
 */
function describeAnomaly(
  { type, key, messages, offsets = [] }: LogAnomaly,
  { rows }: LogDiagramData,
  nodes: ClientNodeNames,
  operations: readonly KafkaOperation[],
): string | undefined {
  const [firstMessage, secondMessage] = [messages.slice(0, 1), messages.slice(1, 2)].map((group) =>
    formatValueList(group),
  );
  const offsetList = formatValueList(offsets);
  switch (type) {
    case 'duplicate':
      return `Message ${firstMessage} of log ${key} ${describeOffsetMismatch(key, messages[0], operations) ?? `appears at multiple offsets: ${offsetList}`}`;
    case 'inconsistent-offsets':
      return `Offset ${offsetList} of log ${key} ${describeOffsetAssignments(rows, nodes) ?? `holds multiple messages: ${formatValueList(messages)}`}`;
    case 'lost-write':
      return `Message ${firstMessage} at offset ${offsetList} of log ${key} was never polled, but later messages were`;
    case 'nonmonotonic-poll':
      return `A client polled message ${firstMessage} of log ${key} and then went back to message ${secondMessage}. Check that a poll starts at the requested offset`;
    case 'int-poll-skip':
    case 'poll-skip': {
      // A message that appears at several offsets has a row for each of them.
      const wrong = rows.filter(({ isWrong, message }) => isWrong && !messages.includes(message));
      const skipped = [...new Set(wrong.map(({ message }) => message))];
      if (skipped.length === 0) return undefined;
      const [{ sent, polled, offset } = {}] = wrong;
      if (skipped.length === 1 && polled === 0 && sent?.outcome === 'ok') {
        const byNodeSuffix = nodes === unnamedNodes ? '' : ` by ${nodes.nameOf(sent.process)}`;
        return `Message ${formatValueList(skipped)} of log ${key} was acknowledged${byNodeSuffix} at offset ${offset}, but no poll returned it: a client received ${firstMessage} and then ${secondMessage}`;
      }
      const noun = skipped.length === 1 ? 'Message' : 'Messages';
      const verb = skipped.length === 1 ? 'was' : 'were';
      return `${noun} ${formatValueList(skipped)} of log ${key} ${verb} skipped: a client received ${firstMessage} and then ${secondMessage}`;
    }
    case 'unseen':
      return `Message ${firstMessage} at offset ${offsetList} of log ${key} was acknowledged but never polled`;
    case 'G1a':
      return `Message ${firstMessage} of log ${key} was polled even though its send failed`;
    case 'nonmonotonic-send':
      return `Message ${secondMessage} of log ${key} appears before message ${firstMessage}, which the same client sent earlier`;
    case 'int-nonmonotonic-poll':
      return `A poll of log ${key} returned message ${firstMessage} before message ${secondMessage}, which is not the order in the log`;
    default:
      return undefined;
  }
}

/**
 * Describes a message that was acknowledged at one offset but polled only at others. It may be
 * stored only once, so calling it a duplicate would be misleading.
 */
function describeOffsetMismatch(
  key: KafkaKey,
  message: unknown,
  operations: readonly KafkaOperation[],
): string | undefined {
  const sent = operations
    .filter(isOkSend)
    .find((send) => send.key === key && send.message === message);
  const polled = operations
    .filter(isOkPoll)
    .flatMap(({ messages }) => messages.get(key) ?? [])
    .flatMap(([offset, polledMessage]) => (polledMessage === message ? offset : []));
  if (!sent || polled.length === 0 || polled.includes(sent.offset)) return undefined;
  return `was acknowledged at offset ${sent.offset} but polled at ${formatValueList([...new Set(polled)])}`;
}

/**
 * Describes which nodes assigned the same offset: `was assigned to message 5 by n0 and to message 6
 * by n1`.
 */
function describeOffsetAssignments(
  rows: readonly LogDiagramRow[],
  nodes: ClientNodeNames,
): string | undefined {
  const acknowledgedRows = rows.filter(({ isWrong, sent }) => isWrong && sent?.outcome === 'ok');
  if (nodes === unnamedNodes || acknowledgedRows.length < 2) return undefined;
  const byNode = groupBy(acknowledgedRows, ({ sent }) => nodes.nameOf(sent?.process as number));
  const assignments = [...byNode].map(([node, group]) => {
    const messages = formatValueList(group.map(({ message }) => message));
    return `to message${group.length > 1 ? 's' : ''} ${messages} by ${node}`;
  });
  return `was assigned ${formatWordList(assignments)}`;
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
