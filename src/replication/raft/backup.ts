import type { Json, PersistedData } from 'maelstate';
import type { ReplicatedService } from './service.ts';
import {
  type Applied,
  applyEntry,
  createAppliedDraft,
  createInitialApplied,
} from './state/applied.ts';
import { RaftLog } from './state/log.ts';
import { createOperatorError } from './state/operator-error.ts';
import { initialPersistent, recoverRaftState, createDiskSnapshot } from './state/persistent.ts';

/**
 * Creates a backup of a node's applied state, in the form of a snapshot that can bootstrap a new
 * cluster. The backup omits the old cluster's votes, membership, and client sessions.
 */
export function createBackup(
  { index, term, state, versions }: Pick<Applied, 'index' | 'term' | 'state' | 'versions'>,
  service: ReplicatedService,
): Json {
  const persistent = { ...initialPersistent, currentTerm: term, log: RaftLog.after(index, term) };
  const applied = { ...createInitialApplied(service), index, term, state, versions };
  return createDiskSnapshot(persistent, applied, service);
}

/**
 * Creates a backup from a node's stored data, for disaster recovery. Applies the entire log,
 * including entries not known to be committed, because any entry may have been acknowledged to a
 * client.
 *
 * @throws Error if the stored data contains no applied state and no log entries.
 */
export function createBackupFromDisk(storedData: PersistedData, service: ReplicatedService): Json {
  const { persistent, applied } = recoverRaftState(storedData, service);
  const draft = createAppliedDraft(applied);
  for (const entry of persistent.log.from(applied.index + 1)) applyEntry(draft, entry, service);
  if (draft.applied.index === 0)
    throw createOperatorError(
      'The log contains no data. The node either lost its data or never received any.',
    );
  return createBackup(draft.applied, service);
}
