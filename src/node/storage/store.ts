import type { PersistedData } from '../api/events.ts';
import type { Json } from '../wire/message.ts';
import type { MapSnapshot } from './map-snapshot.ts';

/** One atomic write. The snapshot and the records are serialized JSON. */
export interface Batch {
  /** The node's new incarnation number, written at startup. */
  incarnation?: number;
  /** A snapshot that replaces all previously written data. */
  snapshot?: string;
  /** An alternative to `snapshot` that isn't serialized yet. Only a store with `compact` gets one. */
  mapSnapshot?: MapSnapshot;
  /**
   * Whether to preserve the old log next to the new one, because the snapshot conflicts with it.
   */
  setsAside?: boolean;
  /** The records to append. If there is a snapshot, they follow it. */
  records: readonly string[];
}

/** The data that a store recovers when a node starts. */
export interface RecoveredData extends PersistedData {
  /** The node's previous incarnation number, or 0 on the first startup. */
  incarnation: number;
}

/** The input of a log compaction: a snapshot and the records appended after it. */
export interface StoredSnapshot {
  incarnation: number;
  snapshot: Json;
  records: readonly string[];
}

/**
 * Called without arguments when a batch is durable, or with an error message. An error is permanent
 * unless `isLogLost` is set, in which case writing a full snapshot rebuilds the log.
 */
export type WriteCallback = (problem?: string, isLogLost?: boolean) => void;

/** A node's durable storage, backed by files or by a simulated disk. */
export interface Store {
  /** The node's data directory, once the store is open. Not set for a simulated disk. */
  readonly folder?: string | undefined;
  /**
   * Opens the store and returns the recovered data. Call this once, before any write.
   *
   * @throws UsageError if the data can't be opened.
   */
  open(nodeId: string): RecoveredData;
  /**
   * Appends a batch atomically. Wait for `done` before writing the next batch.
   *
   * @param done Always called asynchronously.
   */
  write(batch: Batch, done: WriteCallback): void;
  /** Registers a callback that is called if previously written data is found to be lost. */
  watch?(onLoss: WriteCallback): void;
  /**
   * Compacts the log in the background. Only called between writes. If a store omits this method,
   * it receives the snapshot through `write`.
   *
   * @param retry Called a while after this compaction has failed, unless a newer one has started.
   * @returns A promise that resolves when no compaction is running, even if this one failed.
   */
  compact?(summary: StoredSnapshot, retry?: () => void): Promise<void>;
  /** Closes the store and releases its lock. */
  close(): void;
}
