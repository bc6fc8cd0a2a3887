import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import { formatWordList } from '../../utils/format.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { computeSubsetSums, formatRanges, isInRange } from '../workloads/counter-checker.ts';

/** The value that a node was asked to add, or that it returned. */
export interface NodeValue {
  node: EndpointId;
  value: unknown;
}

/** A way in which the final reads of one component break a rule. */
export interface Divergence {
  sentence: string;
  /** The nodes whose final reads are wrong. */
  nodes: EndpointId[];
  /** The nodes that have or had the missing data. */
  sources: EndpointId[];
  /** For a set, the missing value. */
  value?: unknown;
}

/**
 * Checks the final reads of each component:
 *
 * - Agreement: they are equal.
 * - Validity: they include what a _survivor_ acknowledged or returned earlier. A survivor is a node
 *   of the component that was never killed. Any other add may or may not have arrived.
 */
export interface ConvergenceCheck {
  /** Records an add that didn't fail. */
  recordAdd(add: NodeValue, isAcknowledged: boolean): void;
  /** Records a successful read before the final reads. */
  recordRead(read: NodeValue): void;
  /** Returns whether the survivors had any data for their component to agree on. */
  hasData(survivors: readonly EndpointId[]): boolean;
  /** Returns whether every read so far equals the initial value, although the survivors changed it. */
  looksUnchanged?(reads: readonly NodeValue[], survivors: readonly EndpointId[]): boolean;
  /** @param reads The component's final reads, of which there is at least one. */
  findDivergences(
    reads: readonly NodeValue[],
    survivors: readonly EndpointId[],
  ): Iterable<Divergence>;
}

const listNodes = (items: readonly { node: EndpointId }[]) => [
  ...new Set(items.map(({ node }) => node)),
];

const listValues = ({ value }: NodeValue) => (Array.isArray(value) ? value : []) as unknown[];

export class SetConvergence implements ConvergenceCheck {
  /** For each node, the values that it must keep, by key, and how it showed that it had them. */
  readonly #held = new Map<EndpointId, Map<unknown, { value: unknown; verb: string }>>();

  recordAdd({ node, value }: NodeValue, isAcknowledged: boolean): void {
    if (isAcknowledged) this.#hold(node, value, 'acknowledged');
  }

  recordRead(read: NodeValue): void {
    for (const value of listValues(read)) this.#hold(read.node, value, 'had returned');
  }

  hasData(survivors: readonly EndpointId[]): boolean {
    return survivors.some((node) => this.#held.has(node));
  }

  *findDivergences(reads: readonly NodeValue[], survivors: readonly EndpointId[]) {
    const sets = reads.map((read) => ({ ...read, keys: new Set(listValues(read).map(jsonKey)) }));
    const values = new Map<unknown, unknown>();
    for (const node of survivors)
      for (const [key, { value }] of this.#held.get(node) ?? []) values.set(key, value);
    for (const value of reads.flatMap(listValues)) values.set(jsonKey(value), value);

    for (const [key, value] of values) {
      const nodes = listNodes(sets.filter(({ keys }) => !keys.has(key)));
      if (nodes.length === 0) continue;
      const holders = listNodes(sets.filter(({ keys }) => keys.has(key)));
      const witness = survivors.find((node) => this.#held.get(node)?.has(key))!;
      const sources = holders.length > 0 ? holders : [witness];
      const verb = holders.length > 0 ? 'returned' : this.#held.get(witness)!.get(key)!.verb;
      const sentence = `${formatWordList(sources)} ${verb} the value ${quote(value)}, but it is missing from a final read on ${formatWordList(nodes)}`;
      yield { sentence, nodes, sources, value };
    }
  }

  #hold(node: EndpointId, value: unknown, verb: string): void {
    const held = getOrAdd(this.#held, node, () => new Map());
    const key = jsonKey(value);
    if (!held.has(key)) held.set(key, { value, verb });
  }
}

export class CounterConvergence implements ConvergenceCheck {
  readonly #adds: { node: EndpointId; delta: number; isAcknowledged: boolean }[] = [];
  readonly #highestReads = new Map<EndpointId, number>();
  /** Whether a read has shown that the counter isn't a constant 0. */
  #hasMoved = false;
  /** Whether the counter can only grow. */
  #isGrowOnly: boolean;

  constructor(isGrowOnly: boolean) {
    this.#isGrowOnly = isGrowOnly;
  }

  recordAdd({ node, value }: NodeValue, isAcknowledged: boolean): void {
    const delta = Number(value);
    this.#adds.push({ node, delta, isAcknowledged });
    this.#isGrowOnly &&= delta >= 0; // A list of operations can have any deltas.
  }

  recordRead({ node, value }: NodeValue): void {
    this.#hasMoved ||= value !== 0;
    this.#highestReads.set(node, Math.max(Number(value), this.#highestReads.get(node) ?? 0));
  }

  hasData(survivors: readonly EndpointId[]): boolean {
    return (
      survivors.some((node) => this.#highestReads.get(node)) ||
      this.#adds.some(({ node, delta, isAcknowledged }) => {
        return isAcknowledged && delta !== 0 && survivors.includes(node);
      })
    );
  }

  looksUnchanged(reads: readonly NodeValue[], survivors: readonly EndpointId[]): boolean {
    if (this.#hasMoved) return false;
    return reads.every(({ value }) => value === 0) && this.#splitAdds(survivors).required !== 0;
  }

  *findDivergences(reads: readonly NodeValue[], survivors: readonly EndpointId[]) {
    const { required, optional } = this.#splitAdds(survivors);
    const sums = computeSubsetSums(required, optional);
    const highest = reads.reduce((a, b) => (Number(b.value) > Number(a.value) ? b : a));

    for (const { node, value } of reads) {
      const read = `${node} returned a final value of ${quote(value)}`;
      const witness = survivors.find(
        (id) => (this.#highestReads.get(id) ?? -Infinity) > Number(value),
      );
      if (jsonKey(value) !== jsonKey(highest.value)) {
        const sentence = `${read}, but ${highest.node} returned ${quote(highest.value)}`;
        yield { sentence, nodes: [node], sources: [highest.node] };
      } else if (sums && !sums.some((range) => isInRange(value, range))) {
        const sentence = `${read}, but with the adds that its component acknowledged, the sum must be ${formatRanges(sums)}`;
        yield { sentence, nodes: [node], sources: [] };
      } else if (this.#isGrowOnly && witness !== undefined) {
        const sentence = `${read}, but ${witness} had returned ${this.#highestReads.get(witness)}, and the counter can only grow`;
        yield { sentence, nodes: [node], sources: [] };
      }
    }
  }

  /** Returns the sum of the adds that a component must include, and the other adds. */
  #splitAdds(survivors: readonly EndpointId[]) {
    let required = 0;
    const optional: number[] = [];
    for (const { node, delta, isAcknowledged } of this.#adds) {
      if (isAcknowledged && survivors.includes(node)) required += delta;
      else optional.push(delta);
    }
    return { required, optional };
  }
}
