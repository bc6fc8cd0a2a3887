import { fromBlocks, type Register } from './register-blocks.ts';
import { type MapEntry, toRegisters } from './map-entries.ts';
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

/** A state as a stream stores it. Each item is a `RegisterBlock`, or an entry in the stream's format 1. */
export type StreamedState = Omit<MapState, 'entries'> & { items: readonly unknown[] };

/** A complete state, which is ready to be merged. */
export type ParsedState = Omit<MapState, 'entries'> & { registers: readonly Register[] };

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
export function mergeMapState<L extends MapLog>(log: L, state: ParsedState): L {
  const { version, registers } = state;
  const advanced = Object.entries(version).filter(([origin, count]) => count > log.count(origin));
  const merged = log.withValues(log.values.mergeRegisters(registers, state));
  return merged.dropThrough(Object.fromEntries(advanced));
}

/**
 * Returns `undefined` unless a value has the form of a complete state. A state advances the version vector
 * without the entries that it counts, so nothing would ever repair a damaged one from a disk or a peer.
 */
export function parseMapState(value: unknown): ParsedState | undefined {
  const { entries, ...fields } = Object(value) as MapState;
  // A map that has dropped entries has a key, or lists a placeholder if all keys have expired.
  if (!Array.isArray(entries) || entries.length === 0 || !entries.every(isSingleWrite))
    return undefined;
  return checkState({ ...fields, registers: [...toRegisters(entries)] });
}

/** Like `parseMapState`. */
export function parseStreamedState({ items, ...fields }: StreamedState): ParsedState | undefined {
  if (isSingleWrite(items[0])) return parseMapState({ ...fields, entries: items });
  const registers = fromBlocks(items);
  return registers && checkState({ ...fields, registers });
}

function checkState(state: ParsedState): ParsedState | undefined {
  const { version, historyBytes = 0, registers } = state;
  const counts = Object.entries(Object(version) as VersionVector);
  const isComplete =
    counts.length > 0 &&
    counts.every(
      ([origin, count]) => ORIGIN_PATTERN.test(origin) && Number.isSafeInteger(count) && count >= 0,
    ) &&
    Number.isFinite(historyBytes) &&
    registers.every(({ key }, index) => index === 0 || registers[index - 1]!.key < key);
  return isComplete ? state : undefined;
}

export function isSingleWrite(value: unknown): value is MapEntry {
  const { time, by, writes } = Object(value) as Partial<MapEntry>;
  if (!Number.isFinite(time) || typeof by !== 'string' || !Array.isArray(writes)) return false;
  const [write, ...others] = writes;
  return others.length === 0 && Array.isArray(write) && [1, 2].includes(write.length);
}
