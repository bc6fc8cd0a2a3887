import { formatWordList } from '../../utils/format.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { groupBy } from '../../utils/group-by.ts';
import { type ClientNodeNames, formatValueList, unnamedNodes } from '../checker.ts';
import { kafkaAnomalies, type KafkaAnomalyType, type LogAnomaly } from './kafka-anomaly.ts';
import {
  isOkPoll,
  isOkSend,
  type KafkaKey,
  type KafkaMessage,
  type KafkaOperation,
} from './kafka-operation.ts';

/** The offsets that nodes reported for one message. */
interface Reports {
  acknowledged?: { offset: number; process: number };
  polled: Set<number>;
}

const SIDE_EFFECT_PROBLEM =
  'Messages that appear at multiple offsets cause this anomaly as a side effect.';
const MISMATCH_PROBLEM = 'A send and a poll reported different messages at the same offset.';
const OVERWRITE_PROBLEM =
  'Acknowledged messages were never polled, but other messages at the same or later offsets were.';

/**
 * Describes anomalies by what the nodes replied. The reconstructed log mixes the offsets of sends
 * with those of polls, so it can contain conflicts that no node's log has.
 */
export class AnomalyDescriber {
  readonly #nodes: ClientNodeNames;
  readonly #reportsByKey = new Map<KafkaKey, Map<KafkaMessage, Reports>>();
  readonly #lastPolledOffsets = new Map<KafkaKey, number>();

  constructor(operations: readonly KafkaOperation[], nodes: ClientNodeNames) {
    this.#nodes = nodes;
    this.#indexReports(operations);
  }

  /** @param anomalies The occurrences of the type that aren't side effects. */
  describeType(type: KafkaAnomalyType, anomalies: readonly LogAnomaly[]): string {
    if (anomalies.length === 0) return SIDE_EFFECT_PROBLEM;
    if (type === 'inconsistent-offsets' && anomalies.every((item) => this.#findMismatch(item)))
      return MISMATCH_PROBLEM;
    if (type === 'lost-write' && !anomalies.every((item) => this.#wasLaterOffsetPolled(item)))
      return OVERWRITE_PROBLEM;
    return kafkaAnomalies[type];
  }

  /** Returns `undefined` if the description of the anomaly's type is sufficient. */
  describe(anomaly: LogAnomaly): string | undefined {
    const { type, key, messages, offsets = [], isSideEffect } = anomaly;
    if (isSideEffect) return undefined;
    const [first, second] = messages.map((message) => formatValueList([message]));
    const offsetList = formatValueList(offsets);
    switch (type) {
      case 'duplicate':
        return `Message ${first} of log ${key} ${this.#describeOffsets(anomaly)}`;
      case 'inconsistent-offsets':
        return `Offset ${offsetList} of log ${key} ${this.#describeMessages(anomaly)}`;
      case 'lost-write': {
        const others = this.#wasLaterOffsetPolled(anomaly)
          ? 'later messages were'
          : 'another message at that offset was';
        return `Message ${first} at offset ${offsetList} of log ${key} was never polled, but ${others}`;
      }
      case 'nonmonotonic-poll':
        return `A client polled message ${first} of log ${key} and then went back to message ${second}. Check that a poll starts at the requested offset`;
      case 'int-poll-skip':
      case 'poll-skip':
        return `${this.#describeSkipped(anomaly)}: a client received ${first} and then ${second}`;
      case 'unseen':
        return `Message ${first} at offset ${offsetList} of log ${key} was acknowledged but never polled`;
      case 'G1a':
        return `Message ${first} of log ${key} was polled even though its send failed`;
      case 'nonmonotonic-send':
        return `Message ${second} of log ${key} appears before message ${first}, which the same client sent earlier`;
      case 'int-nonmonotonic-poll':
        return `A poll of log ${key} returned message ${first} before message ${second}, which is not the order in the log`;
      default:
        return undefined;
    }
  }

  /** A message that was acknowledged at one offset but polled only at others may be stored once. */
  #describeOffsets({ key, messages: [message], offsets = [] }: LogAnomaly): string {
    const { acknowledged, polled } = this.#getReports(key).get(message!)!;
    return acknowledged && !polled.has(acknowledged.offset)
      ? `was acknowledged at offset ${acknowledged.offset} but polled at ${formatValueList([...polled])}`
      : `appears at multiple offsets: ${formatValueList(offsets)}`;
  }

  #describeMessages(anomaly: LogAnomaly): string {
    const mismatch = this.#findMismatch(anomaly);
    if (mismatch) {
      const [sent, polled] = mismatch.map((message) => formatValueList([message]));
      return `was acknowledged for message ${sent}, but a poll returned message ${polled} there`;
    }
    const { acknowledged } = this.#splitByReport(anomaly);
    if (this.#nodes === unnamedNodes || acknowledged.length < 2)
      return `holds multiple messages: ${formatValueList(anomaly.messages)}`;
    const reports = this.#getReports(anomaly.key);
    const byNode = groupBy(acknowledged, (message) =>
      this.#nodes.nameOf(reports.get(message)!.acknowledged!.process),
    );
    const assignments = [...byNode].map(
      ([node, group]) =>
        `to message${group.length > 1 ? 's' : ''} ${formatValueList(group)} by ${node}`,
    );
    return `was assigned ${formatWordList(assignments)}`;
  }

  #describeSkipped({ key, skipped = [] }: LogAnomaly): string {
    const list = formatValueList(skipped);
    if (skipped.length > 1) return `Messages ${list} of log ${key} were skipped`;
    const { acknowledged, polled } = this.#getReports(key).get(skipped[0]!)!;
    if (!acknowledged || polled.size > 0) return `Message ${list} of log ${key} was skipped`;
    const byNode =
      this.#nodes === unnamedNodes ? '' : ` by ${this.#nodes.nameOf(acknowledged.process)}`;
    return `Message ${list} of log ${key} was acknowledged${byNode} at offset ${acknowledged.offset}, but no poll returned it`;
  }

  /** Returns the two messages of an offset, if one send reported one and all polls the other. */
  #findMismatch(anomaly: LogAnomaly): [sent: KafkaMessage, polled: KafkaMessage] | undefined {
    const { acknowledged, polled } = this.#splitByReport(anomaly);
    return acknowledged.length === 1 && polled.length === 1
      ? [acknowledged[0]!, polled[0]!]
      : undefined;
  }

  /** Returns the sent messages and the polled messages at the anomaly's offset. */
  #splitByReport({ key, messages, offsets: [offset] = [] }: LogAnomaly) {
    const reports = this.#getReports(key);
    return {
      acknowledged: messages.filter(
        (message) => reports.get(message)?.acknowledged?.offset === offset,
      ),
      polled: messages.filter((message) => reports.get(message)?.polled.has(offset!)),
    };
  }

  #wasLaterOffsetPolled({ key, offsets: [offset] = [] }: LogAnomaly): boolean {
    return this.#lastPolledOffsets.get(key)! > offset!;
  }

  #getReports(key: KafkaKey): Map<KafkaMessage, Reports> {
    return this.#reportsByKey.get(key)!;
  }

  #indexReports(operations: readonly KafkaOperation[]): void {
    const get = (key: KafkaKey, message: KafkaMessage): Reports => {
      const reports = getOrAdd(this.#reportsByKey, key, () => new Map());
      return getOrAdd(reports, message, () => ({ polled: new Set() }));
    };
    for (const operation of operations) {
      if (isOkSend(operation)) get(operation.key, operation.message).acknowledged = operation;
      if (!isOkPoll(operation)) continue;
      for (const [key, records] of operation.messages)
        for (const [offset, message] of records) {
          get(key, message).polled.add(offset);
          this.#lastPolledOffsets.set(
            key,
            Math.max(offset, this.#lastPolledOffsets.get(key) ?? offset),
          );
        }
    }
  }
}
