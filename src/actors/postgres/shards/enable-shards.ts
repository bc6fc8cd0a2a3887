import type { Json } from '../../../node/wire/json/json-value.ts';
import type { ActorStorage } from '../../backend/actor-storage.ts';
import { BULK_TIMEOUT_MS, type Query } from '../connection/database.ts';
import { importKeys, IS_KEY_ENTRY } from '../tables/key-table.ts';
import { REQUIRE_FLUSH } from '../tables/lease.ts';
import { parseData } from '../tables/rows.ts';
import type { Tables } from '../tables/schema.ts';
import {
  checkShardCount,
  getShardIndex,
  getShardPrefix,
  SHARDED_VERSION,
  toShardIndexSql,
} from '../tables/layout.ts';
import { decodeState, encodeHeader, type Header, parseHeader } from '../tables/header.ts';

interface MachineRow {
  header: string | null;
  clock: number;
}

/**
 * Divides an unsharded machine in one transaction, which also fences its owner. Does nothing
 * without a count. Returns whether it divided the machine.
 *
 * @throws UsageError if the machine already has a different number of shards
 */
export async function enableShards(
  tables: Tables,
  storage: ActorStorage,
  count?: number,
): Promise<boolean> {
  const { database, schema, machine } = tables;
  const readRow = async (query: Query, lock = ''): Promise<MachineRow> => {
    const text = `SELECT header, clock FROM ${schema}.machines WHERE machine = $1 ${lock}`;
    return (await query<MachineRow>(text, [machine]))[0] ?? { header: null, clock: 0 };
  };
  const needsDividing = ({ header }: MachineRow) => {
    checkShardCount(machine, header, count);
    return parseHeader(header).shards !== count;
  };
  // The first check takes no lock, so an ordinary start never waits for the owner.
  const unlockedRow = await readRow(database.control);
  if (!needsDividing(unlockedRow) || count === undefined) return false;
  return database.transaction(async (query) => {
    const row = await readRow(query, 'FOR UPDATE');
    if (!needsDividing(row)) return false; // Another process has just divided the machine.
    await divide(tables, storage, row, count, (text, values) =>
      query(text, values, BULK_TIMEOUT_MS),
    );
    return true;
  });
}

/** @param query runs in a transaction that has locked the machine's row */
async function divide(
  tables: Tables,
  storage: ActorStorage,
  { header, clock }: MachineRow,
  count: number,
  query: Query,
): Promise<void> {
  const { schema, machine } = tables;
  const rows = await query<{ key: string; data: string }>(
    `SELECT key, data FROM ${schema}.entries WHERE machine = $1 AND NOT ${IS_KEY_ENTRY}`,
    [machine],
  );
  const { state, notes } = decodeState(storage, header, rows.map(parseData<Json>));
  // Shards keep no keys in `entries`, so the keys that are only there must be copied first.
  if (!notes.isIndexed) {
    const now = Math.max(Number(clock), Date.now());
    for await (const _ of importKeys(tables, state.erasure?.keys ?? {}, now, query)) {
      // Each step copies one page.
    }
  }
  const targets = rows.flatMap((row) => {
    const [map, id] = parseData(row);
    return listTargetShards(map, id, count).map((index) => ({ key: row.key, index }));
  });
  const shardHeader = encodeHeader(state, { ...notes, migratedTo: undefined });
  const machineHeader: Header = { version: SHARDED_VERSION, shards: count, charts: state.charts };
  const prefix = getShardPrefix(machine);

  await query(
    `INSERT INTO ${schema}.entries (machine, key, data) SELECT $2 || index, key, data
     FROM ${schema}.entries JOIN unnest($3::text[], $4::text[]) AS target (key, index) USING (key)
     WHERE machine = $1`,
    [machine, prefix, targets.map(({ key }) => key), targets.map(({ index }) => String(index))],
  );
  await query(`DELETE FROM ${schema}.entries WHERE machine = $1`, [machine]);
  await query(
    `UPDATE ${schema}.wakeups SET machine = $2 || ${toShardIndexSql(count)} WHERE machine = $1`,
    [machine, prefix],
  );
  // Each shard's lease continues the machine's sequence number, token, and clock, so none goes back.
  await query(
    `INSERT INTO ${schema}.machines (machine, seq, token, clock, header)
     SELECT $2 || index, seq, token, clock, $3 FROM ${schema}.machines, generate_series(0, ${count - 1}) AS index
     WHERE machine = $1`,
    [machine, prefix, shardHeader],
  );
  // Fences the owner, as `Lease.acquire` does. A write adds 1 to `seq`, so a fence adds 2 and can't
  // be mistaken for a committed write.
  await query(
    `UPDATE ${schema}.machines SET owner = '', lease_until = '-infinity', seq = seq + 2, header = $2
     WHERE machine = $1 RETURNING ${REQUIRE_FLUSH}`,
    [machine, JSON.stringify(machineHeader)],
  );
}

/** Returns the shards that get a copy of an entry in a resident map. */
function listTargetShards(map: string, id: string, count: number): number[] {
  if (map === 'sent') return [getShardIndex(id, count)]; // An outbox goes with its sender.
  if (map === 'traffic') return [0]; // The counters of all shards are added up.
  return [...Array(count).keys()]; // Every shard must recognize earlier deliveries.
}
