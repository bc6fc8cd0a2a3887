import { hash } from 'node:crypto';
import type { AnyStateMachine } from 'xstate';
import type { Json } from '../../node/wire/json/json-value.ts';
import type { PersistedChange } from '../state/stored-state.ts';
import type { PersistedActor } from '../state/persisted-actor.ts';
import { withDisplayLimit } from '../values/display.ts';
import { toStoredActorView } from './actor-view.ts';
import { LONG_POLL_MS, type LatestChanges, type WatchResponse } from '../api/follow-actor.ts';

/**
 * Limits on the number of changes in a buffer and their total length in characters, across all actors.
 */
const MAX_CHANGES = 1000;
const MAX_LENGTH = 4_000_000;

/** An actor counts as watched for this long after a `watch` request, up to a number of actors. */
const WATCHED_MS = 10_000;
const MAX_WATCHED = 20_000;

/** Limits the memory for an ID, which a client chooses. */
const toWatchKey = (id: string) => (id.length > 64 ? hash('sha256', id) : id);

interface BufferedChange extends Pick<PersistedChange, 'id' | 'emitted'> {
  actor: PersistedActor;
  /** The size of the change in characters. */
  length: number;
  isDeleted?: boolean;
}

/** The changes that a feed passes to the next owner. They are sent between processes as JSON. */
export interface WatchedChanges {
  /** The watched actors, as results of `toWatchKey`. */
  keys: string[];
  changes: BufferedChange[];
}

/** The latest changes within the limits, oldest first. */
class ChangeBuffer {
  changes: BufferedChange[] = [];
  #length = 0;

  add(change: BufferedChange, onEvict?: (change: BufferedChange) => void): void {
    this.changes.push(change);
    this.#length += change.length;
    while (this.changes.length > MAX_CHANGES || this.#length > MAX_LENGTH) {
      const oldest = this.changes.shift() as BufferedChange;
      this.#length -= oldest.length;
      onEvict?.(oldest);
    }
  }

  eraseDeleted(): void {
    this.changes = this.changes.filter(({ isDeleted }) => !isDeleted);
    this.#length = this.changes.reduce((sum, { length }) => sum + length, 0);
  }
}

/**
 * Buffers recent actor changes for long-polling clients. Each client sends the last version that it
 * saw, so the node stores no per-client cursor. A slow client may miss evicted changes, but it
 * always gets the latest state.
 */
export class ChangeFeed {
  readonly #machine: AnyStateMachine;
  readonly #getActor: (id: string) => PersistedActor | undefined;
  readonly #recent = new ChangeBuffer();
  /** The older changes of watched actors, which the changes of other actors must not evict. */
  readonly #retained = new ChangeBuffer();
  /** The time of the latest `watch` request, by `toWatchKey`, oldest first. */
  readonly #watchedAt = new Map<string, number>();
  /** Callbacks of waiting requests, by the actor's id. */
  readonly #waiting = new Map<string, Set<() => void>>();
  #hasStopped = false;

  /** @param latest returns the stored state of an actor */
  constructor(machine: AnyStateMachine, latest: (id: string) => PersistedActor | undefined) {
    this.#machine = machine;
    this.#getActor = latest;
  }

  /** Records a change and wakes the actor's watchers. `actor` is omitted for a deletion. */
  add(id: string, actor?: PersistedActor, emitted?: Json): void {
    if (actor) {
      const length = id.length + actor.text.length + (JSON.stringify(emitted)?.length ?? 0);
      this.#recent.add({ id, actor, emitted, length }, this.#retainIfWatched);
    } else for (const change of this.#filter((other) => other.id === id)) change.isDeleted = true;
    for (const notify of this.#waiting.get(id) ?? []) notify();
  }

  /** Discards the changes of deleted actors. */
  eraseDeleted(): void {
    this.#recent.eraseDeleted();
    this.#retained.eraseDeleted();
  }

  /** Returns what the next owner needs to continue the current watches, if there are any. */
  exportWatched(): WatchedChanges | undefined {
    const keys = [...this.#watchedAt.keys()].filter((key) => this.#isWatched(key));
    if (keys.length === 0) return undefined;
    return { keys, changes: this.#filter(({ id }) => this.#isWatched(toWatchKey(id))) };
  }

  /** Continues the watches of the previous owner. */
  importWatched({ keys, changes }: WatchedChanges): void {
    for (const key of keys) this.#markAsWatched(key);
    for (const change of changes) this.#retained.add(change);
  }

  #filter(predicate: (change: BufferedChange) => boolean): BufferedChange[] {
    return [...this.#retained.changes.filter(predicate), ...this.#recent.changes.filter(predicate)];
  }

  readonly #retainIfWatched = (change: BufferedChange) => {
    if (this.#watchedAt.size > 0 && this.#isWatched(toWatchKey(change.id)))
      this.#retained.add(change);
  };

  #isWatched(key: string): boolean {
    return Date.now() - (this.#watchedAt.get(key) ?? -Infinity) < WATCHED_MS;
  }

  #markAsWatched(key: string): void {
    const watchedAt = this.#watchedAt;
    watchedAt.delete(key);
    watchedAt.set(key, Date.now());
    for (const oldest of watchedAt.keys()) {
      if (watchedAt.size <= MAX_WATCHED && this.#isWatched(oldest)) return;
      watchedAt.delete(oldest);
    }
  }

  /**
   * Returns the current state of each actor that changed after the given version. For a deleted
   * actor, returns its last buffered state, if any. Waits up to 2 seconds for a change.
   */
  async latest(since: readonly (readonly [id: string, version: number])[]): Promise<LatestChanges> {
    const versions = new Map(since); // A repeated ID must not repeat the actor in the response.
    const collectChanges = () => {
      const response: Required<LatestChanges> = { changes: [], gone: [] };
      for (const [id, version] of versions) {
        const isDeleted = this.#wasDeleted(id, version);
        const recent = isDeleted
          ? this.#getBufferedChanges(id, version).at(-1)?.actor
          : this.#getActor(id);
        const isRestored = !isDeleted && recent !== undefined && recent.version < version;
        if (recent && (recent.version > version || isRestored)) {
          const change = { version: recent.version, ...toStoredActorView(this.#machine, recent) };
          response.changes.push([id, isRestored ? { ...change, isRestored } : change]);
        } else if (isDeleted) response.gone.push(id);
      }
      return response;
    };
    const response = withDisplayLimit(collectChanges);
    // An immediate response would make a client that ignores `isRestored` poll nonstop.
    const hasNews = response.changes.some(([, { isRestored }]) => !isRestored);
    if (hasNews || response.gone.length > 0) return response;
    await this.#waitForChange([...versions.keys()]);
    return withDisplayLimit(collectChanges);
  }

  /**
   * Returns whether the actor instance that had this version was deleted, even if its ID was reused
   * since.
   */
  #wasDeleted(id: string, version: number): boolean {
    const actor = this.#getActor(id);
    return version > 0 && (!actor || (actor.beganAt ?? 0) >= version);
  }

  /**
   * Returns the buffered changes of the actor instance that had this version. Version 0 means the
   * current instance. Once an ID is reused, the changes of earlier instances are never returned,
   * because the ID may now belong to another user.
   */
  #getBufferedChanges(id: string, version: number) {
    const current = this.#getActor(id);
    const changes = this.#filter((change) => change.id === id);
    const { beganAt } = current ?? changes.at(-1)?.actor ?? {};
    const isWatched = version > 0 ? (beganAt ?? 0) < version : current !== undefined;
    return isWatched ? changes.filter(({ actor }) => actor.beganAt === beganAt) : [];
  }

  /** Completes all pending long polls at shutdown. */
  stop(): void {
    this.#hasStopped = true;
    for (const watchers of this.#waiting.values()) for (const notify of watchers) notify();
  }

  /** Resolves with the next change of one of these actors, or after two seconds. */
  #waitForChange(ids: readonly string[]): Promise<void> {
    return new Promise((resolve) => {
      if (this.#hasStopped) return resolve();
      const end = () => {
        clearTimeout(timer);
        for (const id of ids) {
          const watchers = this.#waiting.get(id);
          if (watchers?.delete(end) && watchers.size === 0) this.#waiting.delete(id);
        }
        resolve();
      };
      const timer = setTimeout(end, LONG_POLL_MS);
      for (const id of ids) this.#waiting.set(id, (this.#waiting.get(id) ?? new Set()).add(end));
    });
  }

  /**
   * Returns an actor's changes after version `since`, waiting up to 2 seconds for one. If `since`
   * is undefined, returns the current state.
   */
  async after(id: string, since: number | undefined): Promise<WatchResponse> {
    this.#markAsWatched(toWatchKey(id));
    const { version = 0, status = 'active' } = this.#getActor(id) ?? {};
    const isGone = () => since !== undefined && this.#wasDeleted(id, since);
    if (since !== undefined && version <= Math.max(since, 0) && status === 'active' && !isGone()) {
      await this.#waitForChange([id]);
    }
    const actor = isGone() ? undefined : this.#getActor(id);
    const recent = since === undefined ? [] : this.#getBufferedChanges(id, since);
    const candidates: Pick<BufferedChange, 'actor' | 'emitted'>[] = actor
      ? [...recent, { actor }]
      : recent;
    const changes: WatchResponse['changes'] = [];
    withDisplayLimit(() => {
      for (const { actor: next, emitted } of candidates) {
        if (next.version <= (changes.at(-1)?.version ?? since ?? 0)) continue;
        changes.push({ version: next.version, ...toStoredActorView(this.#machine, next), emitted });
      }
    });
    return { changes, hasEnded: isGone() || (actor?.status ?? 'active') !== 'active' };
  }
}
