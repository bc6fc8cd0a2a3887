import { UsageError } from '../../../node/wire/usage-error.ts';
import type { ActorStorage } from '../../backend/actor-storage.ts';
import type { Charts } from '../../store/charts.ts';
import { type Entry, ERASED_KEYS, KEY_MAPS, RESIDENT_MAPS, type StoreState } from './rows.ts';

/*
 * The `header` column of the `machines` table holds, as JSON, the parts of the actor store's state
 * that aren't maps. It is NULL until the first commit.
 */

/** The Raft engine version whose client protocol this back end implements. */
export const ENGINE_VERSION = 3;

/**
 * The version of the actor state in PostgreSQL. Versions 6 and 7 only change how a Raft node retains
 * idempotency keys, which have their own table here.
 */
export const STATE_VERSION = 4;

export interface Header extends HeaderNotes {
  /** The version of the actor state. */
  version?: number;
  members?: Partial<StoreState>;
  /** The number of shards. Only a sharded machine's own row has it, instead of `members` and notes. */
  shards?: number;
  /** The machine versions of all shards. Only a header with `shards` has them. */
  charts?: Charts;
}

/** The part of the header that isn't store state. */
export interface HeaderNotes {
  /** Whether the `wakeups` and `idempotency_keys` tables are complete. */
  isIndexed?: boolean;
  /** The machine version against which every actor has been checked. */
  migratedTo?: string | undefined;
  /** The machine versions that those actors used. 0 stands for an actor without a version. */
  usedCharts?: number[];
  /** See `GracefulExits`. */
  gracefulExits?: string[];
  /** A shard's approximate size, if the state has a size limit. */
  length?: number;
  /** The `doneAt` of the latest erasure that has been applied to the idempotency keys. */
  erasedAt?: number;
  /** See `KeysState`. */
  keysErasedAt?: number;
  /**
   * The fencing token of the latest owner whose erasure queue was complete. Builds without the
   * queue don't update it.
   */
  erasureQueueToken?: number | undefined;
  /** How far the actors' clock is ahead of the server's, in milliseconds. */
  clockOffset?: number;
}

export const parseHeader = (text: string | null): Header => JSON.parse(text ?? '{}');

/** Returns the members of the state that the header holds. */
export function getHeaderMembers(state: StoreState) {
  const { node, token, erasure, charts, lastGone } = state;
  return { node, token, erasure, charts, lastGone };
}

/** Omits `erasure.keys`, which can be large. See `ERASED_KEYS`. */
export function encodeHeader(state: StoreState, notes: HeaderNotes): string {
  const erasure = state.erasure && { ...state.erasure, keys: {} };
  const members = { ...getHeaderMembers(state), erasure };
  return JSON.stringify({ version: STATE_VERSION, ...notes, members });
}

/**
 * Rebuilds a state from a header and rows.
 *
 * @throws UsageError if a newer release wrote the state
 */
export function decodeState(
  { store }: ActorStorage,
  header: string | null,
  rows: Iterable<Entry>,
): { state: StoreState; notes: HeaderNotes } {
  const { version = 0, members, ...notes } = parseHeader(header);
  if (version > STATE_VERSION) {
    throw new UsageError(
      `The actors in PostgreSQL use storage version ${version}, but this release supports only version ${STATE_VERSION}. Upgrade maelstate.`,
    );
  }
  const maps: Record<string, [key: string, value: unknown][]> = {};
  for (const map of ['actors', ...KEY_MAPS, ...RESIDENT_MAPS]) maps[map] = [];
  for (const [map, key, value] of rows) {
    if (map !== ERASED_KEYS) maps[map]?.push([key, value]);
    else if (members?.erasure) Object.assign(members.erasure, { keys: value });
  }
  const state = store.restore({ token: 0, ...members, node: '', ...maps } as never) as StoreState;
  return { state, notes };
}
