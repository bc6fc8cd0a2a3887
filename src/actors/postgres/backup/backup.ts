import { TransformStream, type TransformStreamDefaultController } from 'node:stream/web';
import { readPages } from './read-pages.ts';
import { RpcError } from '../../../node/api/rpc-error.ts';
import { createBackup } from '../../../replication/raft/backup.ts';
import type { ActorProgram } from '../../backend/actor-storage.ts';
import type { BackupPage, BackupPages } from '../../backup/backup-pages.ts';
import type { Backup } from '../../../service/backup/backup.ts';
import { IN_INDEX_ORDER } from '../connection/statement.ts';
import type { Query } from '../connection/database.ts';
import { readUnsharded } from '../shards/merge-shards.ts';
import { decodeState, ENGINE_VERSION, STATE_VERSION } from '../tables/header.ts';
import type { Tables } from '../tables/schema.ts';
import { QueueTimeoutError } from '../connection/database-error.ts';

/** How long a backup waits for its reader to take a page. The server would end the transaction after 30 seconds. */
const READER_TIMEOUT_MS = 25_000;

/**
 * Starts to read a consistent snapshot. Its transaction has its own connection and locks no rows. It
 * ends when the pages have been read or closed, when their reader stalls, or when `signal` aborts.
 *
 * @throws RpcError if the database is unavailable or another backup is in progress
 */
export async function startBackup(
  tables: Tables,
  program: ActorProgram,
  signal: AbortSignal,
): Promise<Backup & { pages: BackupPages }> {
  // Passes pages from the transaction to the backup's reader, one at a time.
  let controller: TransformStreamDefaultController<BackupPage>;
  const { readable, writable } = new TransformStream<BackupPage, BackupPage>({
    start: (started) => void (controller = started),
  });
  const writer = writable.getWriter();
  /** Fails both the reader and a pending write. */
  const fail = (reason: string) =>
    controller.error(new Error(`A backup was interrupted. ${reason}`));
  const onAbort = () => fail('The service is stopping.');
  signal.addEventListener('abort', onAbort);

  // The transaction continues after `onSnapshot`. From then on, only the pages report its errors.
  const runTransaction = async (onSnapshot: (snapshot: Backup['snapshot']) => void) => {
    try {
      await tables.database.transaction(async (query) => {
        await query(IN_INDEX_ORDER);
        onSnapshot(await readSnapshot(tables, query, program));
        for await (const page of readPages(tables, query)) {
          const timer = setTimeout(fail, READER_TIMEOUT_MS, 'Its client stopped reading.');
          await writer.write(page).finally(() => clearTimeout(timer));
        }
      }, 'REPEATABLE READ');
      await writer.close();
    } catch (error) {
      const text = describeFailure(error as Error | undefined);
      fail(text);
      throw new RpcError('temporarily-unavailable', text);
    } finally {
      signal.removeEventListener('abort', onAbort);
    }
  };
  const snapshot = await new Promise<Backup['snapshot']>((resolve, reject) => {
    runTransaction(resolve).catch(reject);
  });
  return { kind: program.name, snapshot, pages: readable.values() as BackupPages };
}

function describeFailure(error: Error | undefined): string {
  if (error instanceof QueueTimeoutError)
    return 'Another backup or a restore is in progress. Retry later.';
  return error?.message ?? ''; // A reader that cancels need not give a reason.
}

/** Reads everything except actors and idempotency keys. Both back ends use a Raft snapshot as the format. */
async function readSnapshot(tables: Tables, query: Query, program: ActorProgram) {
  const storage = program.actorStorage;
  const { header, entries } = await readUnsharded(tables, query);
  const { state } = decodeState(storage, header, entries);
  const versions = { engine: ENGINE_VERSION, service: STATE_VERSION };
  // PostgreSQL has no log, so the log position is a placeholder.
  const applied = { index: 1, term: 1, state, versions };
  return JSON.parse(JSON.stringify(createBackup(applied, storage.store)));
}
