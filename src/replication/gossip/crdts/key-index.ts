import type { Json } from 'maelstate';
import { VersionedMap } from '../../collections/versioned-map.ts';
import type { Register } from './register-blocks.ts';

/** How a ready-made service stores its keys in the registers `R`. A key can have several registers. */
export interface KeyLayout<R> {
  /** Returns the key that a register belongs to, given the JSON of the register's own key. */
  toKey(register: string): string;
  /** Returns whether a write probably gives its key a value. The index then lists it without a lookup. */
  isAddition(write: Register): boolean;
  /** Returns a key's value, or `undefined` if it has none. */
  get(registers: R, key: string): Json | undefined;
}

/** Returns the JSON string that starts at `start`, unless it has an escape. It is faster than parsing. */
export function readPlainString(json: string, start: number): string | undefined {
  const text = json.slice(start + 1, json.indexOf('"', start + 1));
  return json[start] === '"' && !text.includes('\\') ? text : undefined;
}

/** An immutable, sorted set of the keys that may have a value, so that a listing skips the deleted ones. */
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

  /** Returns the index of `registers`, given the registers that they have just lost and gained. */
  update(registers: R, forgotten: readonly Register[], written: readonly Register[]): KeyIndex<R> {
    const { toKey, isAddition, get } = this.layout;
    const checked = new Set(forgotten.map(({ key }) => toKey(key)));
    const listed: string[] = [];
    for (const write of written) {
      if (isAddition(write)) listed.push(toKey(write.key));
      else checked.add(toKey(write.key));
    }
    const deleted = new Set<string>();
    for (const key of checked) {
      if (get(registers, key) === undefined) deleted.add(key);
      else listed.push(key);
    }
    const added = listed.filter((key) => !deleted.has(key) && !this.#keys.has(key));
    if (deleted.size + added.length === 0) return this;
    const keys = this.#keys.deleteAll([...deleted]).setAll(added, Array(added.length).fill(true));
    return new KeyIndex(this.layout, keys);
  }

  /** Returns the keys that start with `prefix`, in order, with their values. */
  list(registers: R, prefix: string): [key: string, value: Json][] {
    return this.#keys.listPrefix(prefix, (key) => {
      const value = this.layout.get(registers, key); // The key may have just expired.
      return value === undefined ? undefined : [key, value];
    });
  }
}
