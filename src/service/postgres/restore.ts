import type { NodeDefinition } from '../../node/api/define-node.ts';
import type { Log } from '../../node/api/log.ts';
import { migrateLog } from '../../node/storage/format.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import type { ActorProgram, ActorStorage } from '../actors/actor-storage.ts';
import type { PersistedActor } from '../actors/system/persisted-actor.ts';
import { type BackupPages, PAGED_MAPS, type PagedMap, parsePage } from '../backup-pages.ts';
import { type BackupContents, withBackupFile } from '../backup.ts';
import { DatabaseError } from './connection/database-error.ts';
import { BULK_TIMEOUT_MS, type Query } from './connection/database.ts';
import { checkShardCount, listShards } from './shards/layout.ts';
import { REQUIRE_FLUSH } from './tables/lease.ts';
import {
  ERASED_KEYS,
  KEYS_PER_GENERATION,
  RESIDENT_MAPS,
  type StoreState,
  toActorRow,
  toEntryKey,
  toJsonb,
  toKeyRow,
} from './tables/rows.ts';
import type { Tables } from './tables/schema.ts';
import { encodeHeader, parseHeader } from './tables/header.ts';

/** Rows per statement, for the entries that are in memory. */
const PAGE_SIZE = 1000;

/** How each table's columns after `machine` are read from a row as JSON. See `toActorRow` and `toKeyRow`. */
const COLUMNS = {
  actors: 'item->>0, item->>1, item->2, item->3, to_timestamp((item->>4)::float8 / 1000), item->>5',
  entries: 'item->>0, item->>1',
  // Backups record only the order of keys, newest first, so their retention period starts again.
  // Each key is dated one microsecond before the previous key, which preserves that order.
  idempotency_keys:
    'item->>0, item->>1, item->>2, extract(epoch FROM now()) * 1000 - (item->>3)::float8 / 1000',
};

interface RestoreOptions {
  definition: NodeDefinition;
  program: ActorProgram;
  /** The number of shards that this process is configured with. */
  shardCount: number | undefined;
  log: Log;
}

type Rows = [table: keyof typeof COLUMNS, rows: unknown[]];

/**
 * Imports a backup, or the log of a data directory, unless the machine has ever stored an actor in the database.
 *
 * @throws UsageError if the file is not a backup of this machine
 */
export async function restoreToPostgres(
  file: string,
  tables: Tables,
  { definition, program, shardCount, log }: RestoreOptions,
  signal: AbortSignal,
): Promise<void> {
  const storage = program.actorStorage;
  const restore = (contents: BackupContents, pages?: BackupPages) => {
    if (contents.missing !== undefined) log(contents.missing, 'warning');
    const snapshot = definition.restore?.(migrateLog(contents, program.migrations));
    const { applied } = JSON.parse(JSON.stringify(snapshot));
    if (applied.versions.service > storage.store.version)
      throw new UsageError('A newer release wrote it. Upgrade maelstate.');
    const state = storage.store.restore(applied.state, applied.shape) as StoreState;
    const header = encodeHeader(storage.store.version, state, { keysSwapped: false });
    return writeState(tables, shardCount, header, listRows(storage, state, pages), signal);
  };
  if (!(await readMachine(tables, tables.database.scan)).hasStoredActor) {
    const count = await withBackupFile(file, program.name, restore).catch((error: Error) => {
      if (error instanceof DatabaseError || signal.aborted) throw error;
      throw new UsageError(`Cannot restore ${file}: ${error.message}`);
    });
    if (count !== undefined) return log(`Restored ${file} (actors: ${count})`);
  }
  log(
    `Skipped restoring ${file}, because this schema has already stored actors of "${definition.actors}". To start from the backup, use an empty schema.`,
  );
}

/** Reads the rows of a machine and of its shards. */
async function readMachine(tables: Tables, query: Query, lock = '') {
  const { schema, machine } = tables;
  const readRows = (names: string[]) =>
    query<{ header: string | null; is_leased: boolean }>(
      `SELECT header, lease_until > clock_timestamp() AS is_leased FROM ${schema}.machines
       WHERE machine = ANY ($1) ${lock}`,
      [names],
      BULK_TIMEOUT_MS,
    );
  const [{ header = null } = {}] = await readRows([machine]);
  const shardCount = parseHeader(header).shards;
  const leaseNames = listShards(tables, shardCount).map(({ leaseName }) => leaseName);
  const leases = await readRows(leaseNames);
  const actors = await query(`SELECT FROM ${schema}.actors WHERE machine = $1 LIMIT 1`, [machine]);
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
  batches: AsyncIterable<Rows>,
  signal: AbortSignal,
) {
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
    for await (const [table, rows] of batches) {
      signal.throwIfAborted();
      if (table === 'actors') actorCount += rows.length;
      // A key can occur twice, with its newer record first.
      await query(
        `INSERT INTO ${schema}.${table} SELECT $1::text, ${COLUMNS[table]} FROM jsonb_array_elements($2) AS item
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

/** Yields the rows of a backup in batches. The newest idempotency keys also go into `entries`. */
async function* listRows(
  storage: ActorStorage,
  state: StoreState,
  pages?: BackupPages,
): AsyncGenerator<Rows> {
  /** How many more keys each generation in `entries` can hold. */
  const room = { keys: KEYS_PER_GENERATION, earlierKeys: KEYS_PER_GENERATION };
  let keyCount = 0;
  function* toRows(map: PagedMap, entries: [string, unknown][]): Generator<Rows> {
    if (map === 'actors') {
      yield [map, entries.map(([id, actor]) => toActorRow(storage, id, actor as PersistedActor))];
      return;
    }
    yield [
      'idempotency_keys',
      entries.map(([key, digest]) => [...toKeyRow(map, key, digest as string), keyCount++]),
    ];
    if (room[map] > 0) yield toEntryRows(map, entries.slice(0, room[map]));
    room[map] -= entries.length;
  }
  for (const map of PAGED_MAPS) for (const page of paginate(state[map])) yield* toRows(map, page);
  for await (const page of pages ?? []) yield* toRows(page.map, parsePage(page));
  for (const map of RESIDENT_MAPS)
    for (const page of paginate(state[map])) yield toEntryRows(map, page);
  const erasedKeys = state.erasure?.keys ?? {};
  if (Object.keys(erasedKeys).length > 0)
    yield ['entries', [[ERASED_KEYS, JSON.stringify([ERASED_KEYS, '', erasedKeys])]]];
}

const toEntryRows = (map: string, entries: [string, unknown][]): Rows => [
  'entries',
  entries.map(([key, value]) => [toEntryKey(map, key), JSON.stringify([map, key, value])]),
];

function* paginate(map: { entries(): [string, unknown][] }) {
  const entries = map.entries();
  for (let start = 0; start < entries.length; start += PAGE_SIZE)
    yield entries.slice(start, start + PAGE_SIZE);
}
