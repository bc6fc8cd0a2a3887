import type { ActorsDefinition } from '../../../service/common/service-definition.ts';
import type { Log } from '../../../node/api/log.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import type { ActorProgram } from '../../backend/actor-storage.ts';
import type { BackupPages } from '../../backup/backup-pages.ts';
import { checkRestore, decodeBackup } from '../../backup/check-restore.ts';
import { withBackupFile } from '../../backup/paged-backup.ts';
import type { BackupContents } from '../../../service/backup/backup.ts';
import { DatabaseError } from '../connection/database-error.ts';
import { BULK_TIMEOUT_MS, type Query } from '../connection/database.ts';
import { checkShardCount, listShards } from '../tables/layout.ts';
import { readUnsharded } from '../shards/merge-shards.ts';
import { decodeState, encodeHeader, parseHeader } from '../tables/header.ts';
import { REQUIRE_FLUSH } from '../tables/lease.ts';
import { toJsonb } from '../tables/rows.ts';
import type { Tables } from '../tables/schema.ts';
import { listRowBatches, type RowBatch } from './row-batches.ts';

/** Each table's columns, and how an INSERT reads them from the machine `$1` and the JSON row `item`. */
const COLUMNS: Record<RowBatch['table'], string> = {
  actors: `(machine, id, status, value, context, changed_at, data)
    SELECT $1::text, item->>0, item->>1, item->2, item->3, to_timestamp((item->>4)::float8 / 1000), item->>5`,
  entries: '(machine, key, data) SELECT $1::text, item->>0, item->>1',
  // Backups record only the order of keys, newest first, so their retention period starts again.
  // Each key is dated one microsecond before the previous key, which preserves that order.
  idempotency_keys: `(machine, key, id, data, created_at)
    SELECT $1::text, item->>0, item->>1, item->>2, extract(epoch FROM now()) * 1000 - (item->>3)::float8 / 1000`,
};

interface RestoreOptions {
  definition: ActorsDefinition;
  program: ActorProgram;
  /** The number of shards that this process is configured with. */
  shardCount: number | undefined;
  log: Log;
}

/**
 * Imports a backup, or the log of a data directory, unless the machine has ever stored an actor in the database.
 *
 * @throws UsageError if the file is not a backup of this machine, or doesn't fit the other machines
 */
export async function restoreToPostgres(
  file: string,
  tables: Tables,
  options: RestoreOptions,
  signal: AbortSignal,
): Promise<void> {
  const { definition, log } = options;
  // This check only avoids reading the file. `writeState` repeats it under a lock.
  const { hasStoredActor } = await readMachine(tables, tables.database.scan);
  if (!hasStoredActor)
    await checkRestore(options, [tables.machine], (other) =>
      readStoredState(tables, other, options),
    );
  const actorCount = hasStoredActor ? undefined : await importFile(file, tables, options, signal);
  if (actorCount !== undefined) return log(`Restored ${file} (actors: ${actorCount})`);
  log(
    `Skipped restoring ${file}, because this schema has already stored actors of "${definition.actors}". To start from the backup, use an empty schema.`,
  );
}

/** Returns the result of `writeState`. An error that isn't the database's is blamed on the file. */
function importFile(file: string, tables: Tables, options: RestoreOptions, signal: AbortSignal) {
  const { program, shardCount, log } = options;
  const storage = program.actorStorage;
  const importContents = (contents: BackupContents, pages?: BackupPages) => {
    if (contents.missing !== undefined) log(contents.missing, 'warning');
    const state = decodeBackup(contents, options);
    const header = encodeHeader(state, {});
    return writeState(tables, shardCount, header, listRowBatches(storage, state, pages), signal);
  };
  return withBackupFile(file, program.name, importContents).catch((error: Error) => {
    if (error instanceof DatabaseError || signal.aborted) throw error;
    throw new UsageError(`Cannot restore ${file}: ${error.message}`);
  });
}

/** Returns the state of another machine in the schema without its actors, unless it has never had one. */
function readStoredState(own: Tables, machine: string, { program }: RestoreOptions) {
  const tables = { ...own, machine, leaseName: machine };
  return own.database.transaction(async (query) => {
    if (!(await readMachine(tables, query)).hasStoredActor) return undefined;
    const { header, entries } = await readUnsharded(tables, query);
    return decodeState(program.actorStorage, header, entries).state;
  }, 'REPEATABLE READ');
}

/** Reads the rows of a machine and of its shards. */
async function readMachine(tables: Tables, query: Query, lock: '' | 'FOR UPDATE' = '') {
  const { schema, machine } = tables;
  const readRows = (names: string[]) =>
    query<{ header: string | null; is_leased: boolean }>(
      `SELECT header, lease_until > clock_timestamp() AS is_leased FROM ${schema}.machines
       WHERE machine = ANY ($1) ${lock}`,
      [names],
      BULK_TIMEOUT_MS,
    );
  const [machineRow] = await readRows([machine]);
  const header = machineRow?.header ?? null;
  const shards = listShards(tables, parseHeader(header).shards);
  const leaseNames = shards.map(({ leaseName }) => leaseName);
  const leases = await readRows(leaseNames);
  const actors = await query(`SELECT FROM ${schema}.actors WHERE machine = $1 LIMIT 1`, [machine]);
  // Without this, a restart with `--restore` would bring back actors that users have deleted.
  const hasDeletedActor = leases.some(
    (row) => (parseHeader(row.header).members?.lastGone ?? 0) > 0,
  );
  return {
    header,
    leaseNames,
    isRunning: leases.some((row) => row.is_leased),
    hasStoredActor: actors.length > 0 || hasDeletedActor,
  };
}

/**
 * Writes a whole state, without shards, in one transaction. It also fences the owners, if any.
 *
 * @returns the number of actors, or `undefined` if the machine has stored an actor
 */
function writeState(
  tables: Tables,
  shardCount: number | undefined,
  header: string,
  batches: AsyncIterable<RowBatch>,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { database, schema, machine } = tables;
  return database.transaction(async (query) => {
    const current = await readMachine(tables, query, 'FOR UPDATE');
    if (current.hasStoredActor) return undefined;
    // A running process would keep using its own number of shards.
    if (current.isRunning) checkShardCount(machine, current.header, shardCount);
    // Removes what an empty service left behind, including the rows of its shards.
    await query(
      `DELETE FROM ${schema}.entries WHERE machine = ANY ($2);
       DELETE FROM ${schema}.machines WHERE machine = ANY ($2) AND machine <> $1`,
      [machine, current.leaseNames],
    );
    let actorCount = 0;
    for await (const { table, rows } of batches) {
      signal.throwIfAborted();
      if (table === 'actors') actorCount += rows.length;
      // A key can occur twice, with its newer record first.
      await query(
        `INSERT INTO ${schema}.${table} ${COLUMNS[table]} FROM jsonb_array_elements($2) AS item
         ${table === 'actors' ? '' : 'ON CONFLICT DO NOTHING'}`,
        [machine, toJsonb(rows)],
        BULK_TIMEOUT_MS,
      );
    }
    // Like a takeover, this advances `seq`, so a running owner's next write fails.
    await query(
      `UPDATE ${schema}.machines SET header = $2, owner = '', lease_until = '-infinity', seq = seq + 2
       WHERE machine = $1 RETURNING ${REQUIRE_FLUSH}`,
      [machine, header],
    );
    return actorCount;
  });
}
