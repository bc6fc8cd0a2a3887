import type { PersistedActor } from '../../../state/persisted-actor.ts';
import { createBatchReader } from './batch-reader.ts';

/** A cached actor takes about this much memory, plus `COPIES` times the size of its row. */
const OVERHEAD_BYTES = 4000;
/** The stored record, and the live XState objects that the host keeps for it. */
const COPIES = 3;
/** A JavaScript string takes up to this much memory for each character. */
const BYTES_PER_CHARACTER = 2;

/** The stored row for one ID. */
export interface StoredRow {
  actor: PersistedActor | undefined;
  /** The size of the row's data. */
  bytes: number;
}

interface CacheEntry {
  /** Absent until the row has been read. */
  row?: StoredRow;
  loading?: Promise<void> | undefined;
  /** The number of `pin` calls without an `unpin`. */
  holdCount: number;
}

/**
 * The actors that the owner has in memory. An actor is written only while it is held, and it is
 * read from the table only while it is absent, so a read never races with a write. An actor is
 * held from `pin` to `unpin`, and `hold` makes both calls.
 */
export class ActorCache {
  readonly #maxBytes: number;
  readonly #onEvict: (id: string, actor: PersistedActor | undefined) => void;
  readonly #read: (id: string) => Promise<Map<string, StoredRow>>;
  readonly #entries = new Map<string, CacheEntry>();
  /** The memory of each entry that nothing holds. The first is the least recently used. */
  readonly #idle = new Map<string, number>();
  #idleBytes = 0;

  /** @param maxBytes limits the memory of the actors that nothing holds */
  constructor(
    maxBytes: number,
    read: (ids: string[]) => Promise<Map<string, StoredRow>>,
    onEvict: (id: string, actor: PersistedActor | undefined) => void,
  ) {
    this.#maxBytes = maxBytes;
    this.#onEvict = onEvict;
    this.#read = createBatchReader(read);
  }

  get(id: string): PersistedActor | undefined {
    return this.getRow(id).actor;
  }

  /** @throws Error if the actor isn't in memory, because reporting it as missing would overwrite it */
  getRow(id: string): StoredRow {
    const row = this.#entries.get(id)?.row;
    if (!row) throw new Error(`Internal error: actor "${id}" was used before it was loaded`);
    return row;
  }

  /** Records a committed write to an actor that is held. */
  setRow(id: string, row: StoredRow): void {
    (this.#entries.get(id) as CacheEntry).row = row;
  }

  /** Loads these actors, and keeps them in memory until `work` settles. */
  async hold<T>(ids: readonly string[], work: () => Promise<T>): Promise<T> {
    const loads = ids.flatMap((id) => this.pin(id) ?? []);
    try {
      if (loads.length > 0) await Promise.all(loads);
      return await work();
    } finally {
      for (const id of ids) this.unpin(id);
    }
  }

  /** Keeps an actor in memory until `unpin`. Returns a promise only if it must be loaded first. */
  pin(id: string): Promise<void> | undefined {
    const entry = this.#entries.get(id) ?? { holdCount: 0 };
    if (entry.holdCount++ === 0) {
      this.#entries.set(id, entry);
      this.#idleBytes -= this.#idle.get(id) ?? 0;
      this.#idle.delete(id);
    }
    return entry.row ? undefined : (entry.loading ??= this.#load(id, entry));
  }

  async #load(id: string, entry: CacheEntry): Promise<void> {
    try {
      entry.row = (await this.#read(id)).get(id) ?? { actor: undefined, bytes: 0 };
    } finally {
      entry.loading = undefined;
    }
  }

  unpin(id: string): void {
    const entry = this.#entries.get(id) as CacheEntry;
    if (--entry.holdCount > 0) return;
    if (!entry.row) return void this.#entries.delete(id); // The load failed.
    const bytes = OVERHEAD_BYTES + COPIES * entry.row.bytes + BYTES_PER_CHARACTER * id.length;
    this.#idle.set(id, bytes);
    this.#idleBytes += bytes;
    if (this.#idleBytes > this.#maxBytes) this.#evictOldest();
  }

  #evictOldest(): void {
    for (const [oldest, size] of this.#idle) {
      this.#onEvict(oldest, this.get(oldest));
      this.#idle.delete(oldest);
      this.#entries.delete(oldest);
      this.#idleBytes -= size;
      if (this.#idleBytes <= this.#maxBytes) return;
    }
  }
}
