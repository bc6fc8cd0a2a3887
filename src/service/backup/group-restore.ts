import type { EndpointId } from '../../node/wire/message.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import { isPlainObject } from '../../replication/plain-values.ts';
import { hasData, isStreamBackup, readBackup } from './backup.ts';
import type { StoredService } from '../replica/data-directories.ts';

/**
 * Resolves the `restore` option of `serve({ a, b })`. A single path applies to every service.
 *
 * With data directories, the files are validated first, so that a wrong file doesn't leave the
 * group partly restored.
 *
 * @returns the files by key
 * @throws UsageError if a key is unknown, or if a data directory needs a file that is invalid
 */
export function assignRestoreFiles(
  restore: unknown,
  services: ReadonlyMap<string, StoredService>,
  directories: ReadonlyMap<string, string> | undefined,
  nodeId: EndpointId,
): Map<string, string> {
  const keys = [...services.keys()];
  const example = JSON.stringify(Object.fromEntries(keys.map((key) => [key, `${key}.save`])));
  const advice = `Set restore to one backup or log file for each key, as in ${example}.`;
  const entries = isPlainObject(restore)
    ? Object.entries(restore)
    : keys.map((key) => [key, restore]);
  const files = new Map(entries.filter(([, file]) => file !== undefined) as [string, string][]);
  for (const [key, file] of files) {
    const service = services.get(key);
    if (!service) throw new UsageError(`Unknown key "${key}" in restore. ${advice}`);
    const directory = directories?.get(key);
    try {
      // A gossip service merges its backup, which is safe to repeat.
      if (directory !== undefined && !hasData(directory, nodeId) && !isStreamBackup(file))
        readBackup(file, service.kind);
    } catch (error) {
      const reason = (error as Error).message.replace(/\.$/, '');
      throw new UsageError(`Cannot restore "${key}": ${reason}. ${advice}`);
    }
  }
  return files;
}
