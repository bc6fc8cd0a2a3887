import { memoizeByName } from '../../../node/wire/memoize-by-name.ts';

/** How long the client waits before it tries an address again in search of an owner. */
const RECHECK_MS = 1000;
const RECHECK_AFTER_FAILURE_MS = 10_000;

/** Computes `getSlot` with Web Crypto. Pages without HTTPS have no Web Crypto and ignore the hints. */
const computeSlot = memoizeByName(async (id) => {
  const digest = await globalThis.crypto?.subtle?.digest('SHA-256', new TextEncoder().encode(id));
  return digest && new DataView(digest).getUint8(0) % 16;
});

/**
 * Remembers which address owns each shard, as the responses report it. Every address accepts every
 * request, so a wrong hint only costs a forwarding.
 */
export class ShardHints {
  /** The index of the address that owns each shard. It is empty until a response has a hint. */
  #owners: (number | undefined)[] = [];
  /** When each address may next be tried for a shard whose owner is unknown. */
  readonly #recheckAt: number[];

  constructor(addressCount: number) {
    this.#recheckAt = Array.from({ length: addressCount }, () => 0);
  }

  get isUseful(): boolean {
    return this.#owners.length > 0 && this.#recheckAt.length > 1;
  }

  /** Returns the index of the address that probably owns an actor, or else of a possible owner. */
  async choose(id: string): Promise<number | undefined> {
    const slot = await computeSlot(id);
    if (slot === undefined) return undefined;
    const owner = this.#owners[slot % this.#owners.length];
    if (owner !== undefined) return owner;
    const earliest = Math.min(...this.#recheckAt);
    if (earliest > performance.now()) return undefined;
    const index = this.#recheckAt.indexOf(earliest);
    this.#recheckAt[index] = performance.now() + RECHECK_MS;
    return index;
  }

  /** @param hint the value of `SHARDS_HEADER` in a response from this address */
  update(index: number, hint: string | undefined): void {
    const [, list, count] = /^([\d,]*)\/(\d\d?)$/.exec(hint ?? '') ?? [];
    if (list === undefined) return;
    const owned = list.split(',');
    this.#owners = Array.from({ length: Number(count) }, (_, shard) => {
      if (owned.includes(String(shard))) return index;
      return this.#owners[shard] === index ? undefined : this.#owners[shard];
    });
    this.#recheckAt[index] = performance.now() + RECHECK_MS;
  }

  /** Stops choosing an address that has failed. */
  forget(index: number): void {
    this.#owners = this.#owners.map((owner) => (owner === index ? undefined : owner));
    this.#recheckAt[index] = performance.now() + RECHECK_AFTER_FAILURE_MS;
  }
}
