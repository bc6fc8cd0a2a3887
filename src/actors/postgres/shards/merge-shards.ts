import type { Json } from '../../../node/wire/json/json-value.ts';
import type { Query } from '../connection/database.ts';
import { IS_KEY_ENTRY } from '../tables/key-table.ts';
import { type Entry, parseData, type StoreState } from '../tables/rows.ts';
import type { Tables } from '../tables/schema.ts';
import { listShards } from '../tables/layout.ts';
import { type Header, parseHeader } from '../tables/header.ts';

type StreamRecord = NonNullable<ReturnType<StoreState['arrived']['get']>>;

/**
 * Reads a machine's header and resident entries. If the machine has shards, combines them into the
 * unsharded form. `query` must see one snapshot.
 */
export async function readUnsharded(
  tables: Tables,
  query: Query,
): Promise<{ header: string | null; entries: Iterable<Entry> }> {
  const { schema, machine } = tables;
  const readHeaders = (names: string[]) =>
    query<{ header: string | null }>(
      `SELECT header FROM ${schema}.machines WHERE machine = ANY ($1)`,
      [names],
    );
  const [machineRow] = await readHeaders([machine]);
  const header = machineRow?.header ?? null;
  const { shards, charts } = parseHeader(header);
  const names = listShards(tables, shards).map(({ leaseName }) => leaseName);
  const rows = await query<{ data: string }>(
    `SELECT data FROM ${schema}.entries WHERE machine = ANY ($1) AND NOT ${IS_KEY_ENTRY}`,
    [names],
  );
  const entries = rows.map(parseData<Json>);
  if (shards === undefined) return { header, entries };
  const headers = (await readHeaders(names)).map((row) => parseHeader(row.header));
  return { header: JSON.stringify(mergeHeaders(headers, charts)), entries: mergeEntries(entries) };
}

/** Omits the notes, because they describe the tables of one shard. */
function mergeHeaders(headers: readonly Header[], charts: Header['charts']): Header {
  const states = headers.map(({ members }) => members as StoreState);
  // The schedule with the most passes left covers the deleted actors of every shard.
  const [erasure] = states
    .map((state) => state.erasure)
    .toSorted((a, b) => (b?.left ?? 0) - (a?.left ?? 0));
  const token = Math.max(...states.map((state) => state.token));
  const lastGone = Math.max(...states.map((state) => state.lastGone ?? 0));
  return { version: headers[0]?.version, members: { charts, token, lastGone, erasure } };
}

/** Combines the entries that have the same map and key. */
function mergeEntries(entries: readonly Entry[]): Iterable<Entry> {
  const merged = new Map<string, Entry>();
  for (const [storedMap, key, value] of entries) {
    // Each shard ages its records of deliveries on its own, so the two generations become one.
    const map = storedMap === 'earlierArrived' ? 'arrived' : storedMap;
    const [, , earlier] = merged.get(`${map} ${key}`) ?? [];
    merged.set(`${map} ${key}`, [map, key, mergeValues(map, earlier, value) as Json]);
  }
  return merged.values();
}

/** Adds up traffic counters, and unites the records of received deliveries. An outbox is in only one shard. */
function mergeValues(map: string, earlier: unknown, value: unknown): unknown {
  if (typeof earlier === 'number') return earlier + (value as number);
  if (earlier && map === 'arrived')
    return mergeStreams(earlier as StreamRecord, value as StreamRecord);
  return value;
}

/** Unites two sets of received sequence numbers. Ranges that overlap or touch become one range. */
function mergeStreams(a: StreamRecord, b: StreamRecord): StreamRecord {
  const numbers: [first: number, last: number][] = [];
  for (const [first, last] of [...a.numbers, ...b.numbers].toSorted(([x], [y]) => x - y)) {
    const previous = numbers.at(-1);
    if (previous && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
    else numbers.push([first, last]);
  }
  return { numbers, refused: { ...a.refused, ...b.refused } };
}
