import type { ReplicatedService } from '../service.ts';
import { type Applied, applyEntry, createAppliedDraft } from '../state/applied.ts';
import type { Checkpoint } from './checkpoints.ts';
import { getDefinitionForVersion, migrateState } from './definitions.ts';
import type { RaftLog } from '../state/log.ts';
import { copyForTrial } from './migration-check.ts';
import { createSkippedVersionError, isPreserved } from './repeated-migration.ts';

/*
 * If a release increases its version but keeps `previous`, no definition has the cluster's version.
 * The earlier definition then handles that version's requests, although the missing code may have
 * resembled the later one. Trial replays show when the choice matters.
 */

/**
 * Checks the stored log of a cluster whose version `previous` skips.
 *
 * @throws Error if the state changes because the earlier definition drops a write, or because the
 *   migration of `checkpoint` runs after the skipped version's requests instead of before them.
 */
export function checkSkippedVersion(
  service: ReplicatedService,
  log: RaftLog,
  applied: Applied,
  checkpoint: Checkpoint | undefined,
): void {
  if (!service.previous) return;
  const raise = log.from(applied.index + 1).findLast((entry) => 'versions' in entry);
  const version = (raise ?? applied).versions.service;
  const earlier = getDefinitionForVersion(service, version);
  if (earlier === service || earlier.version >= version) return;

  const later = tryReplay(service, fillGaps(service), log, applied);
  const dropped = later?.writes.find((type) => !Object.hasOwn(earlier.requests, type));
  if (dropped === undefined && applied.index >= (checkpoint?.applied.index ?? 0)) return;
  const actual = tryReplay(service, service, log, applied);
  const isSame = later && actual && isPreserved(later.state, actual.state);
  if (isSame && isPreserved(actual.state, later.state)) return;
  const effect =
    dropped === undefined
      ? 'handle its requests, with a different result'
      : `drop its "${dropped}" requests`;
  throw createSkippedVersionError(version, `version ${earlier.version} would ${effect}`);
}

/** Returns a chain in which each skipped version belongs to the later definition. */
function fillGaps(service: ReplicatedService): ReplicatedService {
  const { previous, version } = service;
  if (!previous) return service;
  const first = { ...service, version: previous.version + 1, previous: fillGaps(previous) };
  if (first.version === version) return first;
  return { ...service, previous: first, migrate: (state) => state };
}

/**
 * Replays a copy of the log with the definitions of `chain`. Returns the fully migrated state, and
 * the request types that changed the state in the last version, or `undefined` if the trial fails.
 */
function tryReplay(
  service: ReplicatedService,
  chain: ReplicatedService,
  log: RaftLog,
  applied: Applied,
): { state: unknown; writes: string[] } | undefined {
  try {
    const trial = copyForTrial(applied, log, service);
    if (!trial) return undefined;
    const { start, entries } = trial;
    const draft = createAppliedDraft(start);
    const { version: loadedBy } = getDefinitionForVersion(service, start.versions.service);
    draft.applied.state = migrateState(chain, start.state, loadedBy, start.versions.service);
    const writes = new Set<string>();
    for (const entry of entries) {
      const { state, versions } = draft.applied;
      applyEntry(draft, entry, chain);
      if (versions.service !== draft.applied.versions.service) writes.clear();
      if ('command' in entry && state !== draft.applied.state) writes.add(entry.command.type);
    }
    const { state, versions } = draft.applied;
    const migrated = migrateState(chain, state, versions.service, chain.version);
    return { state: migrated, writes: [...writes] };
  } catch {
    return undefined;
  }
}
