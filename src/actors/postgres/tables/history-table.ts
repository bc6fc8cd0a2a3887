import type { HistoryLimits } from '../../history/history-shard.ts';
import { BULK_TIMEOUT_MS } from '../connection/database.ts';
import { toRowKey } from '../../state/row-key.ts';
import type { Tables } from './schema.ts';

/** A history that exceeds its size limit is trimmed to this fraction of the limit. */
export const TRIMMED_FRACTION = 0.8;

/** Depths are compared in steps of this size. */
const DEPTH_STEP_BYTES = 1024;

/** Returns the latest history entries of an actor, oldest first. */
export async function readHistory(
  { database, schema, machine }: Tables,
  id: string,
  limit: number,
) {
  const rows = await database.read<{ data: string }>(
    `SELECT data FROM ${schema}.history WHERE machine = $1 AND id = $2 ORDER BY version DESC LIMIT $3`,
    [machine, toRowKey(id), limit],
  );
  return rows.map(({ data }) => JSON.parse(data) as string).toReversed();
}

/**
 * Keeps the latest entries of each actor. If those exceed the size limit, evicts the deepest entries
 * first, where an entry's depth is its size plus the size of its actor's newer entries. Among
 * entries of about the same depth, the oldest is evicted first.
 *
 * @returns the remaining size in bytes
 */
export async function trimHistory(tables: Tables, { events, bytes }: HistoryLimits) {
  const history = `${tables.schema}.history`;
  // `ranked` marks the entries beyond an actor's limit ($2), and `live` is the size of the others. If
  // that exceeds the size limit ($3), `evicted` holds the entries that don't fit in the trimmed size.
  // SKIP LOCKED prevents a deadlock with a write that deletes an actor's history.
  const [row] = await tables.database.scan<{ bytes: string | null }>(
    `WITH ranked AS (
       SELECT ctid AS row_id, seq, version, octet_length(data) AS size,
         row_number() OVER newer > $2 AS is_surplus, sum(octet_length(data)) OVER newer AS depth
       FROM ${history} WHERE machine = $1 WINDOW newer AS (PARTITION BY id ORDER BY version DESC)
     ), live AS (
       SELECT sum(size) AS bytes FROM ranked WHERE NOT is_surplus
     ), evicted AS (
       SELECT row_id, size FROM (
         SELECT row_id, size,
           sum(size) OVER (ORDER BY depth / ${DEPTH_STEP_BYTES}, seq DESC, version DESC ROWS UNBOUNDED PRECEDING) AS total
         FROM ranked WHERE NOT is_surplus AND (SELECT bytes FROM live) > $3::float8
       ) AS summed WHERE total > $3::float8 * ${TRIMMED_FRACTION}
     ), deleted AS (
       DELETE FROM ${history} WHERE ctid = ANY (ARRAY(
         SELECT ctid FROM ${history} WHERE ctid = ANY (ARRAY(
           SELECT row_id FROM ranked WHERE is_surplus UNION ALL SELECT row_id FROM evicted
         )) FOR UPDATE SKIP LOCKED
       ))
     )
     SELECT bytes - (SELECT coalesce(sum(size), 0) FROM evicted) AS bytes FROM live`,
    // One more entry supplies the state before the oldest visible entry.
    [tables.machine, events === 0 ? 0 : events + 1, bytes],
    BULK_TIMEOUT_MS,
  );
  return Number(row?.bytes);
}
