import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { SidecarNode } from '../../node/api/sidecar.ts';
import { getErrorMessage } from '../masking/describe-error.ts';

/**
 * Matches the names of log files that the storage layer quarantined (set aside) instead of
 * deleting.
 */
const QUARANTINED_LOG_PATTERN = /^log\.\w+-at-\d+$/;
/** Minimum age of a quarantined log file before a scheduled erasure removes it. */
export const QUARANTINED_LOG_RETENTION_MS = 8 * 3600 * 1000;

/**
 * Deletes quarantined log files that are at least `minAgeMs` old, because they may contain deleted
 * actors.
 */
export async function eraseQuarantinedLogs(
  { folder, log }: SidecarNode,
  minAgeMs: number,
): Promise<void> {
  if (folder === undefined) return;
  try {
    for (const name of await readdir(folder)) {
      if (!QUARANTINED_LOG_PATTERN.test(name)) continue;
      const path = join(folder, name);
      const ageMs = Date.now() - (await stat(path)).ctimeMs;
      if (ageMs >= minAgeMs) await rm(path, { force: true });
    }
  } catch (error) {
    log(
      `Failed to remove old log files from ${folder}, so it may still contain data of deleted actors: ${getErrorMessage(error)}`,
      'warning',
    );
  }
}
