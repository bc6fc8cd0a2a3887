import type { Json } from '../../../../node/wire/json/json-value.ts';
import { estimateJsonLength } from '../../../../replication/raft/state/size/estimate-json-length.ts';
import type { ActorStorage } from '../../../backend/actor-storage.ts';
import { decodeState, type HeaderNotes } from '../../tables/header.ts';
import { IS_KEY_ENTRY, readEntries } from '../../tables/key-table.ts';
import { type Entry, parseData, type StoreState } from '../../tables/rows.ts';
import type { Tables } from '../../tables/schema.ts';

/** Rows per statement. */
const PAGE_SIZE = 1000;

/** Everything that the owner keeps in memory, except actors. */
export interface OwnedState {
  /** Its maps of actors and idempotency keys are empty. */
  store: StoreState;
  notes: HeaderNotes;
  /** Approximate length of the resident maps as JSON, in characters, plus `keyLength`. */
  length: number;
  /** The latest result of `measureKeys`, plus the length of such keys that this owner has stored since. */
  keyLength: number;
}

/** Returns an entry's share of `OwnedState.length`. */
export const measureEntry = (key: string, value: unknown) =>
  value === undefined ? 0 : key.length + estimateJsonLength(value);

/** Reads the state of a machine whose lease this process holds. */
export async function readOwnedState(
  tables: Tables,
  storage: ActorStorage,
  header: string | null,
): Promise<OwnedState> {
  const entries: Entry[] = [];
  // The pages need no shared snapshot, because the takeover has fenced every other writer.
  const pages = readEntries(tables, tables.database.write, `NOT ${IS_KEY_ENTRY}`, PAGE_SIZE);
  for await (const rows of pages) entries.push(...rows.map(parseData<Json>));
  const { state, notes } = decodeState(storage, header, entries);
  const length = entries.reduce((sum, [, key, value]) => sum + measureEntry(key, value), 0);
  return { store: state, notes, length, keyLength: 0 };
}
