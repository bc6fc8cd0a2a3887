import type { Json, PersistedData, Migration } from 'maelstate';
import type { ReplicatedLog, EntryRange } from '../crdts/replicated-log.ts';

/**
 * Returns the migrations that upgrade a gossip node's stored data, one for each format change. See
 * `test/compatibility/format-history.md` for the formats.
 */
export function createGossipMigrations(emptyLog: ReplicatedLog): Migration[] {
  return [(kept) => migrateFromFormat1(kept, emptyLog)];
}

/** An entry range in storage format 1. `first` is the 1-based position of the first value. */
type Format1Range = [origin: string, first: number, values: Json[]];

function migrateFromFormat1(
  { snapshot, records, ...rest }: PersistedData,
  emptyLog: ReplicatedLog,
): PersistedData {
  const ranges: unknown[] = [...((snapshot ?? []) as Json[]), ...records];
  const legacyRanges = ranges.filter((range): range is Format1Range => Array.isArray(range));
  const currentRanges = ranges.filter((range) => !Array.isArray(range));
  const converted = [...convertFormat1Ranges(legacyRanges, emptyLog), ...currentRanges];
  return { ...rest, records: converted as Json[] };
}

/**
 * Converts format 1 ranges to the current format. Format 1 allowed gaps in an origin's sequence,
 * but now only counter logs accept them. For other logs, the entries after a gap move to a new
 * origin, `ORIGIN:POSITION`, which is derived from the data so that nodes with the same gap agree
 * on it.
 */
function convertFormat1Ranges(
  ranges: readonly Format1Range[],
  emptyLog: ReplicatedLog,
): EntryRange[] {
  const segments = new Map<string, { origin: string; before: number; upTo: number }>();
  return ranges
    .toSorted(([, a], [, b]) => a - b)
    .map(([originalOrigin, first, values]) => {
      const before = first - 1;
      const range = { origin: originalOrigin, upTo: before + values.length, values };
      let segment = segments.get(originalOrigin) ?? { origin: originalOrigin, before: 0, upTo: 0 };
      if (before > segment.upTo && !emptyLog.reaches(range)) {
        segment = { origin: `${originalOrigin}:${first}`, before, upTo: before };
      }
      segments.set(originalOrigin, { ...segment, upTo: Math.max(segment.upTo, range.upTo) });
      return { origin: segment.origin, upTo: range.upTo - segment.before, values };
    });
}
