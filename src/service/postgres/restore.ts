import type { NodeDefinition } from '../../node/api/define-node.ts';
import type { Log } from '../../node/api/log.ts';
import { migrateLog } from '../../node/storage/format.ts';
import { stringifyExact } from '../../node/wire/exact-json.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import type { ActorProgram, ActorStorage } from '../actors/actor-storage.ts';
import { readBackup } from '../backup.ts';
import { BULK_TIMEOUT_MS, type Query } from './connection/database.ts';
import { REQUIRE_FLUSH } from './tables/lease.ts';
import {
  encodeHeader,
  ERASED_KEYS,
  KEY_MAPS,
  RESIDENT_MAPS,
  type StoreState,
  toActorRow,
  toEntryKey,
  toJsonb,
} from './tables/rows.ts';
import type { Tables } from './tables/schema.ts';

const PAGE_SIZE = 1000;

/**
 * Imports a backup, or the log of a data directory, unless the machine already has data in the database.
 *
 * @throws UsageError if the file is not a backup of this machine
 */
export async function restoreToPostgres(
  file: string,
  tables: Tables,
  { definition, program, log }: { definition: NodeDefinition; program: ActorProgram; log: Log },
): Promise<void> {
  if (!(await hasData(tables, tables.database.scan))) {
    const { actorStorage: storage, name, migrations } = program;
    let state: StoreState;
    try {
      const contents = readBackup(file, name);
      if (contents.missing !== undefined) log(contents.missing, 'warning');
      const snapshot = definition.restore?.(migrateLog(contents, migrations));
      const { applied } = JSON.parse(stringifyExact(snapshot));
      state = storage.store.restore(applied.state, applied.shape) as StoreState;
    } catch (error) {
      throw new UsageError(`Cannot restore ${file}: ${(error as Error).message}`);
    }
    if (await writeState(tables, storage, state)) {
      return log(`Restored ${file} (actors: ${state.actors.size})`);
    }
  }
  log(
    `Skipped restoring ${file}, because PostgreSQL already has data for "${definition.actors}". To start from the backup, use an empty schema.`,
  );
}

/** Returns whether the machine has ever stored an actor. */
async function hasData({ schema, machine }: Tables, query: Query): Promise<boolean> {
  const rows = await query<{ header: string | null; has_rows: boolean }>(
    `SELECT header, EXISTS (SELECT FROM ${schema}.actors WHERE machine = $1)
       OR EXISTS (SELECT FROM ${schema}.entries WHERE machine = $1) AS has_rows
     FROM ${schema}.machines WHERE machine = $1`,
    [machine],
  );
  return rows.some((row) => row.has_rows || JSON.parse(row.header ?? '{}').members?.lastGone > 0);
}

/** Writes a whole state in one transaction and fences the owner, if any. Returns `false` if the machine has data. */
function writeState(tables: Tables, storage: ActorStorage, state: StoreState): Promise<boolean> {
  const { database, schema, machine } = tables;
  return database.transaction(async (query) => {
    await query(
      `SELECT FROM ${schema}.machines WHERE machine = $1 FOR UPDATE`,
      [machine],
      BULK_TIMEOUT_MS,
    );
    if (await hasData(tables, query)) return false;
    const insert = async (table: string, columns: string, rows: unknown[]) => {
      while (rows.length > 0) {
        await query(
          `INSERT INTO ${schema}.${table} SELECT $1::text, ${columns} FROM jsonb_array_elements($2) AS item`,
          [machine, toJsonb(rows.splice(0, PAGE_SIZE))],
          BULK_TIMEOUT_MS,
        );
      }
    };
    const actors = state.actors.entries().map(([id, actor]) => toActorRow(storage, id, actor));
    await insert(
      'actors',
      'item->>0, item->>1, item->2, item->3, to_timestamp((item->>4)::float8 / 1000), item->>5',
      actors,
    );
    const entries = [...KEY_MAPS, ...RESIDENT_MAPS].flatMap((map) =>
      state[map]
        .entries()
        .map(([key, value]) => [toEntryKey(map, key), JSON.stringify([map, key, value])]),
    );
    const erasedKeys = state.erasure?.keys ?? {};
    if (Object.keys(erasedKeys).length > 0)
      entries.push([ERASED_KEYS, JSON.stringify([ERASED_KEYS, '', erasedKeys])]);
    await insert('entries', 'item->>0, item->>1', entries);
    await query(
      `UPDATE ${schema}.machines SET header = $2, owner = '', lease_until = '-infinity', seq = seq + 2
       WHERE machine = $1 RETURNING ${REQUIRE_FLUSH}`,
      [machine, encodeHeader(storage.store.version, state, { keysSwapped: false })],
    );
    return true;
  });
}
