import type { Json } from '../../../node/wire/json/json-value.ts';
import type { ActorStorage } from '../../backend/actor-storage.ts';
import { toRowKey } from '../../state/row-key.ts';
import { decodeTaggedJson, getTextFormat } from '../../values/serialization.ts';
import type { ActorsState } from '../../store/actors.ts';
import { getKeyActorId, type KeyDigest } from '../../store/idempotency-keys.ts';
import type { PersistedActor } from '../../state/persisted-actor.ts';
import { MAX_GROWTH } from '../../values/display.ts';

/*
 * Converts between the actor store's state and table rows. Each entry of a map is one row, whose `data` column holds
 * `[map, key, value]` as JSON. For the remaining members of the state, see `header.ts`.
 */

export type StoreState = ActorsState<PersistedActor>;

/** The contents of a `data` column. */
export type Entry<Value = Json> = [map: string, key: string, value: Value];

/**
 * The maps that the owner keeps in memory. Their rows are in the `entries` table.
 *
 * In `sent`, all undelivered events of one sender share a row. Each new event, acknowledged batch, and
 * rejected event rewrites that row while other commits wait. A batch is at most a tenth of the backlog.
 */
export const RESIDENT_MAPS = ['sent', 'arrived', 'earlierArrived', 'traffic'] as const;

/** The maps under which earlier releases stored idempotency keys in the `entries` table. */
export const KEY_MAPS = ['keys', 'earlierKeys'] as const;

/** The row for `erasure.keys` in a restored backup, and in data written before 0.1.0. */
export const ERASED_KEYS = 'erasedKeys';

type ActorRow = [
  id: string,
  status: string,
  value: unknown,
  context: unknown,
  changedAt: number | undefined,
  data: string,
];

/** `originalId` is the actor's ID as JSON, if `id` is only its digest. */
type WakeupRow = [id: string, wakeAt: number, originalId: string | null];

type EntryRow = [key: string, data: string];

type KeyRow = [key: string, actorId: string, data: string];

/** The rows that one transaction writes. The `write_changes` function reads these names and positions. */
export interface RowChanges {
  header?: string;
  token?: number;
  actors?: ActorRow[];
  entries?: EntryRow[];
  history?: [id: string, version: number, data: string][];
  wakeups?: WakeupRow[];
  /** `entry` and `otherEntry` are set if the `entries` table must also be checked for duplicates. */
  keys?: [
    ...KeyRow,
    entry: string | undefined,
    mayExist: boolean,
    otherEntry: string | undefined,
    erasedKey: string | undefined,
  ][];
  /** Their history is deleted too. */
  deletedActors?: string[];
  deletedEntries?: string[];
  deletedWakeups?: string[];
  /** The IDs to add to the erasure queue. `Lease.write` stores them. */
  missingActors?: string[];
  /** Rolls the changes back. */
  isProbe?: true;
}

/** Returns the value of the `status` column. */
export const getStoredStatus = ({ status, waits }: PersistedActor) =>
  status === 'active' && waits !== undefined ? 'waiting' : status;

export function toActorRow(storage: ActorStorage, id: string, actor: PersistedActor): ActorRow {
  let context: unknown = null;
  try {
    context = readJsonContext(actor.text) ?? storage.describeContext(actor);
  } catch {} // The column is only a projection, so an actor that cannot be displayed must not fail a commit.
  const data = JSON.stringify(['actors', id, actor]);
  const { value, changedAt } = actor;
  return [toRowKey(id), getStoredStatus(actor), value, context, changedAt, data];
}

/**
 * Returns a value with the same JSON text as the displayed context, without rebuilding dates or
 * copying. Returns `undefined` if the actor is packed, or is large enough to reach the display limit.
 */
function readJsonContext(text: string): unknown {
  const format = getTextFormat(text);
  if (format === 'packed' || text.length > MAX_GROWTH) return undefined;
  const { context } = JSON.parse(text).snapshot;
  return format === 'json' ? context : decodeTaggedJson(context, (date) => date || null);
}

export function toWakeupRow(id: string, wakeAt: number): WakeupRow {
  const key = toRowKey(id);
  return [key, wakeAt, key === id ? null : JSON.stringify(id)];
}

export function toKeyRow(map: string, key: string, digest: KeyDigest): KeyRow {
  return [toRowKey(key), toRowKey(getKeyActorId(key)), JSON.stringify([map, key, digest])];
}

/** Returns the `key` column of a row in `entries`. */
export const toEntryKey = (map: string, key: string) => toRowKey(`${map} ${key}`);

export function toEntryRow(map: string, key: string, value: unknown): EntryRow {
  return [toEntryKey(map, key), JSON.stringify([map, key, value])];
}

export const parseData = <Value = Json>({ data }: { data: string }) =>
  JSON.parse(data) as Entry<Value>;

export function parseKeyAndValue<Value>(row: { data: string }): [key: string, value: Value] {
  const [, key, value] = parseData<Value>(row);
  return [key, value];
}

/**
 * Serializes rows for a `jsonb` parameter. `jsonb` rejects NUL and lone surrogates, so they become U+FFFD. The `data`
 * columns are unaffected, because they hold JSON text in which these characters are already escaped.
 */
export function toJsonb(rows: unknown): string {
  const text = JSON.stringify(rows);
  // `includes` is three times slower, because nested JSON is full of backslashes.
  if (!/\\u(?:0000|d[89a-f])/.test(text)) return text;
  // An escaped backslash matches too, so that a `u0000` after it isn't mistaken for an escape.
  return text.replaceAll(/\\(?:u0000|ud[89a-f]..|\\)/g, (match) =>
    match === '\\\\' ? match : '\uFFFD',
  );
}
