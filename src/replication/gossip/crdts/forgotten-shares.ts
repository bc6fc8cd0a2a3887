import type { Json } from 'maelstate';
import { VersionedMap } from '../../collections/versioned-map.ts';
import { readPlainString } from './key-index.ts';

/** Returns the key that a counter's register belongs to. `counter-map.ts` describes the registers. */
export function toKey(register: string): string {
  const plain = readPlainString(register, register.indexOf('[') + 1);
  if (plain !== undefined) return plain;
  const parsed = JSON.parse(register) as [string] | { seen: [string] };
  return (Array.isArray(parsed) ? parsed : parsed.seen)[0];
}

/** Returns how the registers of a key's shares and of its copies start. */
export function toPrefixes(key: string): [shares: string, copies: string] {
  const start = `[${JSON.stringify(key)},`;
  return [start, `{"seen":${start}`];
}

/**
 * The last values of a counter's expired shares, for as long as their key has a copy. They tell a process
 * whether a copy has all of its additions. Reads ignore them, and they are never stored or sent.
 */
export class ForgottenShares {
  readonly #values: VersionedMap<string, Json | undefined>;

  constructor(values = VersionedMap.of<string, Json | undefined>()) {
    this.#values = values;
  }

  get(register: string): Json | undefined {
    return this.#values.get(register);
  }

  /** Records that a register has been forgotten, given the registers that remain. */
  add(register: string, value: Json | undefined, remaining: VersionedMap<string, unknown>) {
    const [shares, copies] = toPrefixes(toKey(register));
    let values = this.#values;
    if (remaining.listPrefix(copies, String).length === 0)
      for (const name of values.listPrefix(shares, String)) values = values.delete(name);
    else if (register.startsWith(shares)) values = values.set(register, value);
    return values === this.#values ? this : new ForgottenShares(values);
  }
}
