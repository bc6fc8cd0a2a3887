import type { ActorConditions } from '../../queries/actor-conditions.ts';
import type { PersistedActor } from '../../state/persisted-actor.ts';
import { BULK_TIMEOUT_MS } from '../connection/database.ts';
import { IN_INDEX_ORDER, type SqlValue } from '../connection/statement.ts';
import { getShardPosition, selectShards, toShardIndexSql } from './layout.ts';
import { toRowKey } from '../../state/row-key.ts';
import { buildFilter, NO_FILTER } from './filter-sql.ts';
import { parseData, parseKeyAndValue } from './rows.ts';
import type { ShardTables, Tables } from './schema.ts';

/** A page ends after this many actors or bytes. */
const PAGE_SIZE = 500;
const PAGE_BYTES = 4_000_000;

/** Time limit for finding one page. It is shorter than the time limit for a request. */
const PAGE_TIMEOUT_MS = 8000;

export type ActorPage = [id: string, actor: PersistedActor][];

/** Reads the actors that exist, by ID, each with its size in bytes. */
export async function readActors({ database, schema, machine }: Tables, ids: readonly string[]) {
  const rows = await database.read<{ data: string }>(
    `SELECT data FROM ${schema}.actors WHERE machine = $1 AND id = ANY ($2)`,
    [machine, ids.map(toRowKey)],
    PAGE_TIMEOUT_MS,
  );
  return new Map(
    rows.map((row) => {
      const [, id, actor] = parseData<PersistedActor>(row);
      return [id, { actor, bytes: Buffer.byteLength(row.data) }];
    }),
  );
}

/** Yields the actors after an ID in the table's order. It omits only actors that fail a condition. */
export async function* scanActors(
  tables: Tables,
  after?: string,
  conditions: ActorConditions & { shards?: ShardTables } = {},
  pageSize = PAGE_SIZE,
): AsyncGenerator<ActorPage> {
  const { database, schema, machine } = tables;
  let lastId = after === undefined ? '' : toRowKey(after);
  const filterValues: SqlValue[] = [];
  // $1 and $2 are the machine and `lastId`, and the filter's values follow them.
  const filter = buildFilter(tables, conditions, (value) => `$${2 + filterValues.push(value)}`);
  const scope = conditions.shards ? selectShards(conditions.shards) : 'true';
  for (;;) {
    // `start` is the size of the preceding rows, so a page has at least one row, however large.
    // `found` counts the rows before that cut, which tells a cut page from the last page.
    const rows = await database.scan<{ id: string; data: string; found: number }>(
      `${filter === NO_FILTER ? IN_INDEX_ORDER : ''} SELECT id, data, found FROM (
         SELECT *, count(*) OVER () AS found, sum(size) OVER (ORDER BY id) - size AS start FROM (
           SELECT id, data, octet_length(data) AS size FROM ${schema}.actors
           WHERE machine = $1 AND id > $2 AND ${scope} AND ${filter} ORDER BY id LIMIT ${pageSize}
         ) AS matches
       ) AS measured WHERE start < ${PAGE_BYTES} ORDER BY id`,
      [machine, lastId, ...filterValues],
      PAGE_TIMEOUT_MS,
    );
    yield rows.map(parseKeyAndValue<PersistedActor>);
    const last = rows.at(-1);
    if (!last) return;
    const wasCut = Number(last.found) > rows.length;
    if (!wasCut && rows.length < pageSize) return;
    lastId = last.id;
  }
}

/** The actors of one shard by status and state. `seq` identifies the last write that the counts include. */
export interface ActorSummary {
  seq: number;
  groups: (Pick<PersistedActor, 'status' | 'value'> & { count: number; bytes: number })[];
}

/** Counts the actors of several shards in one scan. Returns the counts by lease name. */
export async function summarizeActors(shards: ShardTables): Promise<Map<string, ActorSummary>> {
  const [{ database, schema, machine, shard }] = shards;
  const indexes = new Map(
    shards.map((tables) => [tables.leaseName, getShardPosition(tables).index]),
  );
  type Row = Record<'name' | 'seq' | 'value' | 'count' | 'bytes', string> & {
    status: string | null;
  };
  // One statement sees one snapshot, so `seq` matches the counts. An empty shard has a NULL status.
  const rows = await database.scan<Row>(
    `WITH groups AS MATERIALIZED (
       SELECT ${shard ? toShardIndexSql(shard.count) : '0'} AS index, status, value,
         count(*), sum(octet_length(data)) AS bytes
       FROM ${schema}.actors WHERE machine = $1 GROUP BY 1, 2, 3
     )
     SELECT name, seq, status, value::text, count, bytes
     FROM unnest($2::text[], $3::int[]) AS shards (name, index)
       JOIN ${schema}.machines ON machine = name LEFT JOIN groups USING (index)`,
    [machine, [...indexes.keys()], [...indexes.values()].map(String)],
    BULK_TIMEOUT_MS,
  );
  const summaries = new Map<string, ActorSummary>();
  for (const { name, seq, status, value, count, bytes } of rows) {
    const summary = summaries.get(name) ?? { seq: Number(seq), groups: [] };
    summaries.set(name, summary);
    if (status === null) continue;
    summary.groups.push({
      status,
      value: JSON.parse(value),
      count: Number(count),
      bytes: Number(bytes),
    });
  }
  return summaries;
}
