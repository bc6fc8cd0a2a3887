import { getLogVersions } from '../membership/version-negotiation.ts';
import type { RaftMessageEvent } from '../messages.ts';
import type { SavedVersion } from '../replicator.ts';
import { hasMigration } from './checkpoints.ts';
import { getDefinitionForVersion } from './definitions.ts';
import { findLostStateValue } from './held-log.ts';
import type { RaftStep } from '../steps/step.ts';

/*
 * A follower that missed a migration can return without `previous` or `migrate`. Replaying the log
 * would then give it a wrong state, even if it already stores the entries, so it requests a
 * snapshot. Other followers replay the log, which preserves values that a snapshot would lose.
 */

/** Returns the `saved` field of the leader's AppendEntries. */
export function getSavedVersion(step: RaftStep): SavedVersion | undefined {
  const { applied, disk, persistent } = step.state;
  const { service: version } = applied.versions;
  const index = Math.max(persistent.log.base, disk.migratedAt ?? 0);
  if (version === 1 || index === 0 || step.leader.prefersReplay) return undefined;
  const { migratesFrom } = step.service;
  return { index, version, ...(migratesFrom !== undefined && { migratesFrom }) };
}

/** Returns whether this follower is missing the code that converts its state to the leader's. */
export function lacksMigration({ state, latestService }: RaftStep, saved?: SavedVersion): boolean {
  if (!saved || state.commitIndex >= saved.index) return false;
  const { service: version } = getLogVersions(state, state.commitIndex);
  if (version >= saved.version) return false;
  return (
    getDefinitionForVersion(latestService, version).version > version ||
    !hasMigration(latestService, saved.migratesFrom)
  );
}

/**
 * Returns whether a follower that is missing a migration gets a snapshot. If that would lose a
 * value, the leader lets it replay the log, which is correct if the handlers accept the earlier
 * state.
 */
export function grantSnapshot(
  step: RaftStep,
  { src, body }: RaftMessageEvent<'appended'>,
): boolean {
  const { applied, persistent } = step.state;
  if (body.received || body.matchIndex < persistent.log.base) return true;
  const value = findLostStateValue(step);
  if (!value) return true;
  step.updateLeader({ prefersReplay: true });
  step.log(
    `${src} missed the migration to version ${applied.versions.service}, and a snapshot can't restore the ${value}. ` +
      `It replays the log without that migration, which can give it a wrong state. Restart ${src} with \`previous\` and \`migrate\`.`,
  );
  return false;
}
