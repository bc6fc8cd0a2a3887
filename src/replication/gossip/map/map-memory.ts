import type { Json } from 'maelstate';
import type { MapEntry } from '../crdts/map-entries.ts';
import { hasDroppedEntries } from '../crdts/map-state.ts';
import { expires, type MapLog } from '../crdts/replicated-values.ts';
import { toHistoryBytes } from '../crdts/weights.ts';
import { getLogLimit } from '../storage/log-limit.ts';
import { estimateEntry, type LogEstimate, sumEntries } from '../storage/log-memory.ts';
import { estimateReplaced } from './generations.ts';
import type { MapContext } from './map-context.ts';

/**
 * The fraction of the limit up to which a full map accepts overwrites. A snapshot holds the values
 * that they replace, which can exhaust the heap of a larger map.
 */
const MAX_OVERWRITABLE_FRACTION = 2 / 3;

const isOverwritable = (node: MapContext, { values: { weights, keyCount } }: MapLog) =>
  toHistoryBytes(weights.current, keyCount) <= MAX_OVERWRITABLE_FRACTION * getLogLimit(node);

/**
 * Estimates the memory of a map. A map that drops old entries leaves room for the old and the new value of
 * each key that has changed, which a node holds while it receives a state. That also covers two
 * generations. The result doesn't depend on when the map drops entries, so an erasure can't fill it.
 */
export function estimateMap(node: MapContext, log: MapLog, added: Iterable<Json>): LogEstimate {
  const { current, history, isOftenOverwritten } = log.values.weights;
  if (!node.map.generations) {
    // A map that keeps its history can still get a state, from its disk or from a peer.
    const sum = sumEntries(node, log, added);
    return hasDroppedEntries(log) ? { ...sum, bytes: sum.bytes + current } : sum;
  }
  const isMostlyReplaced = 2 * current <= history;
  if (expires(log)) return { bytes: 2 * current, isMostlyReplaced };
  // No read serializes a replaced value, so it counts half. In an often overwritten map, it counts in
  // full, which stops new keys sooner, so that the map can stay small enough for overwrites.
  const countsInFull = isOftenOverwritten && isOverwritable(node, log);
  const bytes = countsInFull ? history : history - estimateReplaced(log) / 2;
  return { bytes: Math.min(2 * current, bytes), isMostlyReplaced };
}

/** Weighs the entry, because a trial merge would make the next merge copy the origin's entries. */
export function estimateMapGrowth(node: MapContext, entry: Json): number {
  const log = node.latestLog;
  if (!node.map.generations) return estimateEntry(log, entry);
  const { added, replaced } = log.values.weighEntry(entry as MapEntry);
  if (!isOverwritable(node, log)) return estimateEntry(log, entry) - replaced / 2;
  return (added - replaced) * (expires(log) ? 2 : 1);
}
