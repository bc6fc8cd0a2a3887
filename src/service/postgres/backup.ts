import { TransformStream, type TransformStreamDefaultController } from 'node:stream/web';
import type { NodeDefinition } from '../../node/api/define-node.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import type { ActorProgram } from '../actors/actor-storage.ts';
import type { BackupPage, BackupPages } from '../backup-pages.ts';
import type { Backup } from '../backup.ts';
import { IN_INDEX_ORDER } from './connection/statement.ts';
import { BULK_TIMEOUT_MS, type Query } from './connection/database.ts';
import { ENGINE_VERSION } from './node-status.ts';
import { readUnsharded } from './shards/merge-shards.ts';
import { IS_KEY_ENTRY } from './tables/key-table.ts';
import { decodeState, getDataPrefix, KEY_MAPS, KEYS_PER_GENERATION } from './tables/rows.ts';
import type { Tables } from './tables/schema.ts';

/** A page ends after this many rows or bytes. */
const PAGE_SIZE = 1000;
const PAGE_BYTES = 500_000;

/** How long a backup waits for its reader to take a page. The server would end the transaction after 30 seconds. */
const READER_TIMEOUT_MS = 25_000;

/**
 * Starts to read a consistent snapshot. Its transaction has its own connection and locks no rows. It
 * ends when the pages have been read or closed, when their reader stalls, or when `signal` aborts.
 *
 * @throws RpcError if the database is unavailable or another backup is in progress
 */
export function startBackup(
  tables: Tables,
  { definition, program }: { definition: NodeDefinition; program: ActorProgram },
  signal: AbortSignal,
): Promise<Backup> {
  const { actorStorage: storage, name: kind } = program;
  let controller: TransformStreamDefaultController<BackupPage>;
  const { readable, writable } = new TransformStream<BackupPage, BackupPage>({
    start: (started) => void (controller = started),
  });
  const writer = writable.getWriter();
  const fail = (reason: string) =>
    controller.error(new Error(`A backup was interrupted. ${reason}`));
  const onAbort = () => fail('The service is stopping.');
  signal.addEventListener('abort', onAbort);
  return new Promise((resolve, reject) => {
    const read = async (query: Query) => {
      await query(IN_INDEX_ORDER);
      const { header, entries } = await readUnsharded(tables, query);
      const { state, notes } = decodeState(storage, header, entries);
      // Both back ends use the same backup format: a Raft snapshot.
      const versions = { engine: ENGINE_VERSION, service: storage.store.version };
      const context = { applied: { index: 1, term: 1, state, versions } };
      const snapshot = JSON.parse(JSON.stringify(definition.backup?.({ context } as never)));
      resolve({ kind, snapshot, pages: readable.values() as BackupPages });
      for await (const page of readPages(tables, query, notes.keysSwapped)) {
        const timer = setTimeout(fail, READER_TIMEOUT_MS, 'Its client stopped reading.');
        await writer.write(page).finally(() => clearTimeout(timer));
      }
    };
    tables.database
      .transaction(read, 'REPEATABLE READ')
      .then(() => writer.close())
      .catch((error: Error | undefined) => {
        const { message = '' } = error ?? {}; // A reader that cancels need not give a reason.
        const isBusy = message.includes('behind other statements');
        const text = isBusy ? 'Another backup or a restore is in progress. Retry later.' : message;
        reject(new RpcError('temporarily-unavailable', text));
        fail(text);
      })
      .finally(() => signal.removeEventListener('abort', onAbort));
  });
}

type PageSource = [map: BackupPage['map'], table: string, column: string, condition: string];

/** Lists where the idempotency keys are, the recent ones first. */
async function listKeySources(
  { schema, machine }: Tables,
  query: Query,
  keysSwapped: boolean,
): Promise<PageSource[]> {
  const [{ mirrored, since } = {}] = await query<{ mirrored?: boolean; since?: number | null }>(
    `SELECT EXISTS (SELECT FROM ${schema}.entries WHERE machine = $1 AND ${IS_KEY_ENTRY}) AS mirrored,
       (SELECT created_at FROM ${schema}.idempotency_keys WHERE machine = $1 AND created_at IS NOT NULL
        ORDER BY created_at DESC OFFSET ${KEYS_PER_GENERATION - 1} LIMIT 1) AS since`,
    [machine],
  );
  if (!mirrored) {
    // Shards keep no generations in `entries`.
    const isRecent = `created_at >= ${Number(since)}`;
    return [
      ['keys', 'idempotency_keys', 'key', isRecent],
      ['earlierKeys', 'idempotency_keys', 'key', `NOT ${isRecent}`],
    ];
  }
  const [current, earlier] = keysSwapped ? [KEY_MAPS[1], KEY_MAPS[0]] : KEY_MAPS;
  // This misses keys that are stored as a digest. They appear twice, which is harmless.
  const isOlder = KEY_MAPS.map(
    (map) =>
      `(SELECT true FROM ${schema}.entries WHERE machine = $1 AND key = '${map} ' || stored.key) IS NULL`,
  ).join(' AND ');
  return [
    ['keys', 'entries', 'key', `starts_with(data, '${getDataPrefix(current)}')`],
    ['earlierKeys', 'entries', 'key', `starts_with(data, '${getDataPrefix(earlier)}')`],
    ['earlierKeys', 'idempotency_keys', 'key', isOlder],
  ];
}

async function* readPages(tables: Tables, query: Query, keysSwapped: boolean) {
  const { schema, machine } = tables;
  const actors: PageSource = ['actors', 'actors', 'id', 'true'];
  for (const [map, table, column, condition] of [
    actors,
    ...(await listKeySources(tables, query, keysSwapped)),
  ]) {
    for (let after = ''; ;) {
      const rows = await query<{ key: string; data: string }>(
        `SELECT key, data FROM (
           SELECT *, sum(octet_length(data)) OVER (ORDER BY key) - octet_length(data) AS start FROM (
             SELECT ${column} AS key, data FROM ${schema}.${table} AS stored
             WHERE machine = $1 AND ${column} > $2 AND ${condition} ORDER BY ${column} LIMIT ${PAGE_SIZE}
           ) AS matches
         ) AS measured WHERE start < ${PAGE_BYTES} ORDER BY key`,
        [machine, after],
        BULK_TIMEOUT_MS,
      );
      const last = rows.at(-1);
      if (!last) break;
      yield { map, text: rows.map(toMember).join(',') };
      after = last.key;
    }
  }
}

/** Converts `["map","key",value]` to `"key":value` without parsing the value. */
const toMember = ({ data }: { data: string }) =>
  data.slice(0, -1).replace(/^\["\w+",("[^"\\]*(?:\\.[^"\\]*)*"),/, '$1:');
