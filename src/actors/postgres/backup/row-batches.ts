import { splitIntoBatches } from '../../../replication/raft/state/size/estimate-json-length.ts';
import type { ActorStorage } from '../../backend/actor-storage.ts';
import type { PersistedActor } from '../../state/persisted-actor.ts';
import { type BackupPages, type PagedMap, parsePage } from '../../backup/backup-pages.ts';
import {
  ERASED_KEYS,
  RESIDENT_MAPS,
  type StoreState,
  toActorRow,
  toEntryRow,
  toKeyRow,
} from '../tables/rows.ts';

/** Rows per batch, for the entries that are in memory. */
const PAGE_SIZE = 1000;

/** Characters per batch. A batch is one `jsonb` value, which PostgreSQL limits to 256 MB. */
const PAGE_LENGTH = 4_000_000;

/** The rows that one statement of a restore inserts. */
export interface RowBatch {
  table: 'actors' | 'entries' | 'idempotency_keys';
  rows: unknown[];
}

type Entries = [key: string, value: unknown][];

/** Yields the rows of a backup. It holds only one of the backup's pages in memory at a time. */
export async function* listRowBatches(
  storage: ActorStorage,
  state: StoreState,
  pages?: BackupPages,
): AsyncGenerator<RowBatch> {
  let keyCount = 0;
  for await (const [map, entries] of listActorsAndKeys(state, pages)) {
    if (map === 'actors') {
      const rows = entries.map(([id, actor]) => toActorRow(storage, id, actor as PersistedActor));
      yield { table: 'actors', rows };
      continue;
    }
    // Each row ends with its position among all keys of the backup, which preserves their order.
    const rows = entries.map(([key, value]) => [
      ...toKeyRow(map, key, value as string),
      keyCount++,
    ]);
    yield { table: 'idempotency_keys', rows };
  }
  for (const map of RESIDENT_MAPS) {
    for (const entries of paginate(state[map])) yield toEntryBatch(map, entries);
  }
  const erasedKeys = state.erasure?.keys ?? {};
  if (Object.keys(erasedKeys).length > 0) {
    const data = JSON.stringify([ERASED_KEYS, '', erasedKeys]);
    yield { table: 'entries', rows: [[ERASED_KEYS, data]] };
  }
}

/** Yields the maps that can be large, whether they are in the snapshot or in the backup's pages. */
async function* listActorsAndKeys(
  state: StoreState,
  pages: BackupPages | undefined,
): AsyncGenerator<[PagedMap, Entries]> {
  for (const entries of paginate(state.actors)) yield ['actors', entries];
  // Only a Raft node separates the generated keys, and its backups have no pages.
  const { keys, earlierKeys, generatedKeys, earlierGeneratedKeys } = state;
  for (const map of [generatedKeys, earlierGeneratedKeys, keys])
    for (const entries of paginate(map)) yield ['keys', entries];
  for (const entries of paginate(earlierKeys)) yield ['earlierKeys', entries];
  for await (const page of pages ?? []) yield [page.map, parsePage(page)];
}

function* paginate(map: { entries(): Entries } | undefined): Generator<Entries> {
  const entries = map?.entries() ?? [];
  if (entries.length > 0) yield* splitIntoBatches(entries, PAGE_SIZE, PAGE_LENGTH);
}

function toEntryBatch(map: string, entries: Entries): RowBatch {
  return { table: 'entries', rows: entries.map(([key, value]) => toEntryRow(map, key, value)) };
}
