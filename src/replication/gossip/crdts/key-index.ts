import type { Json } from 'maelstate';
import { VersionedMap } from '../../collections/versioned-map.ts';

/** How a ready-made service stores its keys in the registers `R`. A key can have several registers. */
export interface KeyLayout<R> {
  /** Returns the key that a register belongs to, given the JSON of the register's own key. */
  toKey(register: string): string;
  /** Returns a key's value, or `undefined` if it has none. */
  get(registers: R, key: string): Json | undefined;
}

/** An immutable, sorted set of the keys that have a value, so that a listing skips the deleted ones. */
export class KeyIndex<R> {
  readonly layout: KeyLayout<R>;
  readonly #keys: VersionedMap<string, true>;

  constructor(layout: KeyLayout<R>, keys = VersionedMap.of<string, true>()) {
    this.layout = layout;
    this.#keys = keys;
  }

  /** Returns the keys that the given registers belong to. Reading a key reads all of its registers. */
  toKeys(registers: Iterable<string>): Set<string> {
    return new Set(Array.from(registers, this.layout.toKey));
  }

  update(registers: R, changed: Iterable<string>): KeyIndex<R> {
    const changes = new Map<string, true | undefined>();
    for (const key of this.toKeys(changed)) {
      const hasValue = this.layout.get(registers, key) !== undefined;
      if (hasValue !== this.#keys.has(key)) changes.set(key, hasValue || undefined);
    }
    return changes.size === 0 ? this : new KeyIndex(this.layout, this.#keys.update(changes));
  }

  /** Returns the keys that start with `prefix`, in order, with their values. */
  list(registers: R, prefix: string): [key: string, value: Json][] {
    return this.#keys.listPrefix(prefix, (key) => {
      const value = this.layout.get(registers, key); // The key may have just expired.
      return value === undefined ? undefined : [key, value];
    });
  }
}
