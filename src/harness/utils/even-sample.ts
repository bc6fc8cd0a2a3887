/**
 * A bounded, evenly spaced sample of a stream. When the sample exceeds its limit, it drops every
 * second item and halves the sampling rate.
 */
export class EvenSample<T> {
  /** The sampling interval: one of every `sampleInterval` items is stored. */
  sampleInterval = 1;
  total = 0;
  readonly #max: number;
  readonly #items = new Map<number, T>();
  /** Pinned items, which are never dropped and don't count toward the limit. */
  readonly #pinned = new Map<number, T>();

  constructor(max: number) {
    this.#max = max;
  }

  /**
   * Offers an item to the sample.
   *
   * @param id A unique, increasing number that identifies the item.
   * @param create Creates the item. Called only if the item is stored.
   * @param isPinned Whether to store the item regardless of the sampling rate and limit.
   */
  add(id: number, create: () => T, isPinned = false): void {
    const isSampled = this.total++ % this.sampleInterval === 0;
    if (isPinned) this.#pinned.set(id, create());
    else if (isSampled) this.#items.set(id, create());
    if (this.#items.size > this.#max) this.#downsample();
  }

  get(id: number): T | undefined {
    return this.#items.get(id) ?? this.#pinned.get(id);
  }

  /** The sampled and pinned items, sorted by ID. */
  get list(): T[] {
    const entries = [...this.#items, ...this.#pinned];
    return entries.toSorted(([a], [b]) => a - b).map(([, item]) => item);
  }

  #downsample(): void {
    this.sampleInterval *= 2;
    let position = 0;
    for (const id of this.#items.keys()) if (position++ % 2 === 1) this.#items.delete(id);
  }
}
