import type { NodeInput, RequestEvent } from 'maelstate';
import { mergeMapState, type ParsedState } from '../crdts/map-state.ts';
import type { EntryRange, ReplicatedLog, VersionVector } from '../crdts/replicated-log.ts';
import {
  dropsHistory,
  expires,
  type MapLog,
  raiseToClock,
  type ReplicatedValue,
} from '../crdts/replicated-values.ts';
import { advanceGenerations, type Generations, startGeneration } from './generations.ts';
import { getLogLimit } from '../storage/log-limit.ts';
import { type Update, writeRanges } from '../storage/log-storage.ts';
import { readStoredLog, toSnapshot } from '../storage/snapshot.ts';
import type { Addition } from '../storage/storage-state.ts';
import type { MapContext, MapFields } from './map-context.ts';

/** The age at which a service erases entries. The rest of the hour is for timers and slow disks. */
export const MAX_HISTORY_MS = 50 * 60_000;

/** The weight of the expired keys that one step forgets, which is at most about 1,000 keys. */
const FORGET_STEP_BYTES = 500_000;

/** How many of a log's rows of origins a restart copies for each stored range. */
const MAX_ROWS_PER_RANGE = 100;

export const atCurrentTime = ({ map }: { map: MapFields }, log: MapLog): MapLog =>
  map.expiryClock ? raiseToClock(log, map.expiryClock) : log;

/** Merges stored ranges in small steps, so that generations end as they did before the restart. */
export function restoreMap(input: NodeInput, value: ReplicatedValue<any, any>) {
  const { now, wallClock: expiryClock = now } = input;
  const map: MapFields = expires(value.nothing)
    ? { expiryClock, clockOffsetMs: expiryClock() - now() }
    : {};
  const stored = readStoredLog(atCurrentTime({ map }, value.nothing), input.kept);
  if (!dropsHistory(value)) return { log: stored.log.merge(stored.ranges), map };
  const { log: initialLog, ranges, hasExpiredKeys } = stored;
  let log = initialLog;
  let generations: Generations = { limit: getLogLimit(input), start: {}, replacedAtStart: 0 };
  // Each merge copies a row for every origin, so a log with many origins needs larger steps.
  const origins = new Set([...log.dropped.keys(), ...ranges.map(({ origin }) => origin)]);
  const step = Math.ceil(origins.size / MAX_ROWS_PER_RANGE);
  for (let first = 0; first < ranges.length; first += step) {
    const merged = log.merge(ranges.slice(first, first + step));
    ({ log, generations } = advanceGenerations(merged, generations));
  }
  const owesSnapshot = hasExpiredKeys || log.dropped !== initialLog.dropped;
  return { log, map: { ...map, generations, owesSnapshot } };
}

const requestCompaction = (log: MapLog) =>
  ({
    type: 'disk.snapshot',
    snapshot: toSnapshot(log),
    isSummary: true,
    isImmutable: true,
  }) as const;

/** Appends entries to a map. If that ends a generation, a snapshot replaces the older entries. */
export function appendToMap(
  storage: MapContext,
  ranges: readonly EntryRange[],
  request?: RequestEvent,
  reply?: object,
): Update<MapContext> {
  const { latestLog, map } = storage;
  if (!map.generations || ranges.length === 0)
    return writeRanges(storage, latestLog.merge(ranges), ranges, request, reply);
  const merged = atCurrentTime(storage, latestLog).merge(ranges);
  const { log, generations } = advanceGenerations(merged, map.generations);
  const { changes, emitted } = writeRanges(storage, log, ranges, request, reply);
  if (storage.hasDisk && (log.dropped !== merged.dropped || storage.map.owesSnapshot))
    emitted.push(requestCompaction(log));
  return {
    changes: Object.assign(changes, { map: { generations, owesSnapshot: false } }),
    emitted,
  };
}

/**
 * Forgets some of a map's expired keys. That needs no record, because they expire again after a restart.
 *
 * @param sent The latest log that the node has passed to all of its links.
 */
export function forgetExpiredKeys(storage: MapContext, sent: ReplicatedLog): Update<MapContext> {
  const before = atCurrentTime(storage, storage.latestLog);
  const values = before.values.forgetExpired(FORGET_STEP_BYTES);
  if (values === before.values) return { changes: {}, emitted: [] };
  const after = before.withValues(values);
  // After the last key, no write may follow to end the generations. Unsent entries stay, because they
  // are still live for a peer whose clock is behind.
  const { log, generations } =
    values.keyCount === 0
      ? startGeneration(after, storage.map.generations!, sent.version())
      : advanceGenerations(after, storage.map.generations!);
  const { changes, emitted } = writeRanges(storage, log, []);
  const needsSnapshot =
    storage.hasDisk && (log.dropped !== after.dropped || storage.map.owesSnapshot);
  // The snapshot waits for the last step, so that it doesn't copy the keys that the next steps forget.
  const owesSnapshot = needsSnapshot && values.hasExpiredKeys;
  if (needsSnapshot && !owesSnapshot) emitted.push(requestCompaction(log));
  return { changes: Object.assign(changes, { map: { generations, owesSnapshot } }), emitted };
}

/** Drops the entries that `version` counts, records the erased weight, and writes a snapshot. */
export function eraseThrough(storage: MapContext, version: VersionVector, erasedWeight: number) {
  const log = storage.latestLog.dropThrough(version);
  const { changes, emitted } = writeRanges(storage, log, []);
  if (storage.hasDisk) emitted.push(requestCompaction(log));
  return {
    changes: Object.assign(changes, { map: { owesSnapshot: false, erasedWeight } }),
    emitted,
  };
}

/** Merges a peer's state. Like entries, it becomes visible when it is synced. */
export function appendMapState(storage: MapContext, state: ParsedState): Addition {
  const log = mergeMapState(atCurrentTime(storage, storage.latestLog), state);
  // `disk.synced` counts only records, so the state waits for an empty one that follows it.
  // Otherwise, the sync of an earlier write would expose it.
  const update = writeRanges(storage, log, [{ origin: storage.origin, upTo: 0, values: [] }]);
  if (storage.hasDisk) update.emitted.unshift({ type: 'disk.snapshot', snapshot: toSnapshot(log) });
  return { ...update, ranges: [], origins: Object.keys(state.version) };
}
