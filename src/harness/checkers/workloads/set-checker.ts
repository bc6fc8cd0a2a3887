import { stringifyExact } from '../../../node/wire/json/exact-json.ts';
import { FinalReadTracker } from './final-read-tracker.ts';
import { Suspicion, createUnknownFinding, createWrongDataFinding } from '../finding.ts';
import type { HistoryOperation } from '../../history/operation-tracker.ts';
import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import {
  type ClientNodeNames,
  type Checker,
  type CheckResult,
  type CheckerSummaryLine,
  formatValueList,
  formatNodeFraction,
  unnamedNodes,
} from '../checker.ts';
import { computeQuantiles, describeLatencies, STALENESS_LABEL } from './latencies.ts';
import { formatCountedNoun, formatAll } from '../../utils/format.ts';
import {
  buildFigures,
  classifyElements,
  createElement,
  type Element,
  type ElementClasses,
  type EventPosition,
  getStableLatency,
} from './set-elements.ts';

/** Describes the lost values for a summary. It calls them lost only if no node returns any. */
type LossStatus = 'lost' | 'missing on some nodes' | 'missing from the last read';

/** Duplicated or unexpected values, with the processes that read them. */
type UnexpectedValues = Map<unknown, { value: unknown; process: number[] }>;

/** Describes the stable latency. It follows a duration in messages. */
const STABLE_LATENCY_LABEL = 'until every read returned the value';

/**
 * Checks a grow-only set, following Jepsen's `set-full` checker. Reads are ordered by invocation. A
 * value is stable if some read returned it and no later read omitted it. It is lost if it was known
 * (acknowledged or read) and the latest read, invoked afterward, omitted it. Otherwise it is
 * never-read.
 *
 * Unlike Maelstrom, it also reports duplicates, values that were never added, failed final reads,
 * and final reads that disagree.
 */
export class SetChecker implements Checker {
  readonly #addOperation: string;
  /** Every value that was added, by key. */
  readonly #elements = new Map<unknown, Element>();
  readonly #inOrder: Element[] = [];
  readonly #repeated: UnexpectedValues = new Map();
  /** The value that one read repeated most often. */
  #mostCopies: { value: unknown; count: number } | undefined;
  readonly #neverAdded: UnexpectedValues = new Map();
  readonly #finalReads = new FinalReadTracker();
  #firstFinalReadIndex = Infinity;
  #readCount = 0;

  /**
   * Creates a checker for a workload whose add operation has the given name, such as `broadcast`.
   */
  constructor(addOperation: string) {
    this.#addOperation = addOperation;
  }

  begin(operation: HistoryOperation): void {
    const { f, asked, isFinal, invoked } = operation;
    this.#finalReads.begin(operation);
    if (f === this.#addOperation) {
      const key = jsonKey(asked);
      if (this.#elements.has(key)) return;
      this.#inOrder.push(createElement(asked));
      this.#elements.set(key, this.#inOrder.at(-1)!);
    } else if (isFinal) {
      this.#firstFinalReadIndex = Math.min(this.#firstFinalReadIndex, invoked.index);
    }
  }

  end(operation: HistoryOperation): void {
    const { f, asked, outcome, completion } = operation;
    this.#finalReads.end(operation);
    if (outcome !== 'ok' || !completion) return;
    if (f !== this.#addOperation)
      return this.#recordRead(operation, (completion.value ?? []) as Iterable<unknown>);
    const element = this.#elements.get(jsonKey(asked));
    if (element) element.known ??= toEventPosition(completion);
  }

  conclude(nodes = unnamedNodes): CheckResult {
    const classes = classifyElements(this.#inOrder);
    const { stable, partiallyReplicated, lost } = classes;
    const latencies =
      stable.length > 0 ? computeQuantiles(stable.map(getStableLatency)) : undefined;
    const hasAllNodes = this.#finalReads.countNodes(nodes) >= (nodes.count ?? 0);
    const status = this.#getLossStatus(lost, nodes, hasAllNodes);
    const summary: CheckerSummaryLine[] = [
      ['values', describeValues(classes, status, hasAllNodes)],
    ];
    // If values are lost, the latencies omit them, and time others until the last read.
    if (latencies && lost.length === 0)
      summary.push([STALENESS_LABEL, describeLatencies(latencies)]);
    return {
      findings: [
        this.#reportLost(classes, status),
        this.#reportRepeated(),
        reportInvented(this.#neverAdded),
        reportPartiallyReplicated(partiallyReplicated),
        // If no read succeeded, the stats checker reports that.
        ...(this.#readCount > 0 ? [this.#finalReads.createFailureFinding(nodes)] : []),
      ],
      success: this.#describeSuccess(classes, nodes),
      figures: buildFigures(classes, latencies),
      summary,
      ...(latencies && { slowest: { ms: latencies['1'] as number, what: STABLE_LATENCY_LABEL } }),
    };
  }

  /**
   * Returns the processes whose final reads omitted a value that the last read has, starting with
   * the one that omitted the most. Returns none if a value is lost, because another read could
   * only hide that.
   */
  listLaggingProcesses(): number[] {
    const { partiallyReplicated, lost } = classifyElements(this.#inOrder);
    if (lost.length > 0) return [];
    const counts = new Map<number, number>();
    for (const { missingFrom } of partiallyReplicated)
      for (const process of missingFrom) counts.set(process, (counts.get(process) ?? 0) + 1);
    return [...counts.keys()].toSorted((a, b) => counts.get(b)! - counts.get(a)! || a - b);
  }

  /** Returns the `lost` finding, or an unknown verdict if no value is either stable or lost. */
  #reportLost(classes: ElementClasses, status: LossStatus): Suspicion {
    const { stable, lost } = classes;
    if (stable.length === 0 && lost.length === 0) {
      return createUnknownFinding(
        'nothing read',
        'No added value appeared in the last read, so there was nothing to check.',
      );
    }
    const finding = new Suspicion(
      'lost',
      'Values that were acknowledged or read earlier are missing from the last read.',
    );
    const asStrings = new Set(this.#inOrder.map(({ value }) => jsonKey(String(value))));
    // Other invented strings, such as array indexes, can equal a value by coincidence.
    const areAllAdded = [...this.#neverAdded.keys()].every((key) => asStrings.has(key));
    for (const { value, missingFrom } of lost) {
      const wasReadAsString = areAllAdded && this.#neverAdded.has(jsonKey(String(value)));
      const why = [
        `${stringifyExact(value)} is missing, and a read has the string "${value}"`,
        'JSON object keys are always strings, so numbers that are used as keys become strings.',
      ];
      finding.add({ value, process: missingFrom, ...(wasReadAsString && { why }) });
    }
    if (lost.length > 0) finding.sentence = describeMissing(classes, status);
    return finding;
  }

  #reportRepeated(): Suspicion {
    const finding = new Suspicion(
      'repeated',
      'Reads contained several copies of these values.',
      true,
    );
    for (const entry of this.#repeated.values()) finding.add(entry);
    if (!this.#mostCopies) return finding;
    const { value, count } = this.#mostCopies;
    const sentence = `One read contained ${count} copies of the value ${stringifyExact(value ?? null)}`;
    finding.sentence = sentence;
    finding.evidence[0] = { ...finding.evidence[0], why: [sentence] };
    return finding;
  }

  #getLossStatus(
    lost: readonly Element[],
    nodes: ClientNodeNames,
    hasAllNodes: boolean,
  ): LossStatus {
    // Maelstrom's histories don't always mark the final reads.
    if (lost.length === 0 || this.#firstFinalReadIndex === Infinity) return 'lost';
    if (this.#areOnSomeNodes(lost, nodes)) return 'missing on some nodes';
    const isReturned = ({ lastPresent }: Element) =>
      lastPresent !== undefined && lastPresent.index >= this.#firstFinalReadIndex;
    return hasAllNodes && !lost.some(isReturned) ? 'lost' : 'missing from the last read';
  }

  /** Returns whether each value is missing from the final reads of some nodes, but not all. */
  #areOnSomeNodes(values: readonly Element[], nodes: ClientNodeNames): boolean {
    const countDistinctNodes = (processes: Iterable<number>) =>
      new Set([...processes].map((process) => nodes.nameOf(process))).size;
    const readers = this.#finalReads.countNodes(nodes);
    return values.every(
      ({ missingFrom }) => missingFrom.length > 0 && countDistinctNodes(missingFrom) < readers,
    );
  }

  #describeSuccess(classes: ElementClasses, nodes: ClientNodeNames): string {
    const [stable, partialCount] = [classes.stable.length, classes.partiallyReplicated.length];
    if (partialCount > 0) {
      return `The last read returned ${formatCountedNoun(stable, 'value')}, but ${partialCount} ${partialCount === 1 ? 'is' : 'are'} missing on some nodes`;
    }
    const unstableCount = this.#elements.size - stable;
    const { sentence } = this.#finalReads.createFailureFinding(nodes);
    if (sentence)
      return `${sentence}. No read showed a lost value (${stable + unstableCount} added)`;
    const readers = this.#finalReads.countNodes(nodes);
    // Maelstrom's histories don't always mark the final reads.
    if (readers === 0) {
      return `${formatAll(stable, 'value')} appeared in the last read${unstableCount > 0 ? `; ${unstableCount} more never appeared` : ''}`;
    }
    const everywhere = classes.stable.filter(isInEveryFinalRead).length;
    const otherCount = this.#elements.size - everywhere;
    const suffix =
      otherCount > 0 ? `; ${formatCountedNoun(otherCount, 'unacknowledged value')} did not` : '';
    return `${formatAll(everywhere, 'value')} reached ${formatNodeFraction(readers, nodes)}${suffix}`;
  }

  #recordRead(
    { process, invoked, isFinal, completion }: HistoryOperation,
    values: Iterable<unknown>,
  ) {
    const read = ++this.#readCount;
    const neverAdded = new Set<unknown>();
    const copies = new Map<unknown, number>();
    const ended = toEventPosition(completion as EventPosition);
    let absentCount = this.#inOrder.length;
    for (const value of values) {
      const key = jsonKey(value);
      const element = this.#elements.get(key);
      if (element ? element.lastRead === read : neverAdded.has(key)) {
        recordUnexpected(this.#repeated, key, value, process);
        const count = (copies.get(key) ?? 1) + 1;
        copies.set(key, count);
        if (count > (this.#mostCopies?.count ?? 0)) this.#mostCopies = { value, count };
      } else if (element) {
        element.lastRead = read;
        element.known ??= ended;
        element.lastPresent = pickLater(element.lastPresent, invoked);
        absentCount--;
      } else {
        recordUnexpected(this.#neverAdded, key, value, process);
        neverAdded.add(key);
      }
    }
    // Most reads omit only the newest values.
    for (let index = this.#inOrder.length - 1; absentCount > 0; index--) {
      const element = this.#inOrder[index]!;
      if (element.lastRead === read) continue;
      absentCount--;
      element.lastAbsent = pickLater(element.lastAbsent, invoked);
      const isKnown = element.known && element.known.index < this.#firstFinalReadIndex;
      if (isFinal && isKnown) element.missingFrom.push(process);
      if (isFinal) element.isAbsentFromFinalRead = true;
    }
  }
}

/** @param hasAllNodes Whether a final read succeeded on every node. */
function describeValues(
  { all, stable, partiallyReplicated, lost, neverRead }: ElementClasses,
  status: LossStatus,
  hasAllNodes: boolean,
): string {
  const everywhere = stable.filter(isInEveryFinalRead).length;
  const partialCount = partiallyReplicated.length;
  const partialNote = partialCount > 0 ? ` (${partialCount} missing on some nodes)` : '';
  const breakdown =
    status === 'missing on some nodes'
      ? `${everywhere} ${hasAllNodes ? 'on all nodes' : 'in all final reads'}, ${lost.length + stable.length - everywhere} missing on some (${lost.length} missing from the test's last read)`
      : `${stable.length} stable${partialNote}, ${lost.length} ${status}`;
  return `${all.length} added: ${breakdown}, ${neverRead.length} never read`;
}

function describeMissing(
  { lost, partiallyReplicated }: ElementClasses,
  status: LossStatus,
): string {
  const missing = status === 'missing on some nodes' ? [...lost, ...partiallyReplicated] : lost;
  const subject = missing.length === 1 ? 'A value was' : `${missing.length} values were`;
  return `${subject} ${status}: ${formatValueList(missing.map(({ value }) => value))}`;
}

function recordUnexpected(
  unexpectedValues: UnexpectedValues,
  key: unknown,
  value: unknown,
  process: number,
): void {
  const existing = unexpectedValues.get(key);
  if (!existing) unexpectedValues.set(key, { value, process: [process] });
  else if (!existing.process.includes(process)) existing.process.push(process);
}

function reportInvented(unexpectedValues: UnexpectedValues): Suspicion {
  const finding = createWrongDataFinding(
    'invented',
    'Reads returned values that had not been added.',
  );
  for (const entry of unexpectedValues.values()) finding.add(entry);
  if (finding.count > 0) {
    const values = finding.evidence.map(({ value }) => value);
    finding.sentence = `${finding.problem.replace(/\.$/, '')}: ${formatValueList(values, finding.count)}`;
  }
  return finding;
}

function reportPartiallyReplicated(elements: readonly Element[]): Suspicion {
  const finding = createWrongDataFinding(
    'hidden',
    'Values that Maelstrom does not count as lost, because the last read returned them, are missing from other final reads.',
  );
  for (const { value, missingFrom } of elements) finding.add({ value, process: missingFrom });
  if (finding.count > 0) {
    const subject = finding.count === 1 ? 'A value is' : `${finding.count} values are`;
    const values = finding.evidence.map(({ value }) => value);
    finding.sentence = `${subject} missing on some nodes: ${formatValueList(values, finding.count)}`;
  }
  return finding;
}

/** Copies only the index and time, so that the read's value can be garbage collected. */
function toEventPosition({ index, time }: EventPosition): EventPosition {
  return { index, time };
}

function pickLater(current: EventPosition | undefined, candidate: EventPosition): EventPosition {
  return current && current.index > candidate.index ? current : candidate;
}

const isInEveryFinalRead = ({ isAbsentFromFinalRead }: Element) => !isAbsentFromFinalRead;
