import { getDeletionTime } from '../../host/turns/persisted-change.ts';
import { type PersistedActor, WAKE_ON_TAKEOVER } from '../../state/persisted-actor.ts';
import { BULK_TIMEOUT_MS } from '../connection/database.ts';
import { IN_INDEX_ORDER } from '../connection/statement.ts';
import type { ActorPage } from './actor-table.ts';
import { toJsonb, toWakeupRow } from './rows.ts';
import type { Tables } from './schema.ts';

/*
 * The `wakeups` table lists the actors that must run without a request. `wake_at` is a time, or
 * `-token` for an actor that the owner with that fencing token already runs. Later owners have
 * higher tokens, so they read such a row as overdue. A row that is too early is harmless.
 */

/** Rows per statement. */
const PAGE_SIZE = 500;

/** Returns when a stored actor must run, or `WAKE_ON_TAKEOVER` if every new owner must run it once. */
export function getWakeTime(actor: PersistedActor | undefined): number | undefined {
  if (actor?.status === 'active' && actor.waits !== undefined) return WAKE_ON_TAKEOVER;
  const time = actor && (actor.dueAt ?? getDeletionTime(actor));
  return Number.isFinite(time) ? Math.max(time as number, WAKE_ON_TAKEOVER) : undefined;
}

/** Yields the actors that the owner with this token must run by a time, earliest first. */
export async function* scanWakeups(
  { database, schema, leaseName }: Tables,
  token: number,
  until: number,
) {
  type Row = { id: string; wake_at: number; original_id: string | null };
  // Starts between this owner's rows, at `-token`, and the previous owner's rows.
  let last: Omit<Row, 'original_id'> | undefined = { wake_at: 0.5 - token, id: '' };
  while (last) {
    const rows: Row[] = await database.read(
      `${IN_INDEX_ORDER} SELECT id, wake_at, original_id FROM ${schema}.wakeups
       WHERE machine = $1 AND (wake_at, id) > ($2, $3) AND wake_at <= $4
       ORDER BY wake_at, id LIMIT ${PAGE_SIZE}`,
      [leaseName, last.wake_at, last.id, until],
    );
    for (const { id, wake_at: at, original_id: original } of rows) {
      yield { id: original === null ? id : (JSON.parse(original) as string), at: Number(at) };
    }
    last = rows[PAGE_SIZE - 1];
  }
}

/**
 * Adds the rows of actors that were stored without one. It never delays a row that a concurrent
 * commit wrote.
 */
export async function addWakeups({ database, schema, leaseName }: Tables, page: ActorPage) {
  const rows = page.flatMap(([id, actor]) => {
    const time = getWakeTime(actor);
    return time === undefined ? [] : [toWakeupRow(id, time)];
  });
  if (rows.length === 0) return;
  await database.scan(
    `INSERT INTO ${schema}.wakeups AS stored (machine, id, wake_at, original_id)
     SELECT $1::text, item->>0, (item->>1)::float8, item->>2 FROM jsonb_array_elements($2) AS item
     ON CONFLICT (machine, id) DO UPDATE SET wake_at = excluded.wake_at WHERE excluded.wake_at < stored.wake_at`,
    [leaseName, toJsonb(rows)],
    BULK_TIMEOUT_MS,
  );
}
