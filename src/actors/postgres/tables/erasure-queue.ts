import { getSlot, SLOT_COUNT } from '../../state/slot.ts';
import {
  ERASED_ID,
  getActorKeyPrefix,
  getKeyActorId,
  type KeyDigest,
  outlastsErasure,
  toErasedKey,
} from '../../store/idempotency-keys.ts';
import { GENERATED_KEY_PREFIX } from '../../../service/common/unique-id.ts';
import { BULK_TIMEOUT_MS } from '../connection/database.ts';
import { IN_INDEX_ORDER } from '../connection/statement.ts';
import { getShardPosition, selectShards } from './layout.ts';
import { getEntryKeys, insertKeys } from './key-table.ts';
import { toRowKey } from '../../state/row-key.ts';
import { parseData, parseKeyAndValue, toJsonb } from './rows.ts';
import type { ShardTables, Tables } from './schema.ts';

/*
 * The erasure queue lists the IDs of missing actors that may still have idempotency keys, so that an
 * erasure reads only those keys. It needs no separate table: its rows are in `idempotency_keys`,
 * under the name `MACHINE#deleted`, where builds without the queue don't look.
 *
 * - `key` is the actor's slot as one hexadecimal digit and then its ID, so each shard reads its own ranges.
 * - `data` is the ID as JSON.
 * - `orphaned_at` identifies the first erasure pass since the deletion, if there has been one.
 *
 * The header's `erasureQueueToken` is the fencing token of the last owner that added all deleted actors
 * to the queue. After a build without the queue was the owner, the
 * next owner scans all keys once in the background and adds the missing actors.
 */

/** Rows per statement. */
const PAGE_SIZE = 5000;

const getQueueName = (machine: string) => `${machine}#deleted`;

/** The first character of the queue's keys for the actors in a slot. */
const getSlotPrefix = (slot: number) => slot.toString(16);

/** Returns the rows of the queue for `buildEnqueue`: `key`, `id`, `data`, and `orphaned_at`. */
export const toQueueRows = (ids: Iterable<[id: string, markedAt?: number | null]>) =>
  toJsonb(
    Array.from(ids, ([id, markedAt]) => {
      const rowId = toRowKey(id);
      return [getSlotPrefix(getSlot(id)) + rowId, rowId, JSON.stringify(id), markedAt];
    }),
  );

/**
 * Returns an INSERT statement that ends in its FROM clause. `$1` is the machine, and `rows` is a
 * placeholder. `created_at` is NULL, so the retention period of keys doesn't apply to the queue.
 */
export const buildEnqueue = (schema: string, rows: string) =>
  `INSERT INTO ${schema}.idempotency_keys (machine, key, id, data, created_at, orphaned_at)
   SELECT $1 || '${getQueueName('')}', item->>0, item->>1, item->>2, NULL, (item->>3)::float8
   FROM jsonb_array_elements(${rows}) AS item`;

/** Returns an SQL condition on an ID column. Unlike NOT EXISTS, it can't be planned as a join. */
const isActorMissing = (schema: string, id: string) =>
  `(SELECT true FROM ${schema}.actors WHERE machine = $1 AND id = ${id}) IS NULL`;

/**
 * Reads all idempotency keys, and queues the missing actors of these shards. This is needed after a
 * restore, or after a release without the queue was the owner. It yields after each page.
 */
export async function* fillErasureQueue(shards: ShardTables) {
  const [{ database, schema, machine }] = shards;
  let after: string | null = '';
  while (after !== null) {
    type Page = { last: string | null; missing: [data: string, markedAt: number | null][] | null };
    // Returns one key of each missing actor in the page. A release without the queue marks the keys
    // themselves in its first pass, so an actor counts as marked if all of those keys are.
    const [page]: Page[] = await database.scan(
      `${IN_INDEX_ORDER} WITH page AS MATERIALIZED (
         SELECT key, id, data, orphaned_at FROM ${schema}.idempotency_keys
         WHERE machine = $1 AND key > $2 ORDER BY key LIMIT ${PAGE_SIZE}
       ), owners AS MATERIALIZED (
         SELECT id, min(data COLLATE "C") AS data,
           CASE WHEN every(orphaned_at IS NOT NULL) THEN max(orphaned_at) END AS marked_at
         FROM page GROUP BY id
       )
       SELECT (SELECT max(key) FROM page) AS last, json_agg(json_build_array(data, marked_at)) AS missing
       FROM owners WHERE ${selectShards(shards)} AND ${isActorMissing(schema, 'owners.id')}`,
      [machine, after],
      BULK_TIMEOUT_MS,
    );
    after = page?.last ?? null;
    if (page?.missing) {
      const rows = toQueueRows(
        page.missing.map(([data, markedAt]) => [getKeyActorId(parseData({ data })[1]), markedAt]),
      );
      const insert = `${buildEnqueue(schema, '$2')} ON CONFLICT DO NOTHING`;
      await database.scan(insert, [machine, rows], BULK_TIMEOUT_MS);
    }
    yield;
  }
}

/**
 * Runs one erasure pass over a shard's queue, and yields after each statement. A pass marks the
 * deleted actors, whose keys still deduplicate retries, and erases the actors that an earlier pass marked.
 *
 * @param passAt identifies the pass, so that repeating it has no further effect
 * @param isFinal whether to erase unmarked actors too
 */
export async function* eraseKeys(tables: Tables, passAt: number, isFinal: boolean) {
  const { index, count } = getShardPosition(tables);
  for (let slot = index; slot < SLOT_COUNT; slot += count)
    yield* eraseSlot(tables, slot, passAt, isFinal);
}

/** Runs the pass over one slot's rows. A row leaves the queue only after its actor's keys are gone. */
async function* eraseSlot(tables: Tables, slot: number, passAt: number, isFinal: boolean) {
  const { database, schema, machine } = tables;
  const table = `${schema}.idempotency_keys`;
  const queue = getQueueName(machine);
  const prefix = getSlotPrefix(slot);
  const end = String.fromCharCode(prefix.charCodeAt(0) + 1); // The first key after the slot's keys.
  let after: string | undefined = prefix;
  while (after !== undefined) {
    // `page` has the marks from before the update, so only a final pass erases what it has just marked.
    // It skips an actor with a later generated key, which `keysErasedAt` doesn't cover. `+ 0` avoids an index.
    const rows: { key: string; data: string; is_due: boolean }[] = await database.scan(
      `${IN_INDEX_ORDER} WITH page AS MATERIALIZED (
         SELECT ctid AS row_id, key, data, orphaned_at FROM ${table}
         WHERE machine = $1 AND key > $2 AND key < $3 ORDER BY key LIMIT ${PAGE_SIZE}
       ), marked AS (
         UPDATE ${table} SET orphaned_at = $4
         WHERE ctid = ANY (ARRAY(SELECT row_id FROM page WHERE orphaned_at IS NULL))
       )
       SELECT key, data, orphaned_at < $4 OR $5 AND (
         SELECT true FROM ${table} WHERE machine = $6 AND key > '[' || page.data || $7
           AND key < '[' || page.data || $7 || '~' AND created_at + 0 > $4 LIMIT 1
       ) IS NULL AS is_due FROM page ORDER BY key`,
      [queue, after, end, passAt, isFinal, machine, `,"${GENERATED_KEY_PREFIX}`],
      BULK_TIMEOUT_MS,
    );
    after = rows[PAGE_SIZE - 1]?.key;
    const due = rows.filter((row) => row.is_due);
    if (due.length > 0) {
      const ids = due.map(({ data }) => JSON.parse(data) as string);
      yield* deleteKeys(tables, ids, passAt);
      // If an actor was deleted again in the meantime, that commit removed its mark.
      await database.scan(
        `DELETE FROM ${table} WHERE machine = $1 AND key = ANY ($2) AND orphaned_at IS NOT NULL`,
        [queue, due.map(({ key }) => key)],
        BULK_TIMEOUT_MS,
      );
    }
    yield;
  }
}

/** Returns an SQL expression for an actor's `beganAt`. It is NULL if the actor is missing. */
const selectBeganAt = (schema: string, id: string) =>
  `(SELECT coalesce(substring(data from '"beganAt":([0-9.]+)'), '') FROM ${schema}.actors
    WHERE machine = $1 AND id = ${id})`;

/** Returns an SQL condition for a key whose actor is missing, or that `isOfEarlierActor`. */
const isOrphan = (beganAt: string) =>
  `(${beganAt} IS NULL OR strpos(data, ',\\"${GENERATED_KEY_PREFIX}') = 0
    AND substring(data from ' ([0-9.]+)"]$') <> nullif(${beganAt}, ''))`;

/**
 * Deletes the idempotency keys of the deleted actors with these IDs, and stores digests of the keys that
 * callers chose. A key starts with `["ID",`, so an actor's keys are adjacent in the primary key. Only
 * keys that exceed 400 characters together with their actor's ID must be searched. See `toRowKey`.
 */
async function* deleteKeys(tables: Tables, ids: readonly string[], now: number) {
  const { database, schema, machine } = tables;
  const table = `${schema}.idempotency_keys`;
  for (;;) {
    // In ASCII, `-` follows `,` and `;` follows `:`, so each range holds exactly the keys with a prefix.
    // OFFSET 0 keeps the planner from merging the scan of the digests into the outer query.
    const rows = await database.scan<{ data: string }>(
      `${IN_INDEX_ORDER} WITH deleted AS MATERIALIZED (
         SELECT *, ${selectBeganAt(schema, 'queued.id')} AS began_at
         FROM unnest($2::text[], $3::text[]) AS queued (id, prefix) WHERE id <> '${ERASED_ID}'
       )
       SELECT data FROM deleted, LATERAL (
         SELECT data FROM ${table} WHERE machine = $1 AND key > prefix || ',' AND key < prefix || '-'
           AND ${isOrphan('began_at')} ORDER BY key LIMIT ${PAGE_SIZE}
       ) AS adjacent
       UNION ALL SELECT data FROM (
         SELECT id, data FROM ${table} WHERE machine = $1 AND key > 'sha256:' AND key < 'sha256;'
         ORDER BY key OFFSET 0
       ) AS digests JOIN deleted USING (id) WHERE ${isOrphan('began_at')}
       LIMIT ${PAGE_SIZE}`,
      [machine, ids.map(toRowKey), ids.map(getActorKeyPrefix)],
      BULK_TIMEOUT_MS,
    );
    const records = rows.map(parseKeyAndValue<KeyDigest>);
    if (records.length === 0) return;
    const erased = records.flatMap(([key, digest]): typeof records =>
      outlastsErasure(key, digest) ? [[toErasedKey(key), digest]] : [],
    );
    await insertKeys(tables, database.scan, erased, { createdAt: now, orphanedAt: null });
    const keys = records.map(([key]) => key);
    // The actor may have been created again since the first statement.
    await database.scan(
      `DELETE FROM ${table} AS stored WHERE machine = $1 AND key = ANY ($2)
         AND ${isOrphan(selectBeganAt(schema, 'stored.id'))};
       DELETE FROM ${schema}.entries WHERE machine = $1 AND key = ANY ($3)`,
      [machine, keys.map(toRowKey), getEntryKeys(keys)],
      BULK_TIMEOUT_MS,
    );
    yield;
    if (keys.length < PAGE_SIZE) return;
  }
}
