import { closeSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  ensureDirectory,
  explainFileError,
  getNodeDirectory,
  syncFile,
  writeFileAtomically,
} from '../../node/storage/files.ts';
import type { EndpointId } from '../../node/wire/message.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import { hasData } from '../backup/backup.ts';

/*
 * A gossip node creates its log before it has its cluster's data. Until then, a marker file keeps the
 * next process from taking that log for the data.
 */

const getMarkerPath = (dataDir: string, id: EndpointId) =>
  join(getNodeDirectory(dataDir, id), 'incomplete');

export const hasCompleteData = (dataDir: string, id: EndpointId): boolean =>
  hasData(dataDir, id) && !existsSync(getMarkerPath(dataDir, id));

/** Call this before the log is created, which also syncs the directory. */
export function markIncomplete(dataDir: string, id: EndpointId): void {
  const directory = getNodeDirectory(dataDir, id);
  try {
    ensureDirectory(directory);
    closeSync(writeFileAtomically(getMarkerPath(dataDir, id), []));
  } catch (error) {
    throw new UsageError(explainFileError(directory, error));
  }
}

export function markComplete(dataDir: string, id: EndpointId): void {
  rmSync(getMarkerPath(dataDir, id), { force: true });
  syncFile(getNodeDirectory(dataDir, id));
}
