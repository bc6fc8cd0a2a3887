import { type BPlusTree, findFloorIndex } from './b-plus-tree.ts';

/** Adds up the values of the keys that share a prefix. It remembers the sums of whole subtrees. */
export class PrefixSums<V> {
  readonly #toNumber: (value: V) => number;
  readonly #sums = new WeakMap<BPlusTree<string, V>, number>();

  constructor(toNumber: (value: V) => number) {
    this.#toNumber = toNumber;
  }

  /** The order of the additions depends on the tree's shape, so only a sum of integers is repeatable. */
  sum({ keys, parts, height }: BPlusTree<string, V>, prefix: string): number {
    let total = 0;
    for (let index = Math.max(0, findFloorIndex(keys, prefix)); index < keys.length; index++) {
      const [key, part] = [keys[index]!, parts[index]];
      const isInside = key.startsWith(prefix);
      if (!isInside && key > prefix) break;
      if (height === 0) {
        if (isInside) total += this.#toNumber(part as V);
        continue;
      }
      const child = part as BPlusTree<string, V>;
      const isWhole = isInside && keys[index + 1]?.startsWith(prefix) === true;
      if (isWhole && !this.#sums.has(child)) this.#sums.set(child, this.sum(child, ''));
      total += isWhole ? this.#sums.get(child)! : this.sum(child, prefix);
    }
    return total;
  }
}
