import type { Log } from '../../../../node/api/log.ts';
import type { ActorStorage } from '../../../backend/actor-storage.ts';
import { recordOrWarn } from '../../../history/history-entry.ts';
import type { IdempotencyRecord } from '../../../requests/idempotency.ts';
import { toRowKey } from '../../../state/row-key.ts';
import type { Charts } from '../../../store/charts.ts';
import { getKeyActorId, isGeneratedKey, toErasedKey } from '../../../store/idempotency-keys.ts';
import type { DeliveryUpdates, PersistedChange } from '../../../state/stored-state.ts';
import { type PersistedActor, WAKE_ON_TAKEOVER } from '../../../state/persisted-actor.ts';
import {
  encodeHeader,
  getHeaderMembers,
  type HeaderNotes,
  STATE_VERSION,
} from '../../tables/header.ts';
import {
  ERASED_KEYS,
  RESIDENT_MAPS,
  type RowChanges,
  type StoreState,
  toActorRow,
  toEntryKey,
  toEntryRow,
  toKeyRow,
  toWakeupRow,
} from '../../tables/rows.ts';
import { getEntryKeys } from '../../tables/key-table.ts';
import { getWakeTime } from '../../tables/wakeup-table.ts';
import type { ActorCache, StoredRow } from './actor-cache.ts';
import { measureEntry, type OwnedState } from './owned-state.ts';

/** One caller's part of a commit. */
export interface Write extends DeliveryUpdates {
  changes?: PersistedChange[];
  /** The idempotency keys of retries that had no effect. */
  untaken?: IdempotencyRecord[];
  /** A command of the actor store other than `keep`, which stores the preceding members. */
  command?: { type: string };
  /** Replaces the registered machine versions. */
  charts?: Charts;
  notes?: HeaderNotes;
  /** Replaces `OwnedState.keyLength`. */
  keyLength?: number;
  /** Corrects an actor's row in the `wakeups` table. */
  wakeup?: { id: string; time: number | undefined };
}

/** What `applyWrites` needs besides the state. */
export interface WriteEnvironment {
  storage: ActorStorage;
  cache: ActorCache;
  /** The stored idempotency keys that requests in progress have looked up. */
  foundKeys: ReadonlyMap<string, unknown>;
  log: Log;
}

/** The effects of a batch of writes. The functions named `add…` each fill in one part of it. */
interface Draft {
  /** The rows to commit. */
  changes: RowChanges;
  /** The owner's state after the commit. */
  next: OwnedState;
  /** The cache's row for each changed actor after the commit. */
  rows: Map<string, StoredRow>;
}

/** Computes the effects of a batch. It changes neither `before` nor the cache, because the commit can fail. */
export function applyWrites(
  environment: WriteEnvironment,
  before: OwnedState,
  writes: readonly Write[],
  now: number,
): Draft {
  const { state, keys } = applyCommands(environment, before.store, writes, now);
  const next = { ...before, store: state };
  for (const { notes } of writes) if (notes) next.notes = { ...next.notes, ...notes };
  if (writes.some(({ command }) => command?.type === 'forget'))
    next.notes = { ...next.notes, keysErasedAt: now };
  const draft: Draft = { changes: {}, next, rows: new Map() };
  addActors(draft, environment, writes);
  addMissingActors(draft, environment, writes);
  if (keys.size > 0) addKeys(draft, environment, keys);
  addKeyLength(draft, writes);
  addResidentEntries(draft, before);
  addHeader(draft, before);
  return draft;
}

/**
 * Runs the commands through the same actor store that Raft uses. The store gets only the actors that
 * the commands need and no idempotency keys, so the `keys` that it returns are exactly the new ones.
 */
function applyCommands(
  { storage: { store }, cache, log }: WriteEnvironment,
  before: StoreState,
  writes: readonly Write[],
  now: number,
): { state: StoreState; keys: StoreState['keys'] } {
  const moment = { now, version: STATE_VERSION };
  const { actors: noActors, keys: noKeys } = before;
  let state = before;
  const apply = (command: { type: string }, actors: StoreState['actors']) => {
    const outcome = store.apply({ ...state, actors }, command, moment);
    if (outcome.problem !== undefined) log(outcome.problem, 'error');
    const applied = outcome.state as StoreState;
    state = { ...applied, actors: noActors, keys: noKeys };
    return applied.keys;
  };
  for (const { command, charts } of writes) {
    if (command) apply(command, noActors);
    if (charts) state = { ...state, charts };
  }
  const keep = toKeepCommand(writes, state.token);
  const keys = apply(keep, selectActors(keep, cache, noActors));
  // Starts an erasure that is due. With Raft, the leader's timer does this.
  if (store.dueAt(state) <= now) state = store.ring(state, moment).state as StoreState;
  return { state, keys };
}

/** Combines a batch into one command that stores actors, keys, and deliveries. */
const toKeepCommand = (writes: readonly Write[], token: number) => ({
  type: 'keep',
  token,
  changes: writes.flatMap(({ changes = [] }) => changes),
  untaken: writes.flatMap(({ untaken = [] }) => untaken),
  arrivals: writes.flatMap(({ arrivals = [] }) => arrivals),
  settled: writes.flatMap(({ settled = [] }) => settled),
});

const getActorId = ({ key }: IdempotencyRecord) => getKeyActorId(key);

/** Returns the stored actors that a `keep` command refers to. */
function selectActors(
  { changes, untaken, settled }: ReturnType<typeof toKeepCommand>,
  cache: ActorCache,
  noActors: StoreState['actors'],
): StoreState['actors'] {
  let actors = noActors;
  // If an outbox has no sender, the store schedules an erasure, which only Raft's log needs. A
  // placeholder for the sender prevents that.
  for (const { id } of settled) actors = actors.set(id, {} as PersistedActor);
  for (const id of [...changes.map((change) => change.id), ...untaken.map(getActorId)]) {
    const actor = cache.get(id);
    if (actor) actors = actors.set(id, actor);
  }
  return actors;
}

function addActors(draft: Draft, environment: WriteEnvironment, writes: readonly Write[]): void {
  for (const { changes = [], wakeup } of writes) {
    for (const change of changes) {
      const time = getWakeTime(change.actor);
      const storedTime = getWakeTime(environment.cache.get(change.id));
      if (time !== storedTime) addWakeup(draft, change.id, time);
      addActorAndHistory(draft, environment, change);
    }
    if (wakeup) addWakeup(draft, wakeup.id, wakeup.time);
  }
}

/** See `wakeup-table.ts` for the meaning of `-token`. */
function addWakeup({ changes, next }: Draft, id: string, time: number | undefined): void {
  if (time === undefined) {
    (changes.deletedWakeups ??= []).push(toRowKey(id));
    return;
  }
  const wakeAt = time === WAKE_ON_TAKEOVER ? -next.store.token : time;
  (changes.wakeups ??= []).push(toWakeupRow(id, wakeAt));
}

function addActorAndHistory(
  { changes, rows }: Draft,
  { storage, log }: WriteEnvironment,
  change: PersistedChange,
): void {
  const { id, actor, happened } = change;
  if (!actor) {
    (changes.deletedActors ??= []).push(toRowKey(id));
    rows.set(id, { actor, bytes: 0 });
    return;
  }
  const row = toActorRow(storage, id, actor);
  const [rowId, _status, _value, _context, _changedAt, rowData] = row;
  (changes.actors ??= []).push(row);
  rows.set(id, { actor, bytes: Buffer.byteLength(rowData) });
  if (storage.history.events > 0 && happened !== undefined) {
    recordOrWarn(id, actor.version, log, () => {
      // JSON escapes the characters that PostgreSQL cannot store.
      const data = JSON.stringify(storage.encodeHistoryEntry(actor, change).join(''));
      (changes.history ??= []).push([rowId, actor.version, data]);
    });
  }
}

/** Queues an erasure for each ID that can have idempotency keys but no actor after the commit. */
function addMissingActors(
  { changes, rows }: Draft,
  { cache }: WriteEnvironment,
  writes: readonly Write[],
): void {
  const untakenIds = writes.flatMap(({ untaken = [] }) => untaken.map(getActorId));
  const isMissing = (id: string) => !(rows.get(id) ?? cache.getRow(id)).actor;
  const missing = [...rows.keys(), ...untakenIds].filter(isMissing);
  if (missing.length > 0) changes.missingActors = [...new Set(missing)];
}

function addKeys(
  { changes, next }: Draft,
  { foundKeys }: WriteEnvironment,
  keys: StoreState['keys'],
): void {
  changes.keys = keys.entries().map(([key, digest]) => {
    const [entry, otherEntry] = next.notes.isIndexed ? [] : getEntryKeys([key]);
    const erased = isGeneratedKey(key) ? undefined : toErasedKey(key);
    return [...toKeyRow('keys', key, digest), entry, foundKeys.has(key), otherEntry, erased];
  });
}

/** Counts the new keys that `measureKeys` would count toward the state's size. */
function addKeyLength({ next }: Draft, writes: readonly Write[]): void {
  const previous = next.keyLength;
  for (const { changes = [], untaken = [], keyLength } of writes) {
    next.keyLength = keyLength ?? next.keyLength;
    for (const { key, asked } of untaken) next.keyLength += measureEntry(key, asked);
    for (const { key, asked } of changes)
      if (key !== undefined && !isGeneratedKey(key)) next.keyLength += measureEntry(key, asked);
  }
  next.length += next.keyLength - previous;
}

/** Adds the changed entries of the resident maps, and counts them toward the state's size. */
function addResidentEntries({ changes, next }: Draft, before: OwnedState): void {
  const state = next.store;
  for (const map of RESIDENT_MAPS) {
    if (state[map] === before.store[map]) continue;
    for (const [key, old, value] of state[map].differences(before.store[map] as never)) {
      next.length += measureEntry(key, value) - measureEntry(key, old);
      if (value === undefined) (changes.deletedEntries ??= []).push(toEntryKey(map, key));
      else (changes.entries ??= []).push(toEntryRow(map, key, value));
    }
  }
}

/** Adds the header if it has changed. An erasure also deletes the keys in `ERASED_KEYS`. */
function addHeader({ changes, next }: Draft, before: OwnedState): void {
  const state = next.store;
  const haveMembersChanged = Object.entries(getHeaderMembers(state)).some(
    ([name, value]) => value !== Reflect.get(before.store, name),
  );
  if (haveMembersChanged || next.notes !== before.notes) {
    changes.header = encodeHeader(state, next.notes);
    changes.token = state.token;
  }
  if (state.erasure?.keys !== before.store.erasure?.keys)
    (changes.deletedEntries ??= []).push(ERASED_KEYS);
}
