import type { Json } from '../../node/wire/json-value.ts';
import type { ActorStorage } from '../actors/actor-storage.ts';
import { decodeState, parseData, type StoreState } from './tables/rows.ts';
import type { Tables } from './tables/schema.ts';

const PAGE_SIZE = 1000;

/** Reads a consistent snapshot of the whole state. */
export function readState(tables: Tables, storage: ActorStorage): Promise<StoreState> {
  const { database, schema, machine } = tables;
  return database.transaction(async (query) => {
    const [row] = await query<{ header: string | null }>(
      `SELECT header FROM ${schema}.machines WHERE machine = $1`,
      [machine],
    );
    await query(
      `DECLARE state NO SCROLL CURSOR FOR
       SELECT data FROM ${schema}.actors WHERE machine = $1
       UNION ALL SELECT data FROM ${schema}.idempotency_keys WHERE machine = $1
       UNION ALL SELECT data FROM ${schema}.entries WHERE machine = $1`,
      [machine],
    );
    const entries: [string, string, Json][] = [];
    for (let count = PAGE_SIZE; count === PAGE_SIZE;) {
      const rows = await query<{ data: string }>(`FETCH ${PAGE_SIZE} FROM state`);
      entries.push(...rows.map(parseData<Json>));
      count = rows.length;
    }
    const { state, notes } = decodeState(storage, row?.header ?? null, entries);
    return notes.keysSwapped
      ? { ...state, keys: state.earlierKeys, earlierKeys: state.keys }
      : state;
  }, 'REPEATABLE READ');
}
