import { getLogPath, getNodeDirectory } from '../../node/storage/files.ts';
import { migrateLog } from '../../node/storage/format.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import { type BackupContents, hasData } from '../../service/backup/backup.ts';
import type { ActorsDefinition } from '../../service/common/service-definition.ts';
import type { ActorProgram } from '../backend/actor-storage.ts';
import type { ServiceRegistry } from '../messaging/service-registry.ts';
import type { ReplicatedActorsState } from '../state/stored-state.ts';
import { type DeliveriesState, findImbalance, noDeliveries } from '../store/deliveries.ts';
import { withBackupFile } from './paged-backup.ts';

interface RestoringMachine {
  definition: ActorsDefinition & { registry?: ServiceRegistry };
  program: ActorProgram;
}

/** Returns the state in a backup's Raft snapshot. A large backup has further entries in its pages. */
export function decodeBackup(contents: BackupContents, { definition, program }: RestoringMachine) {
  const { store } = program.actorStorage;
  const snapshot = definition.restore(migrateLog(contents, program.migrations));
  const { applied } = JSON.parse(JSON.stringify(snapshot)); // `store.restore` takes plain JSON.
  if (applied.versions.service > store.version)
    throw new UsageError('A newer release wrote it. Upgrade maelstate.');
  return store.restore(applied.state, applied) as ReplicatedActorsState;
}

const listMembers = ({ definition }: RestoringMachine) => definition.registry?.members ?? [];

const readFile = (own: RestoringMachine, machine: string, file: string) =>
  withBackupFile(file, `${machine}-actors`, async (contents) => decodeBackup(contents, own)).catch(
    ({ message }: Error) => Promise.reject(new UsageError(`Cannot restore ${file}: ${message}`)),
  );

/**
 * Compares the data from which the machines of a `serve()` call would start.
 *
 * @param restored the machines whose events to check
 * @param readStored returns `undefined` for a machine that has no data, and so uses its file
 * @throws UsageError if events between the machines would be lost or repeated
 */
export async function checkRestore(
  own: RestoringMachine,
  restored: readonly string[],
  readStored: (machine: string) => Promise<DeliveriesState | undefined>,
): Promise<void> {
  if (restored.length === 0 || listMembers(own).length < 2) return;
  const states = new Map<string, DeliveriesState>();
  for (const { machine, file } of listMembers(own)) {
    const stored = await readStored(machine);
    states.set(machine, stored ?? (file ? await readFile(own, machine, file) : noDeliveries));
  }
  for (const [from, sender] of states) {
    for (const [to, receiver] of states) {
      if (from === to || !(restored.includes(from) || restored.includes(to))) continue;
      const imbalance = findImbalance(from, sender, to, receiver);
      if (imbalance === undefined) continue;
      throw new UsageError(
        `Cannot restore, because events from "${from}" to "${to}" would be ${imbalance}. Restore both machines from one point in time. To accept the difference, first restore each machine with its own serve() call. See the guide "Back up and restore".`,
      );
    }
  }
}

/** Runs `checkRestore` for machines with data directories. None of them may have started. */
export function checkDirectoryRestore(own: RestoringMachine, nodeId = 'n0'): Promise<void> {
  const logs = new Map<string, string>();
  for (const { machine, storage } of listMembers(own))
    if (typeof storage === 'string' && hasData(storage, nodeId))
      logs.set(machine, getLogPath(getNodeDirectory(storage, nodeId)));
  const restored = listMembers(own).flatMap(({ machine, file }) =>
    file && !logs.has(machine) ? [machine] : [],
  );
  return checkRestore(own, restored, async (machine) => {
    const log = logs.get(machine);
    return log === undefined ? undefined : readFile(own, machine, log);
  });
}
