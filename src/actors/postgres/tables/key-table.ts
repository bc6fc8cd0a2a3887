import { ERASED_ID, type KeyDigest, KEYS_PER_GENERATION } from '../../store/idempotency-keys.ts';
import { BULK_TIMEOUT_MS, type Query } from '../connection/database.ts';
import { GENERATED_KEY_PREFIX } from '../../../service/common/unique-id.ts';
import { IN_INDEX_ORDER } from '../connection/statement.ts';
import { toRowKey } from '../../state/row-key.ts';
import { selectShards } from './layout.ts';
import { KEY_MAPS, parseKeyAndValue, toEntryKey, toJsonb, toKeyRow } from './rows.ts';
import type { Tables } from './schema.ts';

/*
 * The `idempotency_keys` table has one row for each key that is retained. Its `data` is
 * `[map, key, digest]`. For the forms of the key and the digest, see `idempotency-keys.ts`. The
 * keys that earlier releases stored in `entries` are imported after a takeover, and then deleted there.
 *
 * The record of a retried event that no transition handled is provisional: any other record with
 * the same key replaces it.
 */

/** Rows per statement when keys are imported or expired. */
const PAGE_SIZE = 5000;

/** This many keys never expire. They include every key that `entries` can hold, so an erasure finds it. */
const RETAINED_KEYS = 2 * KEYS_PER_GENERATION + 10_000;

/** An `orphaned_at` that makes the next erasure pass delete a missing actor's keys. */
const BEFORE_EVERY_PASS = 0;

/** An SQL regular expression that matches the `data` of an unhandled event. See `encodeUnhandledDigest`. */
const UNHANDLED_DATA = `'"![0-9.]+ [^"]+"]$'`;

/** Selects the rows of `entries` that hold an idempotency key. */
export const IS_KEY_ENTRY = `(starts_with(data, '["keys",') OR starts_with(data, '["earlierKeys",'))`;

/** Returns where the `entries` table can hold these keys. */
export const getEntryKeys = (keys: readonly string[]) =>
  keys.flatMap((key) => KEY_MAPS.map((map) => toEntryKey(map, key)));

/** Returns the digests of the keys that are stored, including the keys that are only in `entries`. */
export async function readKeys({ database, schema, machine }: Tables, keys: readonly string[]) {
  // A key can have several rows, and the map keeps the last one. The records of unhandled events come
  // first, in the order of their expiry times, so any other record wins.
  const rows = await database.read<{ data: string }>(
    `SELECT data FROM (
       SELECT data FROM ${schema}.idempotency_keys WHERE machine = $1 AND key = ANY ($2)
       UNION ALL SELECT data FROM ${schema}.entries WHERE machine = $1 AND key = ANY ($3)
     ) AS found ORDER BY data ~ ${UNHANDLED_DATA} DESC, substring(data from '"!(.*)')`,
    [machine, keys.map(toRowKey), getEntryKeys(keys)],
  );
  return new Map(rows.map(parseKeyAndValue<KeyDigest>));
}

/**
 * Copies the keys that are only in `entries` into `idempotency_keys`. It yields after each page.
 *
 * @param erased the keys of deleted actors, which that release had set aside for erasure
 */
export async function* importKeys(
  tables: Tables,
  erased: Record<string, KeyDigest>,
  now: number,
  query = tables.database.scan,
) {
  const erasedKeys = Object.entries(erased);
  while (erasedKeys.length > 0) {
    const keys = erasedKeys.splice(0, PAGE_SIZE);
    await insertKeys(tables, query, keys, { createdAt: now, orphanedAt: BEFORE_EVERY_PASS });
    yield;
  }
  for await (const rows of readEntries(tables, query, IS_KEY_ENTRY, PAGE_SIZE)) {
    const keys = rows.map(parseKeyAndValue<KeyDigest>);
    await insertKeys(tables, query, keys, { createdAt: now, orphanedAt: null });
    yield;
  }
}

/** Deletes the keys in `entries`, which must have been imported. It yields after each page. */
export async function* deleteKeyEntries(tables: Tables) {
  const { database, schema, leaseName } = tables;
  for await (const rows of readEntries(tables, database.scan, IS_KEY_ENTRY, PAGE_SIZE)) {
    if (rows.length === 0) return;
    const statement = `DELETE FROM ${schema}.entries WHERE machine = $1 AND key = ANY ($2)`;
    await database.scan(statement, [leaseName, rows.map(({ key }) => key)], BULK_TIMEOUT_MS);
    yield;
  }
}

/** Yields the rows of `entries` that meet an SQL condition, one page at a time. */
export async function* readEntries(tables: Tables, query: Query, condition: string, size: number) {
  let after: string | undefined = '';
  while (after !== undefined) {
    const rows: { key: string; data: string }[] = await query(
      `${IN_INDEX_ORDER} SELECT key, data FROM ${tables.schema}.entries WHERE machine = $1 AND key > $2 AND ${condition}
       ORDER BY key LIMIT ${size}`,
      [tables.leaseName, after],
      BULK_TIMEOUT_MS,
    );
    yield rows;
    after = rows[size - 1]?.key; // Only a full page has a next page.
  }
}

/**
 * Repeating this is harmless, because it replaces only an erased key or the record of an unhandled
 * event. If a key is in both generations, DISTINCT ON likewise prefers the other record.
 */
export async function insertKeys(
  { schema, machine }: Tables,
  query: Query,
  keys: [key: string, digest: KeyDigest][],
  { createdAt, orphanedAt }: { createdAt: number; orphanedAt: number | null },
): Promise<void> {
  const rows = keys.map(([key, digest]) => toKeyRow('keys', key, digest));
  await query(
    `INSERT INTO ${schema}.idempotency_keys AS stored (machine, key, id, data, created_at, orphaned_at)
     SELECT DISTINCT ON (item->>0) $1::text, item->>0, item->>1, item->>2, $3::float8, $4::float8
     FROM jsonb_array_elements($2) AS item ORDER BY item->>0, item->>2 ~ ${UNHANDLED_DATA}
     ON CONFLICT (machine, key) DO UPDATE SET (data, created_at) = (excluded.data, excluded.created_at)
     WHERE stored.data ~ ${UNHANDLED_DATA} OR stored.id = '${ERASED_ID}'`,
    [machine, toJsonb(rows), createdAt, orphanedAt],
    BULK_TIMEOUT_MS,
  );
}

/** Returns the time at which the oldest key was stored, or `-Infinity` if there is none. */
export async function readOldestKeyTime({ database, schema, machine }: Tables): Promise<number> {
  const [row] = await database.read<{ time: number | null }>(
    `SELECT min(created_at) AS time FROM ${schema}.idempotency_keys WHERE machine = $1`,
    [machine],
  );
  return Number(row?.time ?? -Infinity);
}

/** Returns the length of a shard's keys since a time that a caller chose, or that may have no actor. */
export async function measureKeys(tables: Tables, since: number): Promise<number> {
  const [row] = await tables.database.scan<{ length: string | null }>(
    `SELECT sum(octet_length(data)) AS length FROM ${tables.schema}.idempotency_keys
     WHERE machine = $1 AND created_at >= $2 AND ${selectShards([tables])}
       AND (strpos(data, $3) = 0 OR data ~ ${UNHANDLED_DATA})`,
    [tables.machine, since, `,\\"${GENERATED_KEY_PREFIX}`],
    BULK_TIMEOUT_MS,
  );
  return Number(row?.length ?? 0);
}

/** Deletes the keys that were written before a time, except the latest ones. It yields after each statement. */
export async function* expireKeys({ database, schema, machine }: Tables, before: number) {
  const table = `${schema}.idempotency_keys`;
  // Finds nothing if there are few keys. The subquery skips the long offset if no key has expired.
  const [oldestRetained] = await database.scan<{ created_at: number }>(
    `SELECT created_at FROM ${table} WHERE machine = $1 AND created_at IS NOT NULL
       AND (SELECT min(created_at) FROM ${table} WHERE machine = $1) < $2
     ORDER BY created_at DESC OFFSET ${RETAINED_KEYS} LIMIT 1`,
    [machine, before],
    BULK_TIMEOUT_MS,
  );
  if (!oldestRetained) return;
  for (;;) {
    // SKIP LOCKED leaves a key that a commit is writing for the next run.
    const deleted = await database.scan(
      `DELETE FROM ${table} WHERE ctid = ANY (ARRAY(
         SELECT ctid FROM ${table} WHERE machine = $1 AND created_at < $2
         ORDER BY created_at LIMIT ${PAGE_SIZE} FOR UPDATE SKIP LOCKED
       )) RETURNING true`,
      [machine, Math.min(before, Number(oldestRetained.created_at))],
      BULK_TIMEOUT_MS,
    );
    yield;
    if (deleted.length < PAGE_SIZE) return;
  }
}
