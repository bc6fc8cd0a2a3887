import type { SnapshotRecord } from '../../../node/inspector/inspection-event.ts';
import { countAtMost } from './binary-search.ts';
import type { Position } from './tracks.ts';

/**
 * Returns the value count that the node's `countKnown` reported, or else the number of values in
 * its view. Returns `null` if the node provides neither.
 */
export function countSnapshotValues({ known, view }: SnapshotRecord): number | null {
  return known ?? (view?.values ? view.values.length + (view.more ?? 0) : null);
}

/** Counts the distinct values that clients have broadcast up to any position in a recording. */
export class BroadcastValueIndex {
  readonly #values = new Set<string>();
  /** Positions of the records in which a value was broadcast for the first time. */
  readonly #firstPositions: Position[] = [];

  /** Adds a snapshot. Only `broadcast` requests to a node that counts its values have an effect. */
  add(record: SnapshotRecord, position: Position): void {
    const { type, body } = record.event as { type: string; body?: { message?: unknown } };
    if (type !== 'broadcast' || countSnapshotValues(record) === null) return;
    const value = JSON.stringify(body?.message);
    if (this.#values.has(value)) return;
    this.#values.add(value);
    this.#firstPositions.push(position);
  }

  countAt(position: Position): number {
    return countAtMost(this.#firstPositions, position);
  }
}
