import { isPlainObject } from '../../../plain-values.ts';
import { VersionedMap } from '../../../collections/versioned-map.ts';
import { areWritesChecked } from '../../service/versions.ts';
import { createOperatorError } from '../../state/operator-error.ts';
import type { ReplayDigest } from '../../state/persistent.ts';
import { addStateSummaries, computeStateDiff } from '../../state/size/state-summary.ts';
import { updateDisk } from '../persistence.ts';
import type { ReplicatedService } from '../../service.ts';
import type { RaftState } from '../../state/raft-state.ts';

/*
 * Replay check. A restart runs the handlers again, which may have been edited or may not be
 * deterministic. A node therefore stores a digest of what its applied entries changed, in a record
 * that it writes anyway, and stops if a replay gives another digest.
 */

/** The part of a `RaftStep` that the check uses. */
type Step = { state: RaftState; service: ReplicatedService };

/** A digest waits until the entries since the last one pay for the values that it visits. */
const VALUES_PER_ENTRY = 20;
/** Hashing this many characters takes as long as visiting a value. */
const CHARACTERS_PER_VALUE = 100;

/**
 * Adds a digest of the entries applied since the last digest to the step's record.
 *
 * @param extraValues How many more values it may visit than those entries pay for.
 */
export function recordDigest(step: Step, extraValues: number): void {
  const { hasDisk, applied, disk } = step.state;
  const { digested } = disk;
  const entries = applied.index - digested.index;
  if (!hasDisk || entries <= 0 || !areWritesChecked(applied.versions)) return;
  if (digested.cost > extraValues + entries * VALUES_PER_ENTRY) return;
  // A class instance can change in place, so only `save` can tell its data.
  const isSaved = step.service.hasMutableParts();
  const from = isSaved || !('state' in digested) ? undefined : digested.index;
  const value = advanceDigest(step, { from, isSaved });
  const digest = { index: applied.index, from, value, ...(isSaved && { isSaved }) };
  step.state.persistent = { ...step.state.persistent, digest };
}

/** Returns the digests to verify, by index. A digest of the whole state makes the one before it needless. */
export function selectDigests(digests: readonly ReplayDigest[]): Map<number, ReplayDigest> {
  const needed = digests.filter(({ isSaved }, at) => !(isSaved && digests[at + 1]?.isSaved));
  return new Map(needed.map((digest) => [digest.index, digest]));
}

/** @throws Error if the entry that was just applied gave another state than before the restart. */
export function verifyDigest(step: Step, digest: ReplayDigest): void {
  const { index, from, value } = digest;
  // A snapshot may have replaced the first entries that the digest covers.
  const isComparable = from === undefined || from === step.state.disk.digested.index;
  if (advanceDigest(step, digest) === value || !isComparable) return;
  throw createOperatorError(
    `Replaying the log up to index ${index} gives another state than the one that was acknowledged. The stored data is unchanged. ` +
      'If you edited a handler, `initial`, or `save`, increase `version`, and set `previous` to the unedited definition. ' +
      'If a handler uses random numbers, a clock, or I/O, pass those values in the request instead. ' +
      'If `save` returns a cache, omit it. To accept the replayed state, pass this log to --restore.',
  );
}

/** Computes a digest of the applied state, which becomes the base of the next digest. */
function advanceDigest(step: Step, { from, isSaved }: Partial<ReplayDigest>): number {
  const { applied, disk, size } = step.state;
  const { state, index } = applied;
  // The size scan hashes the same changes, so whichever runs second starts from the other's result.
  const { read } = size;
  const unread = read && !isSaved ? computeStateDiff(read.state, state) : undefined;
  const sum = unread && addStateSummaries(read!.sum, unread);
  if (sum && read!.state !== state) step.state.size = { ...size, read: { state, sum } };
  const after = isSaved ? step.service.save(state) : state;
  const { state: base, total } = disk.digested;
  const { digest, members, unchanged, length } =
    sum && total !== undefined && from !== undefined
      ? { ...unread, digest: (sum.digest - total) | 0 }
      : computeStateDiff(from === undefined ? pickEmptyMaps(after) : base, after);
  const cost = isSaved ? members + length / CHARACTERS_PER_VALUE : unchanged;
  updateDisk(step.state, { digested: { index, state, total: sum?.digest, cost } });
  return digest;
}

/** These don't count, because `initial` can gain an empty map without a migration. */
function pickEmptyMaps(state: unknown): object {
  const isEmpty = ([, value]: [string, unknown]) =>
    value instanceof VersionedMap
      ? value.size === 0
      : isPlainObject(value) && Object.keys(value).length === 0;
  return isPlainObject(state) ? Object.fromEntries(Object.entries(state).filter(isEmpty)) : {};
}
