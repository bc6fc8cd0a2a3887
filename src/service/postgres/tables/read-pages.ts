import type { BackupPage } from '../../backup-pages.ts';
import { BULK_TIMEOUT_MS, type Query } from '../connection/database.ts';
import { IS_KEY_ENTRY } from './key-table.ts';
import { getDataPrefix, getKeyGenerations, KEY_MAPS, KEYS_PER_GENERATION } from './rows.ts';
import type { Tables } from './schema.ts';

/** A page ends after this many rows or bytes. */
const PAGE_SIZE = 1000;
const PAGE_BYTES = 500_000;

type PageSource = [map: BackupPage['map'], table: string, column: string, condition: string];

/** Lists where the idempotency keys are, the recent ones first. */
async function listKeySources(
  { schema, machine }: Tables,
  query: Query,
  keysSwapped: boolean,
): Promise<PageSource[]> {
  // `since` is the time from which the newest keys fill one generation, or NULL if there are too few.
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
  const { current, earlier } = getKeyGenerations(keysSwapped);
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

/** Yields the actors and the idempotency keys of a backup. `query` must see one snapshot. */
export async function* readPages(tables: Tables, query: Query, keysSwapped: boolean) {
  const { schema, machine } = tables;
  const actors: PageSource = ['actors', 'actors', 'id', 'true'];
  const sources = [actors, ...(await listKeySources(tables, query, keysSwapped))];
  for (const [map, table, column, condition] of sources) {
    let after = '';
    for (;;) {
      // `start` is the size of the preceding rows, so a page has at least one row, however large.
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
