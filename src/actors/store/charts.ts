/*
 * Actors can outlive the machine version that created them. The store retains the description
 * ("chart") of each version while an actor uses it or needs its renames to migrate to the current
 * version.
 */

/** A version of the machine. */
export interface ChartVersion {
  /** The serialized description of the machine, written by the owner. */
  chart: string;
  /** This version's `renamed` export, serialized. */
  renamed: string;
  /** The number of the version that ran before this one; 0 for the first. */
  after: number;
}

/** The machine versions that stored actors still depend on. */
export interface Charts {
  /** The number of the version that runs the actors. */
  current: number;
  /** Versions by number. An actor without a version number belongs to the oldest one. */
  all: Record<number, ChartVersion>;
  /** Since store version 6: the former names of the machine's elements. See `former-names.ts`. */
  past?: string | undefined;
}

export type Version = Omit<ChartVersion, 'after'> & Pick<Charts, 'past'>;

/** The part of a stored actor that is read here. */
interface VersionedActor {
  chart?: number | undefined;
  before?: { chart?: number | undefined } | undefined;
}

interface ActorCollection {
  forEach(visit: (actor: VersionedActor) => void): void;
}

/** Returns the numbers of the versions that actors use. 0 stands for an actor without a number. */
export function getUsedVersions(actors: ActorCollection): Set<number> {
  const used = new Set<number>();
  // A retry of a failed actor returns to its state `before` the failure, so that version is in use too.
  actors.forEach((actor) => used.add(actor.chart ?? 0).add((actor.before ?? actor).chart ?? 0));
  return used;
}

/**
 * Makes a machine version current, and removes versions that are no longer needed.
 *
 * @param used See `getUsedVersions`.
 */
export function registerChartVersion(
  { current, all, past: stored }: Charts = { current: 0, all: {} },
  { chart, renamed, past = stored }: Version,
  used: Iterable<number>,
): Charts {
  const versions = listVersions(all);
  const isSame = (version: ChartVersion) => version.chart === chart;
  const existing = versions.findLast(
    ([, version]) => isSame(version) && version.renamed === renamed,
  );
  // After a rollback, a known chart may have a new rename map.
  const [after] = versions.findLast(([, version]) => isSame(version)) ?? [current];
  const next = existing?.[0] ?? Math.max(0, ...versions.map(([number]) => number)) + 1;
  const added = { [next]: { chart, renamed, after }, ...all };
  return { current: next, all: pruneVersions(added, next, used), ...(past && { past }) };
}

const listVersions = (all: Charts['all']): [number, ChartVersion][] =>
  Object.entries(all).map(([number, version]) => [Number(number), version]);

function pruneVersions(
  all: Charts['all'],
  current: number,
  usedByActors: Iterable<number>,
): Charts['all'] {
  const [first] = Object.keys(all).map(Number);
  const used = new Set([current, ...Array.from(usedByActors, (number) => number || first)]);
  const retained = new Map(listVersions(all));
  for (const [number, { renamed, after }] of listVersions(all).toReversed()) {
    if (used.has(number)) continue;
    const next = [...retained].filter(([, version]) => version.after === number);
    const before = retained.get(after);
    // Retain a version that other versions need as a migration step.
    if (before ? next.length > 0 && renamed !== before.renamed : next.length > 1) continue;
    for (const [successor, version] of next) retained.set(successor, { ...version, after });
    retained.delete(number);
  }
  return Object.fromEntries(retained);
}
