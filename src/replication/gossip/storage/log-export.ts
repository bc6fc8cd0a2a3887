import { CounterLog } from '../crdts/counter-log.ts';
import { getOldestMs } from '../crdts/map-entries.ts';
import { hasDroppedEntries } from '../crdts/map-state.ts';
import { toBlocks } from '../crdts/register-blocks.ts';
import { Registers } from '../crdts/registers.ts';
import type { EntryRange, ReplicatedLog } from '../crdts/replicated-log.ts';
import { dropsHistory, type MapLog, type ReplicatedValue } from '../crdts/replicated-values.ts';
import { type StoredWeights, toStoredWeights } from '../crdts/weights.ts';

/** The functions with which a service stores a log outside its node. A built file has its own classes. */
export interface LogExport {
  /** Tells apart the values whose entries are incompatible. */
  valueType: 'map' | 'counter' | 'set';
  /** Returns a map's registers in blocks, or the ranges of any other log. */
  toCheckpoint(log: ReplicatedLog): {
    map?: StoredWeights & { nextExpiryMs: number | null };
    items: Iterable<unknown>;
  };
  isOftenOverwritten(log: ReplicatedLog): boolean;
  /** Returns the time of the oldest write. Set if a checkpoint omits deleted, replaced, and expired values. */
  getOldestMs: ((ranges: readonly EntryRange[]) => number) | undefined;
}

/** Each range is short, because a checkpoint serializes one item at a time. */
function* listRanges(log: ReplicatedLog): Generator<EntryRange> {
  const version: Record<string, number> = {};
  for (let ranges; (ranges = log.since(version, 1000)).length > 0;) {
    for (const { origin, upTo } of ranges) version[origin] = upTo;
    yield* ranges;
  }
}

export function createLogExport(value: ReplicatedValue<any, any>): LogExport {
  const isMap = (value.nothing as MapLog).values instanceof Registers;
  const erases = dropsHistory(value);
  return {
    valueType: isMap ? 'map' : value.nothing instanceof CounterLog ? 'counter' : 'set',
    toCheckpoint(log) {
      if (!erases && !hasDroppedEntries(log)) return { items: listRanges(log) };
      const { nextExpiryMs, weights } = (log as MapLog).values;
      return {
        map: {
          ...toStoredWeights(weights),
          nextExpiryMs: nextExpiryMs === Infinity ? null : nextExpiryMs,
        },
        items: toBlocks((log as MapLog).values.forgetPartialChange().listRegisters()),
      };
    },
    isOftenOverwritten: (log) => erases && (log as MapLog).values.weights.isOftenOverwritten,
    getOldestMs: erases ? getOldestMs : undefined,
  };
}
