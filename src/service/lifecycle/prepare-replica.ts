import type { Log } from '../../node/api/log.ts';
import { loadNodeExtensions } from '../../node/runtime/options/run-command-line.ts';
import { getConfiguredSeed } from '../../node/runtime/process-environment.ts';
import type { NodeExtensions } from '../../node/runtime/run-node.ts';
import { getNodeDirectory } from '../../node/storage/files.ts';
import type { EndpointId } from '../../node/wire/message.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import { restoreBackup, type RestoreSource } from '../backup/backup.ts';
import { checkNoDataInSubdirectory } from '../replica/data-directories.ts';
import type { ServiceSetup } from './service-kind.ts';
import type { Membership } from './start-options.ts';

export type ReplicaSetup<Definition, Options = object> = ServiceSetup<Definition, Options> & {
  extensions: NodeExtensions;
  /** `id` names the node's data directory. */
  options: { id: EndpointId; nodes: Membership; cluster: string };
};

export const UNNAMED_ON_NATS =
  "A service on NATS needs a name, or it could merge its data with another service's. Add `name` to its definition. If the service already has data or running nodes, use name: 'service'.";

/**
 * Applies the defaults, and restores a backup if one is specified.
 *
 * @param convertLog Converts a node's log to a backup, if the service can do that.
 * @throws UsageError if the options are inconsistent or the backup can't be read.
 */
export async function prepareReplica<Definition, Options>(
  setup: ServiceSetup<Definition, Options>,
  convertLog?: RestoreSource['restore'],
): Promise<ReplicaSetup<Definition, Options>> {
  const { program, options, formatOption } = setup;
  const { id = 'n0', nodes = [id], cluster = 'default', restore, log } = options;
  const { dataDir } = program;
  if (getConfiguredSeed() !== undefined) {
    throw new UsageError(
      'A service cannot start with MAELSTATE_SEED, because a restarted node could then skip acknowledged writes. Unset the variable.',
    );
  }
  if (restore !== undefined) {
    if (!dataDir) {
      const text = `${formatOption('restore')} requires ${formatOption('dataDir')}, the directory to restore the data into`;
      throw new UsageError(text);
    }
    const backup = { file: restore, program, restore: convertLog };
    restoreOnce(backup, dataDir, id, { log, option: formatOption('restore') });
  }
  if (dataDir) checkNoDataInSubdirectory(program.name, dataDir, id);
  const extensions = await loadNodeExtensions(program, options.nats && cluster, id);
  return { ...setup, extensions, options: { ...options, id, nodes, cluster } };
}

/**
 * Restores a backup if the node has no data, and logs the outcome.
 *
 * @param option The name of the restore option, for messages.
 * @throws UsageError if the backup can't be read.
 */
function restoreOnce(
  backup: RestoreSource,
  dataDir: string,
  id: EndpointId,
  { log, option }: { log: Log; option: string },
): void {
  try {
    const restored = restoreBackup(dataDir, id, backup);
    if (restored?.missing !== undefined) log(restored.missing, 'warning');
    log(
      restored
        ? `${id} restored ${backup.file} and will bootstrap a new cluster from it`
        : `${id} already has data, so ${option} is ignored. To restore ` +
            `${backup.file}, stop all nodes and move their data directories away first (on this node, ${getNodeDirectory(dataDir, id)}).`,
    );
  } catch (error) {
    const { message } = error as Error;
    throw new UsageError(
      `${option} requires a file written by "maelstate backup" or a node's log file: ${message}`,
    );
  }
}
