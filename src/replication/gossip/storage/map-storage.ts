import type { RequestEvent } from 'maelstate';
import { type MapState, mergeMapState } from '../crdts/map-state.ts';
import type { EntryRange, Origin } from '../crdts/replicated-log.ts';
import { type MapLog, usesClock } from '../crdts/replicated-values.ts';
import { advanceGenerations, dropExpiredEntries, type Generations } from './generations.ts';
import { type LogStorage, type Update, writeRanges } from './log-storage.ts';
import { toSnapshot } from './snapshot.ts';

/** The additional storage state of a map that drops old entries. */
export interface MapHistory {
  generations: Generations;
  /** Whether the disk still has entries that the log dropped at startup. */
  owesSnapshot: boolean;
}

export type MapStorage = LogStorage<MapLog> & MapHistory;

/** Returns whether the log is a map that drops old entries. */
export const isMapStorage = (storage: LogStorage & Partial<MapHistory>): storage is MapStorage =>
  storage.generations !== undefined;

/**
 * Merges stored ranges one at a time, so that generations end as they did before the restart. It drops
 * entries only at the end, because a map that has since grown too large must keep its history. The
 * snapshot waits for the next append. Until then, an upgraded node can still be rolled back.
 */
export function replayMap<L extends MapLog>(initialLog: L, ranges: EntryRange[], limit: number) {
  let log = initialLog;
  let generations: Generations = { limit, start: {}, replacedAtStart: 0 };
  for (const range of ranges) {
    log = log.merge([range]);
    generations = advanceGenerations(log, generations);
  }
  ({ log, generations } = dropExpiredEntries(log, generations));
  return { log, generations, owesSnapshot: log.dropped !== initialLog.dropped };
}

/** Appends entries to a map. If that ends a generation, a snapshot replaces the older entries. */
export function appendToMap(
  storage: MapStorage,
  ranges: readonly EntryRange[],
  request?: RequestEvent,
  reply?: object,
): Update<MapStorage> {
  const merged = storage.latestLog.merge(ranges);
  const advanced = advanceGenerations(merged, storage.generations);
  const { log, generations } = dropExpiredEntries(merged, advanced);
  const { changes, emitted } = writeRanges(storage, log, ranges, request, reply);
  if (storage.hasDisk && (log !== merged || storage.owesSnapshot))
    emitted.push({ type: 'disk.snapshot', snapshot: toSnapshot(log), isSummary: true });
  return { changes: Object.assign(changes, { generations, owesSnapshot: false }), emitted };
}

/** Merges a peer's state into any map. Like entries, it becomes visible when it is synced. */
export function appendMapState(storage: LogStorage, state: MapState, origin: Origin) {
  if (!usesClock(storage.latestLog)) throw new TypeError('Only a map can merge a state');
  const log = mergeMapState(storage.latestLog, state);
  // `disk.synced` counts only records, so the state waits for an empty one that follows it.
  // Otherwise, the sync of an earlier write would expose it.
  const update = writeRanges(storage, log, [{ origin, upTo: 0, values: [] }]);
  if (storage.hasDisk) update.emitted.unshift({ type: 'disk.snapshot', snapshot: toSnapshot(log) });
  return update;
}
