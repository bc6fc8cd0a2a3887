import type { MapEntry } from './registers.ts';
import { ORIGIN_PATTERN, type ReplicatedLog, type VersionVector } from './replicated-log.ts';
import { type MapLog, usesClock } from './replicated-values.ts';
import { type StoredWeights, toStoredWeights } from './weights.ts';

/**
 * A map without its history. A node that lacks a dropped entry gets the state instead.
 *
 * Invariant: a node's values are the result of exactly the entries that its version vector counts.
 * Merging an entry extends both, and dropping entries changes neither. Merging a state takes the
 * maximum of both, and a part of a state changes nothing. Equal vectors therefore mean equal values.
 */
export interface MapState extends StoredWeights {
  version: VersionVector;
  /** An entry for each key's winning write, in key order. */
  entries: readonly MapEntry[];
}

export const hasDroppedEntries = (log: ReplicatedLog): log is MapLog =>
  usesClock(log) && log.dropped.size > 0;

/** Returns whether a log has dropped entries since an earlier state of it. */
export const hasDroppedSince = (log: ReplicatedLog, earlier: ReplicatedLog): log is MapLog =>
  hasDroppedEntries(log) && log.dropped !== (earlier as MapLog).dropped;

/** Returns a map's state. A store iterates over it, because `entries` is as large as the map. */
export function getMapState(log: MapLog): MapState {
  const values = log.values.forgetPartialChange();
  const state = {
    version: log.version(),
    ...toStoredWeights(values.weights),
    get entries() {
      return [...values.listEntries()];
    },
  };
  return Object.defineProperty(state, Symbol.iterator, { value: () => values.listEntries() });
}

/** Merges a state. The origins that it doesn't advance keep their entries, which peers may need. */
export function mergeMapState<L extends MapLog>(log: L, state: MapState): L {
  const { version, entries } = state;
  const advanced = Object.entries(version).filter(([origin, count]) => count > log.count(origin));
  const merged = log.withValues(log.values.mergeEntries(entries, state));
  return merged.dropThrough(Object.fromEntries(advanced));
}

/**
 * Returns whether a value has the form of a complete state. A state advances the version vector without
 * the entries that it counts, so nothing would ever repair a damaged one from a disk or a peer.
 */
export function isMapState(value: unknown): value is MapState {
  const { version, historyBytes = 0, entries } = Object(value) as Partial<MapState>;
  return (
    isVersionVector(version) &&
    Number.isFinite(historyBytes) &&
    Array.isArray(entries) &&
    // A map that has dropped entries has a key, or lists a placeholder if all keys have expired.
    entries.length > 0 &&
    entries.every(isSingleWrite) &&
    entries.map(getKey).every((key, index, keys) => index === 0 || keys[index - 1]! < key)
  );
}

function isVersionVector(value: unknown): boolean {
  const counts = Object.entries(Object(value) as Record<string, number>);
  return (
    counts.length > 0 &&
    counts.every(
      ([origin, count]) => ORIGIN_PATTERN.test(origin) && Number.isSafeInteger(count) && count >= 0,
    )
  );
}

export function isSingleWrite(value: unknown): value is MapEntry {
  const { time, by, writes } = Object(value) as Partial<MapEntry>;
  if (!Number.isFinite(time) || typeof by !== 'string' || !Array.isArray(writes)) return false;
  const [write, ...others] = writes;
  return others.length === 0 && Array.isArray(write) && [1, 2].includes(write.length);
}

const getKey = ({ writes }: MapEntry) => JSON.stringify(writes[0]![0]);
