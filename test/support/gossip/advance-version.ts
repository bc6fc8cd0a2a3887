import type { EntryRange, VersionVector } from 'maelstate/gossip';

/** Returns the version vector of a node at `version` that also has every entry through `ranges`. */
export function advanceVersion(
  version: VersionVector,
  ranges: readonly EntryRange[],
): VersionVector {
  const newRanges = ranges.filter(({ origin, upTo }) => upTo > (version[origin] ?? 0));
  if (newRanges.length === 0) return version;
  const advanced = { ...version };
  for (const { origin, upTo } of newRanges) advanced[origin] = upTo;
  return advanced;
}
