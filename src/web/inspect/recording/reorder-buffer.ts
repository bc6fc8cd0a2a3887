import type { ViewRecord } from '../../../harness/viewer/view-message.ts';

/** How far out of order records from different nodes are expected to arrive, in milliseconds. */
const REORDER_WINDOW_MS = 100;

/** Returns a record's timestamp. `run.begin` has none and sorts before all other records. */
export function getRecordTime(record: ViewRecord): number {
  return record.type === 'run.begin' ? -Infinity : record.at;
}

/** Buffers the records of several nodes and releases them in timestamp order. */
export class ReorderBuffer {
  #pending: ViewRecord[] = [];
  #latestTime = -Infinity;

  add(records: readonly ViewRecord[]): void {
    for (const record of records) {
      this.#pending.push(record);
      this.#latestTime = Math.max(this.#latestTime, getRecordTime(record));
    }
  }

  /**
   * Removes and returns the records that are older than the reorder window, sorted by time. If
   * `shouldFlush` is true, returns all records.
   */
  take(shouldFlush: boolean): ViewRecord[] {
    const limit = shouldFlush ? Infinity : this.#latestTime - REORDER_WINDOW_MS;
    const ready = this.#pending.filter((record) => getRecordTime(record) <= limit);
    this.#pending = this.#pending.filter((record) => getRecordTime(record) > limit);
    return ready.toSorted((a, b) => getRecordTime(a) - getRecordTime(b));
  }

  /**
   * Resets the buffer. Call this when a new run starts, because the new run may use a different
   * clock.
   */
  clear(): void {
    this.#pending = [];
    this.#latestTime = -Infinity;
  }
}
