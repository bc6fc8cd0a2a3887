import { MESSAGE_RETENTION } from './mailbox.ts';
import { parseJson, stringifyLossless } from '../../node/wire/json/exact-json.ts';
import type { WatchedChanges } from '../queries/change-feed.ts';
import type { Tables } from './tables/schema.ts';

/*
 * Emitted events and intermediate states exist only in the owner's memory. Before an owner releases
 * its lease, it leaves the changes that watchers may still need as a message to the lease's next owner.
 * `Mailbox` deletes the message if no owner takes it. If either statement fails, watchers see a gap.
 */

/** Long enough for a message of the maximum size. */
const HANDOVER_TIMEOUT_MS = 5000;

export async function saveWatchedChanges(
  { database, schema, leaseName }: Tables,
  watched: WatchedChanges,
): Promise<void> {
  await database.write(
    `INSERT INTO ${schema}.messages (recipient, body) VALUES ($1, $2)`,
    [leaseName, stringifyLossless(watched)],
    HANDOVER_TIMEOUT_MS,
  );
}

/** Deletes every message to the lease, and returns the newest one unless it has expired. */
export async function takeWatchedChanges({
  database,
  schema,
  leaseName,
}: Tables): Promise<WatchedChanges | undefined> {
  const [row] = await database.write<{ body: string }>(
    `WITH taken AS (DELETE FROM ${schema}.messages WHERE recipient = $1 RETURNING body, sent_at)
     SELECT body FROM taken WHERE sent_at > now() - ${MESSAGE_RETENTION} ORDER BY sent_at DESC LIMIT 1`,
    [leaseName],
  );
  return row && (parseJson(row.body) as unknown as WatchedChanges);
}
