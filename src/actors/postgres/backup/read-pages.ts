import { KEYS_PER_GENERATION } from '../../store/idempotency-keys.ts';
import type { BackupPage } from '../../backup/backup-pages.ts';
import { BULK_TIMEOUT_MS, type Query } from '../connection/database.ts';
import { IS_KEY_ENTRY } from '../tables/key-table.ts';
import type { Tables } from '../tables/schema.ts';

/** A page ends after this many rows or bytes. */
const PAGE_SIZE = 1000;
const PAGE_BYTES = 500_000;

/** The rows of one table that go into one map of the backup. */
interface PageSource {
  map: BackupPage['map'];
  table: 'actors' | 'entries' | 'idempotency_keys';
  /** An SQL condition, in which the table is named `stored`. */
  condition: string;
}

/** Yields the actors and the idempotency keys of a backup. `query` must see one snapshot. */
export async function* readPages(tables: Tables, query: Query) {
  const { schema, machine } = tables;
  // The time from which the newest keys fill one generation. If there are too few, every key is recent.
  const [oldestRecent] = await query<{ created_at: number }>(
    `SELECT created_at FROM ${schema}.idempotency_keys WHERE machine = $1 AND created_at IS NOT NULL
     ORDER BY created_at DESC OFFSET ${KEYS_PER_GENERATION - 1} LIMIT 1`,
    [machine],
  );
  const isRecent = `created_at >= ${Number(oldestRecent?.created_at ?? 0)}`;
  // This also matches an imported key that is stored as a digest. It appears twice, which is harmless.
  const isNotImported = `${IS_KEY_ENTRY} AND (SELECT true FROM ${schema}.idempotency_keys
    WHERE machine = $1 AND key = substr(stored.key, strpos(stored.key, ' ') + 1)) IS NULL`;
  const sources: PageSource[] = [
    { map: 'actors', table: 'actors', condition: 'true' },
    { map: 'keys', table: 'idempotency_keys', condition: isRecent },
    { map: 'keys', table: 'entries', condition: isNotImported },
    { map: 'earlierKeys', table: 'idempotency_keys', condition: `NOT ${isRecent}` },
  ];
  for (const source of sources) yield* readSource(tables, query, source);
}

/** Yields the rows of one source in the order of their primary key. */
async function* readSource(
  { schema, machine }: Tables,
  query: Query,
  { map, table, condition }: PageSource,
): AsyncGenerator<BackupPage> {
  const column = table === 'actors' ? 'id' : 'key';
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
    if (!last) return;
    yield { map, text: rows.map(toJsonMember).join(',') };
    after = last.key;
  }
}

/** Matches `["map","key",` and captures the key with its quotes. */
const MAP_AND_KEY = /^\["\w+",("[^"\\]*(?:\\.[^"\\]*)*"),/;

/** Converts `["map","key",value]` to `"key":value` without parsing the value. */
const toJsonMember = ({ data }: { data: string }) => data.slice(0, -1).replace(MAP_AND_KEY, '$1:');
