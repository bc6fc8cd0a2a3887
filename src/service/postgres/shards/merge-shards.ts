import type { Json } from '../../../node/wire/json-value.ts';
import type { Query } from '../connection/database.ts';
import { IS_KEY_ENTRY } from '../tables/key-table.ts';
import { type Entry, parseData, type StoreState } from '../tables/rows.ts';
import type { Tables } from '../tables/schema.ts';
import { listShards } from './layout.ts';
import { parseHeader } from '../tables/header.ts';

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
  const [{ header = null } = {}] = await readHeaders([machine]);
  const { shards, charts } = parseHeader(header);
  const names = listShards(tables, shards).map(({ leaseName }) => leaseName);
  const rows = await query<{ data: string }>(
    `SELECT data FROM ${schema}.entries WHERE machine = ANY ($1) AND NOT ${IS_KEY_ENTRY}`,
    [names],
  );
  const entries = rows.map(parseData<Json>);
  if (shards === undefined) return { header, entries };
  const headers = (await readHeaders(names)).map((row) => JSON.parse(row.header as string));
  const all = headers.map(({ members }) => members as StoreState);
  const members = {
    charts,
    token: Math.max(...all.map(({ token }) => token)),
    lastGone: Math.max(...all.map(({ lastGone = 0 }) => lastGone)),
    // The schedule with the most passes left covers the deleted actors of every shard.
    erasure: all
      .map(({ erasure }) => erasure)
      .toSorted((a, b) => (b?.left ?? 0) - (a?.left ?? 0))[0],
  };
  return {
    header: JSON.stringify({ version: headers[0].version, members }),
    entries: mergeEntries(entries),
  };
}

/** Adds up the traffic counters, and unites the records of received deliveries. An outbox is in only one shard. */
function mergeEntries(entries: readonly Entry[]): Iterable<Entry> {
  const merged = new Map<string, Entry>();
  for (const [storedMap, key, value] of entries) {
    const map = storedMap === 'earlierArrived' ? 'arrived' : storedMap;
    const earlier: unknown = merged.get(`${map} ${key}`)?.[2];
    let combined: unknown = value;
    if (typeof earlier === 'number') combined = earlier + (value as number);
    else if (earlier && map === 'arrived')
      combined = mergeStreams(earlier as StreamRecord, value as unknown as StreamRecord);
    merged.set(`${map} ${key}`, [map, key, combined as Json]);
  }
  return merged.values();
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
