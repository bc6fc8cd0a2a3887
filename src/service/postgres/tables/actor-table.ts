import type { ActorConditions } from '../../actors/queries/actor-conditions.ts';
import type { PersistedActor } from '../../actors/system/persisted-actor.ts';
import { BULK_TIMEOUT_MS } from '../connection/database.ts';
import { IN_INDEX_ORDER, type SqlValue } from '../connection/statement.ts';
import { getShardPosition, listShards, selectShards, toShardIndexSql } from '../shards/layout.ts';
import { toRowKey } from '../../actors/row-key.ts';
import { parseData, toJsonb } from './rows.ts';
import type { ShardTables, Tables } from './schema.ts';

/** A page ends after this many actors or bytes. */
const PAGE_SIZE = 500;
const PAGE_BYTES = 4_000_000;

/** Time limit for finding one page. It is shorter than the time limit for a request. */
const PAGE_TIMEOUT_MS = 8000;

/** Each segment doubles the size of the condition, so the database doesn't filter by a state name that has more. */
const MAX_STATE_SEGMENTS = 6;

export type ActorPage = [id: string, actor: PersistedActor][];

/** Reads actors by ID. The last member of each result is the size of the row's data. */
export async function readActors({ database, schema, machine }: Tables, ids: readonly string[]) {
  const rows = await database.read<{ data: string }>(
    `SELECT data FROM ${schema}.actors WHERE machine = $1 AND id = ANY ($2)`,
    [machine, ids.map(toRowKey)],
    PAGE_TIMEOUT_MS,
  );
  return rows.map((row) => {
    const [, id, actor] = parseData<PersistedActor>(row);
    return [id, actor, Buffer.byteLength(row.data)] as const;
  });
}

/** Yields the actors after an ID in the table's order. It omits only actors that fail a condition. */
export async function* scanActors(
  tables: Tables,
  after?: string,
  conditions: ActorConditions & { shards?: ShardTables } = {},
  pageSize = PAGE_SIZE,
): AsyncGenerator<ActorPage> {
  const { database, schema, machine } = tables;
  const values: SqlValue[] = [machine, after === undefined ? '' : toRowKey(after)];
  const filter = buildFilter(tables, conditions, (value) => `$${values.push(value)}`);
  const scope = conditions.shards ? selectShards(conditions.shards) : 'true';
  for (;;) {
    // `start` is the size of the preceding rows, so a page has at least one row, however large.
    // `found` counts the rows before that cut, which tells a cut page from the last page.
    const rows = await database.scan<{ id: string; data: string; found: number }>(
      `${filter === 'true' ? IN_INDEX_ORDER : ''} SELECT id, data, found FROM (
         SELECT *, count(*) OVER () AS found, sum(size) OVER (ORDER BY id) - size AS start FROM (
           SELECT id, data, octet_length(data) AS size FROM ${schema}.actors
           WHERE machine = $1 AND id > $2 AND ${scope} AND ${filter} ORDER BY id LIMIT ${pageSize}
         ) AS matches
       ) AS measured WHERE start < ${PAGE_BYTES} ORDER BY id`,
      values,
      PAGE_TIMEOUT_MS,
    );
    yield rows.map((row) => parseData<PersistedActor>(row).slice(1) as ActorPage[number]);
    const last = rows.at(-1);
    if (!last || (Number(last.found) === rows.length && rows.length < pageSize)) return;
    values[1] = last.id;
  }
}

/**
 * Returns an SQL condition that every matching actor meets. The caller filters the rows exactly.
 *
 * @param bind adds a value to the statement, and returns its placeholder
 */
function buildFilter(
  tables: Tables,
  { status, state, tagged, context = [] }: ActorConditions,
  bind: (value: SqlValue) => string,
): string {
  // Replaces the characters that `jsonb` can't store, as the stored value did.
  const toText = (text: string) => JSON.parse(toJsonb(text)) as string;
  const getChild = (path: readonly string[], depth: number) =>
    `(value #> ${bind(path.slice(0, depth).map(toText))}::text[])`;
  // For a string, `?` compares the string itself.
  const hasKey = (path: readonly string[], depth: number) =>
    `${getChild(path, depth)} ? ${bind(toText(path[depth] ?? ''))}`;
  const parts = ['true'];
  if (status === 'stuck') {
    const names = listShards(tables, tables.shard?.count).map(({ leaseName }) => leaseName);
    // Only an actor with running work can be stuck, and such an actor has no positive wake time.
    const running = `${tables.schema}.wakeups WHERE machine = ANY (${bind(names)}) AND wake_at <= 0`;
    parts.push(`id IN (SELECT id FROM ${running})`);
  } else if (status !== undefined) parts.push(`status = ${bind(status)}`);
  if (state && state.length <= MAX_STATE_SEGMENTS) {
    const alternatives = listPossiblePaths(state).map((path) => hasKey(path, path.length - 1));
    parts.push(`(${alternatives.join(' OR ')})`);
  }
  if (tagged) {
    // A stored value can lack levels that a later version of the machine added.
    const alternatives = tagged.map(({ path, choices }) =>
      choices
        .map((depth) => `coalesce(${hasKey(path, depth)} OR ${getChild(path, depth)} = '{}', true)`)
        .join(' AND '),
    );
    parts.push(`(${['false', ...alternatives.map((text) => text || 'true')].join(' OR ')})`);
  }
  for (const { names, values } of context) {
    // A JSON path that finds one of the values below these names, with any levels in between.
    const steps = names.map((name) => `.${toJsonb(name)}.**`).join('');
    const test = values.map((value) => `@ == ${toJsonb(value)}`).join(' || ');
    parts.push(`context @? ${bind(`lax $.**${steps} ? (${test})`)}`);
  }
  return parts.join(' AND ');
}

/** Returns the paths that the segments of a state name can stand for, because a key can contain dots. */
function listPossiblePaths([first = '', ...rest]: readonly string[]): string[][] {
  if (rest.length === 0) return [[first]];
  return listPossiblePaths(rest).flatMap(([next, ...others]) => [
    [first, next as string, ...others],
    [`${first}.${next}`, ...others],
  ]);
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
  type Row = Record<'name' | 'seq' | 'status' | 'value' | 'count' | 'bytes', string>;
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
