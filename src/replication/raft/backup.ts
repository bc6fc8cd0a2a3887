import type { Json, PersistedData } from 'maelstate';
import type { ReplicatedService } from './service.ts';
import { findSnapshotLoss } from './service/snapshot-check.ts';
import {
  type Applied,
  applyEntry,
  createAppliedDraft,
  createInitialApplied,
} from './state/applied.ts';
import { type ClientSessions, emptyClientSessions } from './state/sessions/client-sessions.ts';
import { RaftLog } from './state/log.ts';
import { createOperatorError } from './state/operator-error.ts';
import { initialPersistent, recoverRaftState, createDiskSnapshot } from './state/persistent.ts';

/**
 * Creates a backup of a node's applied state, in the form of a snapshot that can bootstrap a new
 * cluster. The backup omits the old cluster's votes, membership, and client sessions.
 *
 * @throws Error if the backup would restore another state.
 */
export function createBackup(
  source: Pick<Applied, 'index' | 'term' | 'state' | 'versions'> & Partial<Applied>,
  service: ReplicatedService,
): Json {
  const { index, term, state, versions } = source;
  const clients = evictClientSessions(source);
  const persistent = { ...initialPersistent, currentTerm: term, log: RaftLog.after(index, term) };
  const applied = { ...createInitialApplied(service), index, term, state, versions, clients };
  const loss = findSnapshotLoss(applied, service);
  if (loss) throw createOperatorError(`Cannot create a backup, because ${loss}. Fix them first.`);
  return createDiskSnapshot(persistent, applied, service);
}

/** Records the omitted sessions as evicted, so that the new cluster doesn't apply a retry again. */
function evictClientSessions({
  clients = emptyClientSessions,
  now = 0,
  clockLag = 0,
}: Partial<Applied>): ClientSessions {
  if (clients.recent.size === 0) return clients;
  // The new cluster takes its time from the wall clocks.
  return { ...emptyClientSessions, forgottenAt: now - clockLag };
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
