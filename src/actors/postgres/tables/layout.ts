import { UsageError } from '../../../node/wire/usage-error.ts';
import { getSlot, SLOT_COUNT } from '../../state/slot.ts';
import type { ShardTables, Tables } from './schema.ts';
import { parseHeader } from './header.ts';

/*
 * Each shard has a row in `machines`, named `MACHINE#INDEX`, with its own lease and header. Its rows
 * in `entries` and `wakeups` use that name too. Actors, history, and idempotency keys stay under the
 * machine's name. The machine's own row then holds only the number of shards and the machine versions.
 */

/** Builds that don't support shards exit when they find this version in a header. */
export const SHARDED_VERSION = 5;

export const getShardPrefix = (machine: string) => `${machine}#`;

/** Returns a shard's index and the number of shards. An unsharded machine is its own only shard. */
export const getShardPosition = ({ shard }: Tables) => shard ?? { index: 0, count: 1 };

export const getShardIndex = (id: string, count: number) => getSlot(id) % count;

/** Returns `getShardIndex` as an SQL expression of the `id` column. */
export const toShardIndexSql = (count: number) =>
  `get_byte(sha256(convert_to(id, 'UTF8')), 0) % ${SLOT_COUNT} % ${count}`;

/** Returns an SQL condition that selects the rows of these shards by their `id` column. No index serves it. */
export function selectShards(shards: ShardTables): string {
  const { count } = getShardPosition(shards[0]);
  const indexes = new Set(shards.map(({ shard }) => shard?.index));
  return indexes.size === count ? 'true' : `${toShardIndexSql(count)} IN (${[...indexes].join()})`;
}

/** Returns the tables as each shard sees them. Without a count, the machine is its only shard. */
export function listShards(tables: Tables, count: number | undefined): Tables[] {
  if (count === undefined) return [tables];
  return Array.from({ length: count }, (_, index) => ({
    ...tables,
    leaseName: `${getShardPrefix(tables.machine)}${index}`,
    shard: { index, count },
  }));
}

/** @throws UsageError if the machine has shards and this process is configured differently */
export function checkShardCount(machine: string, header: string | null, count?: number): void {
  const { shards } = parseHeader(header);
  if (shards === undefined || shards === count) return;
  throw new UsageError(
    `"${machine}" has ${shards} ${shards === 1 ? 'shard' : 'shards'} in PostgreSQL, but this process is configured with ${count ?? 'none'}. Set --shards (or shards in serve()) to ${shards}. To change the number, restore a backup into an empty schema.`,
  );
}
