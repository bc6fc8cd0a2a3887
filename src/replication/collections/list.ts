import { checkCollections } from '../../node/wire/json/check-collections.ts';

/** Append-only backing store shared by successive versions of a list. */
interface ListStorage<T> {
  readonly items: T[];
  /** Cached JSON for the first `encoded` items, separated by commas and without brackets. */
  text: string;
  encoded: number;
}

/**
 * An immutable, append-only list. `append` returns a new list and leaves the original unchanged.
 *
 * Successive versions share one backing array. Appending to the newest version takes amortized
 * constant time. Appending to an older version copies its items first.
 *
 * @example
 * const first = List.of(['created']);
 * const second = first.append('paid');
 * second.toJSON(); // ['created', 'paid']
 * first.length; // 1
 */
export class List<T> {
  readonly length: number;
  readonly #storage: ListStorage<T>;

  private constructor(storage: ListStorage<T>, length: number) {
    this.#storage = storage;
    this.length = length;
  }

  /** Creates a list that contains a copy of `items`. */
  static of<T>(items: readonly T[] = []): List<T> {
    return new List({ items: [...items], text: '', encoded: 0 }, items.length);
  }

  /** Returns a new list with `item` added at the end. */
  append(item: T): List<T> {
    return this.appendAll([item]);
  }

  /** Returns a list with `items` added at the end, or this list if `items` is empty. */
  appendAll(items: readonly T[]): List<T> {
    if (items.length === 0) return this;
    // Never share the storage of an empty list. An empty list is often a long-lived initial value,
    // and it would keep the first list derived from it from being garbage collected.
    const isNewest = this.length > 0 && this.#storage.items.length === this.length;
    const storage = isNewest ? this.#storage : { items: this.toJSON(), text: '', encoded: 0 };
    for (let index = 0; index < items.length; index++) storage.items.push(items[index]!);
    return new List(storage, storage.items.length);
  }

  /**
   * Returns up to `count` items starting at index `first`. Unlike in `Array.prototype.slice`, the
   * second argument is a count.
   */
  slice(first: number, count: number = this.length): T[] {
    return this.#storage.items.slice(first, Math.min(this.length, first + count));
  }

  /**
   * Returns the length of the prefix that this list shares with `other` through a common backing
   * array. Returns 0 if the lists have separate storage, even if their items are equal.
   */
  sharedWith(other: List<T>): number {
    return this.#storage === other.#storage ? Math.min(this.length, other.length) : 0;
  }

  /** @internal Returns a function that invalidates the lists that were appended to this one since. */
  markStorage(): () => void {
    const storage = this.#storage;
    const { items, text, encoded } = storage;
    const { length } = items;
    return () => void (Object.assign(storage, { text, encoded }).items.length = length);
  }

  /** Returns the items as a new array. */
  toJSON(): T[] {
    return this.#storage.items.slice(0, this.length);
  }

  /**
   * Returns the list as a JSON string. The encoding is cached, so calling this method as the list
   * grows encodes each item only once.
   *
   * @throws TypeError if an item contains a `Map` or `Set`.
   */
  toJsonText(): string {
    const storage = this.#storage;
    if (storage.encoded > this.length) return stringifyItems(this.toJSON());
    if (storage.encoded < this.length) {
      const newItemsJson = stringifyItems(this.slice(storage.encoded)).slice(1, -1);
      // `join` produces a flat string. Concatenation would build a rope that every read has to
      // traverse.
      storage.text = storage.encoded > 0 ? [storage.text, newItemsJson].join(',') : newItemsJson;
      storage.encoded = this.length;
    }
    return `[${storage.text}]`;
  }
}

function stringifyItems(items: readonly unknown[]): string {
  const json = JSON.stringify(items);
  checkCollections(items, items, json);
  return json;
}
