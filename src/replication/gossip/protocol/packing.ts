import type { Json } from 'maelstate';
import { fitsRun, formatRuns, MAX_RUN_INTEGERS } from './integer-runs.ts';
import type { EntryRange, VersionVector } from '../crdts/replicated-log.ts';
import type { GossipBody, GossipEvent, Incoming, PackedBody } from './messages.ts';
import type { Dictionary, OriginTable } from './origin-table.ts';
import {
  computeChecksum,
  type EntryId,
  formatCounts,
  formatHeader,
  formatIds,
  formatRow,
  parseCounts,
  parseHeader,
  parseIds,
  type Positions,
} from './packed-fields.ts';
import { listPackedEntries } from './spell-out.ts';

/*
 * Converts between plain and packed messages. See README.md.
 *
 * Invariant: the receiver uses rows and positions only if they have the sender's checksum. A lost
 * message or a restart can therefore make entries unreadable, but doesn't misplace them.
 */

/**
 * How many messages state their positions after the link has repeated entries. On a link that keeps
 * losing messages, omitted positions would make many more entries unreadable.
 */
const EXPLICIT_MESSAGES = 50;

/** The state with which a link packs its messages. */
export interface Packing extends Dictionary {
  /** How many rows the peer has once all messages arrive, or `undefined` if it may not unpack. */
  peerRows: number | undefined;
  /** The `seq` up to which messages state their positions. */
  explicitUntil: number;
}

export function createPacking(table: OriginTable): Packing {
  return { table, positions: [], peerRows: undefined, explicitUntil: 0 };
}

/**
 * Updates a link's table after a message, and learns from a sync message whether the peer can unpack.
 *
 * @param ack The link's next `ack`. Only the process that sent that message counts.
 */
export function updatePacking(
  packing: Packing,
  table: OriginTable,
  ack: number,
  { body, peerRows }: Incoming,
): Packing {
  const isSync = body.has !== undefined || peerRows !== undefined;
  if (isSync && body.seq === ack) return { ...packing, table, peerRows };
  return table === packing.table ? packing : { ...packing, table };
}

/**
 * Packs a message. Origins that aren't in the table remain in `news` and `has`.
 *
 * @param canCopy Whether the peer can keep an unreadable entry by copying it. Otherwise, the entries
 *   must be readable after a loss or the owner's restart, because this process may never repeat them.
 */
export function pack(
  body: GossipBody,
  packing: Packing,
  ownsTable: boolean,
  canCopy: boolean,
): { packed: PackedBody; packing: Packing } {
  const { table, peerRows, explicitUntil } = packing;
  const { type, seq, ack, follows, news = [], has, ...others } = body;
  if (peerRows === undefined) {
    // `rows` tells the peer that this node can unpack.
    const rows = ownsTable ? [formatRow(0, table.owner!)] : [];
    return { packed: has ? Object.assign({}, body, { rows }) : body, packing };
  }

  const packed: PackedBody = { type, at: '' };
  const ids = packEntries(packed, news, ownsTable || canCopy ? table : undefined);
  const omitsPositions = ownsTable && canCopy && !has && seq > explicitUntil;
  packed.at = formatHeader({
    seq,
    ack,
    checksum: computeChecksum(table.owner, ids),
    ids: formatIds(ids, omitsPositions ? packing.positions : undefined),
  });
  Object.assign(packed, others);
  if (follows === ownsTable) packed.follows = follows;
  const counts = has && packVersion(packed, has, table);
  if (!ownsTable) return { packed, packing };

  // A sync request repeats the table, so the peer can read it whatever was lost.
  const first = body.ask ? 0 : peerRows;
  if (first < table.origins.length) packed.rows = table.formatRows(first);
  return {
    packed,
    packing: {
      table,
      positions: counts ?? advance(packing.positions, ids),
      peerRows: table.origins.length,
      explicitUntil: has && ids.length > 0 ? seq + EXPLICIT_MESSAGES : explicitUntil,
    },
  };
}

function advance(positions: Positions, ids: readonly EntryId[]): Positions {
  if (ids.length === 0) return positions;
  const next = positions.slice();
  for (const { row, position } of ids) {
    while (next.length < row) next.push(0);
    next[row] = position;
  }
  return next;
}

type Entry<V = Json> = EntryId & { value: V };

/** Adds the entries to `packed`. Returns the IDs of those in `values` or `runs`. */
function packEntries(packed: PackedBody, news: readonly EntryRange[], table?: OriginTable) {
  const entries: Entry[] = [];
  for (const range of news) {
    const { origin, upTo, values } = range;
    const row = table?.findRow(origin);
    // An ID has no room for the fields that a state or a custom log can add to a range.
    const isPlain = Object.keys(range).length === 3 && values.length > 0 && values.length <= upTo;
    let position = upTo - values.length;
    if (row === undefined || !isPlain) (packed.news ??= []).push(range);
    else for (const value of values) entries.push({ row, position: ++position, value });
  }
  if (isSortable(entries)) {
    const sorted = entries.toSorted((a, b) => a.value - b.value);
    const integers = sorted.map(({ value }) => value);
    const runs = formatRuns(integers);
    // Sorting can add a letter to `at` for each entry.
    if (runs.length + integers.length < integers.join().length) {
      packed.runs = runs;
      return sorted;
    }
  }
  if (entries.length > 0) packed.values = entries.map(({ value }) => value);
  return entries;
}

/** Returns whether the entries are integers that sorting leaves in order within each origin. */
function isSortable(entries: Entry[]): entries is Entry<number>[] {
  const isInOrder = ({ row, value }: Entry, index: number) => {
    const previous = entries[index - 1];
    return fitsRun(value) && (previous?.row !== row || (previous.value as number) <= value);
  };
  return entries.length > 2 && entries.length <= MAX_RUN_INTEGERS && entries.every(isInOrder);
}

/** Adds a version vector to `packed`. Returns its count for each row. */
function packVersion(packed: PackedBody, version: VersionVector, table: OriginTable): number[] {
  let known = packedVersions.get(version);
  if (known?.table !== table) {
    const counts = table.origins.map((origin) => version[origin] ?? 0);
    const others = Object.keys(version).filter((origin) => table.findRow(origin) === undefined);
    const has = Object.fromEntries(others.map((origin) => [origin, version[origin]!]));
    packedVersions.set(version, (known = { table, counts, text: formatCounts(counts), has }));
  }
  packed.counts = known.text;
  packed.has = known.has;
  return known.counts;
}

/** The links of a hub share both its version vector and its table. */
const packedVersions = new WeakMap<
  VersionVector,
  { table: OriginTable; counts: number[]; text: string; has: VersionVector }
>();

/** Reverses `pack`. Also returns the dictionary for the peer's next message. */
export function unpack(
  { src, body: packed }: Pick<GossipEvent, 'src' | 'body'>,
  dictionary: Dictionary,
  ownsTable: boolean,
): { message: Incoming; dictionary: Dictionary } {
  const { at, rows, counts, values: _values, runs: _runs, ...others } = packed;
  const body = others as GossipBody;
  const table = rows && !ownsTable ? dictionary.table.copyRows(rows) : dictionary.table;
  if (at === undefined) {
    const next = table === dictionary.table ? dictionary : { table, positions: [] };
    return { message: { src, body, peerRows: rows && 0 }, dictionary: next };
  }

  const header = parseHeader(at);
  body.seq = header.seq;
  body.ack = header.ack;
  body.follows ??= ownsTable;
  const values = listPackedEntries(packed);
  const ids = parseIds(header.ids, dictionary.positions, values.length);
  const rowCounts = counts === undefined ? undefined : parseCounts(counts);
  const { origins } = table;
  const isReadable =
    ids?.every(({ row }) => row < origins.length) &&
    (rowCounts?.length ?? 0) <= origins.length &&
    header.checksum === computeChecksum(table.owner, ids);
  if (!isReadable) {
    // A vector that omits an origin, or that counts entries that this node can't read, would be wrong.
    delete body.has;
    return { message: { src, body, peerRows: rowCounts && 0, unnamed: values }, dictionary };
  }

  if (values.length > 0) body.news = [...(body.news ?? []), ...toRanges(ids!, values, table)];
  if (rowCounts) body.has = unpackVersion(body.has, rowCounts, table);
  const message = { src, body, peerRows: rowCounts?.length };
  if (ownsTable) return { message, dictionary };
  const positions = rowCounts ?? advance(dictionary.positions, ids!);
  const isSame = table === dictionary.table && positions === dictionary.positions;
  return { message, dictionary: isSame ? dictionary : { table, positions } };
}

function toRanges(ids: readonly EntryId[], values: Json[], { origins }: OriginTable): EntryRange[] {
  const ranges: EntryRange[] = [];
  const lastRanges: EntryRange[] = [];
  ids.forEach(({ row, position }, index) => {
    const range = lastRanges[row];
    if (range?.upTo === position - 1) {
      range.values.push(values[index]!);
      range.upTo = position;
    } else {
      lastRanges[row] = { origin: origins[row]!, upTo: position, values: [values[index]!] };
      ranges.push(lastRanges[row]);
    }
  });
  return ranges;
}

function unpackVersion(others: VersionVector | undefined, counts: number[], table: OriginTable) {
  // Without a prototype, V8 doesn't create a hidden class for each origin that is added.
  const version: Record<string, number> = Object.create(null);
  for (const origin in others) version[origin] = others[origin]!;
  for (let row = 0; row < counts.length; row++)
    if (counts[row]! > 0) version[table.origins[row]!] = counts[row]!;
  return version;
}
