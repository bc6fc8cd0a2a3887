import { FinalReadTracker } from './final-read-tracker.ts';
import { Suspicion, createUnknownFinding, createWrongDataFinding } from '../finding.ts';
import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { HistoryOperation } from '../../history/operation-tracker.ts';
import { stringifyExact } from '../../../node/wire/json/exact-json.ts';
import {
  type ClientNodeNames,
  type Checker,
  type CheckResult,
  formatNodeFraction,
  unnamedNodes,
} from '../checker.ts';
import { formatWordList } from '../../utils/format.ts';
import { EvenSample } from '../../utils/even-sample.ts';
import type { SumsDiagramData, SumsDiagramPoint } from '../anomaly-diagram.ts';

const TOO_MANY_SUMS = 'Too many adds are indeterminate to compute the set of valid sums.';

const DOUBLED_SUM_HINT =
  'The final read is exactly twice the expected sum. ' +
  'Check whether a node applies an add both locally and on receipt, or adds a total that already includes it.';

/** Maximum number of ranges or node names that a message lists. */
const MAX_LISTED_ITEMS = 8;
/** Maximum number of points in the diagram, not counting final reads. */
const MAX_DIAGRAM_POINTS = 500;

/**
 * Checks a counter as Maelstrom does. Each final read must equal the sum of all acknowledged adds
 * plus some subset of the indeterminate adds. Earlier reads may be stale, but not invented.
 */
export class CounterChecker implements Checker {
  #sum = 0;
  #isChanged = false;
  /** The sums of the negative and of the positive adds that have begun. */
  readonly #bounds: IntegerRange = [0, 0];
  readonly #invented = createWrongDataFinding(
    'impossible sum',
    'Reads returned a value that no adds could produce.',
  );
  readonly #indeterminateAdds = new Set<HistoryOperation>();
  readonly #finalReads: { process: number; event: number; value: unknown }[] = [];
  readonly #finalReadTracker = new FinalReadTracker();
  readonly #steps = new EvenSample<SumsDiagramPoint>(MAX_DIAGRAM_POINTS);

  begin(operation: HistoryOperation): void {
    this.#finalReadTracker.begin(operation);
    if (operation.f !== 'add') return;
    this.#indeterminateAdds.add(operation);
    this.#bounds[Number(operation.asked) < 0 ? 0 : 1] += Number(operation.asked);
    this.#isChanged ||= operation.asked !== 0;
  }

  end(operation: HistoryOperation): void {
    const { f, process, asked, outcome, completion, isFinal } = operation;
    this.#finalReadTracker.end(operation);
    if (f === 'add' && outcome !== 'info') this.#indeterminateAdds.delete(operation);
    if (outcome !== 'ok' || !completion) return;
    if (f === 'add') this.#sum += Number(asked);
    else if (isFinal) {
      this.#finalReads.push({ process, event: completion.index, value: completion.value });
    }
    const { index, time, value } = completion;
    const [low, high] = this.#bounds;
    if (f === 'read' && !isFinal && typeof value === 'number' && (value < low || value > high)) {
      this.#invented.add({ process, event: index, value, expected: formatRanges([this.#bounds]) });
      this.#invented.sentence ||= `A read returned ${value}, but the adds until then could sum only to ${formatRanges([this.#bounds])}`;
    }
    const read = f === 'read' && typeof value === 'number' && { read: value, isFinal };
    this.#steps.add(index, () => ({ at: time, sum: this.#sum, ...read }), isFinal);
  }

  conclude(nodes = unnamedNodes): CheckResult {
    const sums = computeSubsetSums(
      this.#sum,
      [...this.#indeterminateAdds].map(({ asked }) => Number(asked)),
    );
    const wrong = new Suspicion('wrong sum', 'Final reads did not return the sum of all adds.');
    const expected = sums && formatRanges(sums);
    const picture: SumsDiagramData = { kind: 'sums', steps: this.#steps.list };
    for (const read of this.#finalReads) {
      if (!sums || sums.some((range) => isInRange(read.value, range))) continue;
      const hint = this.#isDoubled(read.value) && { why: [DOUBLED_SUM_HINT] };
      wrong.add({ ...read, expected, ...hint, ...(wrong.count === 0 && { picture }) });
    }
    const reads = this.#finalReads.map(({ value }) => value);
    if (wrong.count > 0)
      wrong.sentence = this.#describeWrongSum(wrong.evidence[0]?.value, expected, nodes);
    const noAdds = createUnknownFinding(
      'nothing added',
      'Clients never changed the counter, so there was no sum to check.',
    );
    return {
      findings: [
        sums ? wrong : createUnknownFinding('undecided', TOO_MANY_SUMS),
        ...(wrong.count === 0 ? [this.#invented] : []),
        ...(this.#isChanged ? [] : [noAdds]),
        this.#finalReadTracker.createFailureFinding(nodes),
      ],
      success: this.#describeSuccess(nodes),
      figures: { acceptable: sums ?? [], 'final-reads': reads, expected },
      summary: [
        [
          'sum',
          `${expected ? `${expected} expected` : 'unknown'}; final reads: ${reads.join(', ') || 'none succeeded'}`,
        ],
      ],
    };
  }

  /**
   * Returns whether `value` is twice the sum, counting either none or all of the indeterminate
   * adds.
   */
  #isDoubled(value: unknown): boolean {
    const sumWithIndeterminate = [...this.#indeterminateAdds].reduce(
      (sum, { asked }) => sum + Number(asked),
      this.#sum,
    );
    return value === 2 * this.#sum || value === 2 * sumWithIndeterminate;
  }

  #describeWrongSum(value: unknown, expected: string | undefined, nodes: ClientNodeNames): string {
    const reads = this.#finalReads;
    const matchingReads = reads.filter((read) => jsonKey(read.value) === jsonKey(value));
    const names = [
      ...new Set(matchingReads.map(({ process }) => nodes.nameOf(process))),
    ].toSorted();
    const isEverywhere = names.length > 1 && names.length === nodes.count;
    const readsLabel = `${matchingReads.length} of ${reads.length} final reads`;
    const allNodesLabel =
      matchingReads.length < reads.length ? readsLabel : `All ${names.length} nodes`;
    const nodesLabel = names.length > MAX_LISTED_ITEMS ? readsLabel : formatWordList(names);
    const subject = isEverywhere ? allNodesLabel : nodesLabel;
    const doubled = this.#isDoubled(value) ? '. The result is exactly twice the expected sum' : '';
    return `${subject} returned a final value of ${stringifyExact(value)}, but the expected sum is ${expected}${doubled}`;
  }

  #describeSuccess(nodes: ClientNodeNames): string {
    const reads = this.#finalReads;
    if (reads.length === 0) return 'No final read returned a sum';
    const sums = [...new Set(reads.map(({ value }) => stringifyExact(value)))].join(' or ');
    const { sentence } = this.#finalReadTracker.createFailureFinding(nodes);
    if (sentence) return `${sentence}. Every successful final read returned a valid sum: ${sums}`;
    return `Final reads on ${formatNodeFraction(this.#finalReadTracker.countNodes(nodes), nodes)} returned a valid sum: ${sums}`;
  }
}

export function isInRange(value: unknown, [low, high]: IntegerRange): boolean {
  return Number.isInteger(value) && (value as number) >= low && (value as number) <= high;
}

/** Formats ranges for a message, such as `45` or `41 to 45 or 47`. */
export function formatRanges(sums: readonly IntegerRange[]): string {
  const ranges = sums
    .slice(0, MAX_LISTED_ITEMS)
    .map(([low, high]) => (low === high ? `${low}` : `${low} to ${high}`));
  return ranges.join(' or ') + (sums.length > MAX_LISTED_ITEMS ? ' or …' : '');
}

/** An inclusive range of integers. */
type IntegerRange = [low: number, high: number];

/** Maximum number of disjoint ranges of valid sums. Beyond this limit, the verdict is unknown. */
const MAX_RANGES = 100_000;

/**
 * Returns every sum of `base` and a subset of `numbers`, as sorted, disjoint ranges. Tests add
 * small numbers, so even hundreds of indeterminate adds merge into a few ranges.
 *
 * @returns `undefined` if there are more than `MAX_RANGES` ranges.
 */
export function computeSubsetSums(
  base: number,
  numbers: readonly number[],
): IntegerRange[] | undefined {
  let ranges: IntegerRange[] = [[base, base]];
  // Start with the smallest magnitudes so that ranges merge early.
  for (const number of numbers.toSorted((a, b) => Math.abs(a) - Math.abs(b))) {
    if (number === 0) continue;
    const shifted = ranges.map(([low, high]): IntegerRange => [low + number, high + number]);
    ranges = mergeRanges(ranges, shifted);
    if (ranges.length > MAX_RANGES) return undefined;
  }
  return ranges;
}

function mergeRanges(firstRanges: IntegerRange[], secondRanges: IntegerRange[]): IntegerRange[] {
  const merged: IntegerRange[] = [];
  for (const [low, high] of [...firstRanges, ...secondRanges].toSorted(([a], [b]) => a - b)) {
    const last = merged.at(-1);
    if (last && low <= last[1] + 1) last[1] = Math.max(last[1], high);
    else merged.push([low, high]);
  }
  return merged;
}
