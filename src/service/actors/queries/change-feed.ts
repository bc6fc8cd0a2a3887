import type { AnyStateMachine } from 'xstate';
import type { Json } from '../../../node/wire/json-value.ts';
import type { PersistedChange } from '../stored-state.ts';
import type { PersistedActor } from '../system/persisted-actor.ts';
import { withDisplayLimit } from '../values/display.ts';
import { toStoredActorView } from './actor-view.ts';
import { LONG_POLL_MS, type LatestChanges, type WatchResponse } from './follow-actor.ts';

/**
 * Limits on the number of buffered changes and their total length in characters, across all actors.
 */
const MAX_CHANGES = 1000;
const MAX_LENGTH = 4_000_000;

interface BufferedChange extends Pick<PersistedChange, 'id' | 'emitted'> {
  actor: PersistedActor;
  /** The size of the change in characters. */
  length: number;
  isDeleted?: boolean;
}

/**
 * Buffers recent actor changes for long-polling clients. Each client sends the last version that it
 * saw, so the node stores no per-client cursor. A slow client may miss evicted changes, but it
 * always gets the latest state.
 */
export class ChangeFeed {
  readonly #machine: AnyStateMachine;
  readonly #getActor: (id: string) => PersistedActor | undefined;
  #recent: BufferedChange[] = [];
  #length = 0;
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
      this.#recent.push({ id, actor, emitted, length });
      this.#length += length;
    } else for (const change of this.#recent) change.isDeleted ||= change.id === id;
    while (this.#recent.length > MAX_CHANGES || this.#length > MAX_LENGTH) {
      this.#length -= this.#recent.shift()?.length ?? 0;
    }
    for (const notify of this.#waiting.get(id) ?? []) notify();
  }

  /** Discards the changes of deleted actors. */
  eraseDeleted(): void {
    this.#recent = this.#recent.filter(({ isDeleted }) => !isDeleted);
    this.#length = this.#recent.reduce((sum, { length }) => sum + length, 0);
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
        if (recent && recent.version > version) {
          response.changes.push([
            id,
            { version: recent.version, ...toStoredActorView(this.#machine, recent) },
          ]);
        } else if (isDeleted) response.gone.push(id);
      }
      return response;
    };
    const response = withDisplayLimit(collectChanges);
    if (response.changes.length + response.gone.length > 0) return response;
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
    const changes = this.#recent.filter((change) => change.id === id);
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
    const { version = 0, status = 'active' } = this.#getActor(id) ?? {};
    const isGone = () => since !== undefined && this.#wasDeleted(id, since);
    if (since !== undefined && version <= since && status === 'active' && !isGone()) {
      await this.#waitForChange([id]);
    }
    const actor = isGone() ? undefined : this.#getActor(id);
    const recent = since === undefined ? [] : this.#getBufferedChanges(id, since);
    const changes: WatchResponse['changes'] = [];
    withDisplayLimit(() => {
      for (const { actor: storedActor, emitted } of [
        ...recent,
        ...(actor ? [{ actor, emitted: undefined }] : []),
      ]) {
        const last = changes.at(-1)?.version ?? since ?? 0;
        if (storedActor.version <= last) continue;
        changes.push({
          version: storedActor.version,
          ...toStoredActorView(this.#machine, storedActor),
          emitted,
        });
      }
    });
    return { changes, hasEnded: isGone() || (actor?.status ?? 'active') !== 'active' };
  }
}
