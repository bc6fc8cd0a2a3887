import { type MapEntry, TICKS_PER_MS } from '../crdts/registers.ts';
import type { VersionVector } from '../crdts/replicated-log.ts';
import type { MapLog } from '../crdts/replicated-values.ts';

/*
 * A deleted, replaced, or expired value leaves every copy of a service's map within an hour. Such a
 * value remains in the copy's entries, so a copy replaces its entries with the map's state.
 */

/** The age at which entries are erased. The rest of the hour is for timers and slow disks. */
export const MAX_HISTORY_MS = 50 * 60_000;

/** The state of `machine/erase-history.ts`. */
export interface Erasure {
  /** The part of the map's replaced weight that has been erased. */
  erasedWeight?: number;
  /** Set while the timer runs. */
  nextCheck?: HistoryCheck | undefined;
}

export interface HistoryCheck {
  /** The map's version and replaced weight when the timer started. */
  version: VersionVector;
  replaced: number;
  /** The monotonic time at which the entries are overdue, whatever their timestamps are. */
  dueAt: number;
  followsErasure: boolean;
}

/**
 * Returns whether a map holds an entry that is too old. The age comes from timestamps, so that neither
 * a restart nor a new node that receives the entries extends it.
 */
export function hasOverdueEntries(log: MapLog, nowMs: number): boolean {
  return Object.keys(log.version()).some((origin) => {
    const [range] = log.restrictTo([origin]).since({ [origin]: log.countDropped(origin) }, 1);
    return range && nowMs - (range.values[0] as MapEntry).time / TICKS_PER_MS >= MAX_HISTORY_MS;
  });
}
