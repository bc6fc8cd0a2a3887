import { setMaxListeners } from 'node:events';
import { withTimeout } from '../connection/timing.ts';
import type { Log } from '../../../node/api/log.ts';
import { RpcError } from '../../../node/api/rpc-error.ts';
import { estimateJsonLength } from '../../../replication/raft/state/size/estimate-json-length.ts';
import type { ActorStore } from '../../backend/actor-reader.ts';
import type { ActorRequestHandler } from '../../backend/actor-request-handler.ts';
import type { ActorStorage } from '../../backend/actor-storage.ts';
import { createNotOwnerError } from '../../requests/errors.ts';
import { parseHistoryLine } from '../../history/history-store.ts';
import { measureChange } from '../../state/change-size.ts';
import type { AtomicWrite } from '../../host/environment/actor-writer.ts';
import type { ActorSource, GracefulExits } from '../../host/environment/host-environment.ts';
import type { HostedActorsState } from '../../state/stored-state.ts';
import type { ActorConditions } from '../../queries/actor-conditions.ts';
import type { ActorGroup } from '../../queries/count-actors.ts';
import { hasRunningWork, type PersistedActor } from '../../state/persisted-actor.ts';
import { registerMachineVersion, registerSharedVersion } from '../tables/shared-header.ts';
import { readActors, scanActors } from '../tables/actor-table.ts';
import { readHistory } from '../tables/history-table.ts';
import { readKeys, readOldestKeyTime } from '../tables/key-table.ts';
import { type Lease, RENEWALS_PER_LEASE, type Takeover } from '../tables/lease.ts';
import type { Tables } from '../tables/schema.ts';
import { ActorCache } from './state/actor-cache.ts';
import { ActorClock } from './actor-clock.ts';
import { ActorCounts } from './state/actor-counts.ts';
import { createBatchReader } from './state/batch-reader.ts';
import { Committer, type PreparedCommit, toUnavailable } from './committer.ts';
import { createTakeoverError, FencedWriter } from './fenced-writer.ts';
import { keepLease, renewLease } from './keep-lease.ts';
import { KeyDeduplicator } from './state/key-deduplicator.ts';
import { Maintenance } from './background/maintenance.ts';
import { applyWrites, type Write } from './state/apply-writes.ts';
import { type OwnedState, readOwnedState } from './state/owned-state.ts';
import type { SharedScans } from './background/shared-scans.ts';
import { WAKEUP_HORIZON_MS } from './background/wakeup-poller.ts';
import { parseHeader, STATE_VERSION } from '../tables/header.ts';

/** How long a request waits for the first count after a takeover. */
const COUNT_TIMEOUT_MS = 4000;

const MB = 1_000_000;

/** About the length of the keys that a full state accepts on the other back ends. */
const MAX_KEY_LENGTH_WHEN_FULL = 5_000_000;

export interface OwnerOptions {
  tables: Tables;
  lease: Lease;
  storage: ActorStorage;
  handler: ActorRequestHandler;
  scans: SharedScans;
  /** The memory for actors that no request is using, in bytes. */
  cacheBytes: number;
  log: Log;
}

/**
 * One period during which this process holds a machine's lease. The owner loads actors on demand,
 * and commits the changed rows before it responds.
 *
 * - `owned`, the cache, and the counts hold only committed data. A write changes them only
 *   after its commit.
 * - A command or a linearizable read needs either a commit or `#confirmOwnership`, so a replaced
 *   owner can't complete it. Watches and metrics skip that check, and can return outdated data.
 * - An owner runs once. After a failure, the next takeover creates a new one with an empty cache.
 *
 * The request handler uses this class as its `ActorStore`, and the actor host uses it as its
 * `ActorSource`. Those interfaces document their methods.
 */
export class Owner implements ActorStore, ActorSource {
  readonly options: OwnerOptions;
  /** The stored actors by status and state. */
  readonly counts = new ActorCounts();
  readonly source: ActorSource = this;
  readonly gracefulExits: GracefulExits = {
    list: () => this.owned.notes.gracefulExits ?? [],
    store: (gracefulExits) => this.submit({ notes: { gracefulExits } }),
  };
  /** The size that the other shards have reported. They report it only if the state has a limit. */
  otherShardsLength = 0;
  /** The committed state, without actors and idempotency keys. `run` sets it. */
  owned!: OwnedState;
  /** `owned` together with the cached actors and the keys that have been looked up. `run` sets it. */
  state!: HostedActorsState;
  readonly #takeover: Takeover;
  readonly #clock: ActorClock;
  readonly #cache: ActorCache;
  readonly #writer: FencedWriter;
  readonly #committer: Committer<Write>;
  readonly #stopping = new AbortController();
  /** Concurrent callers of these two functions share one statement. */
  readonly #confirm = createBatchReader(() => this.#confirmOwnership());
  readonly #synchronizeClock = createBatchReader(() => this.#readServerClock());
  readonly #keys: KeyDeduplicator;
  /** Set when the actors have started. */
  #maintenance: Maintenance | undefined;
  /** The error that ended the ownership, if `stop` didn't end it first. */
  #failure: Error | undefined;
  #hasReportedFull = false;

  constructor(options: OwnerOptions, takeover: Takeover) {
    const { tables, lease, cacheBytes } = options;
    this.options = options;
    setMaxListeners(0, this.signal); // Every background task listens while it sleeps.
    this.#takeover = takeover;
    this.#clock = new ActorClock(takeover, parseHeader(takeover.header).clockOffset);
    this.#cache = new ActorCache(
      cacheBytes,
      (ids) => this.#read(() => readActors(tables, ids)),
      (id, actor) => this.#onEvict(id, actor),
    );
    this.#writer = new FencedWriter(lease, takeover.seq);
    this.#committer = new Committer<Write>(this.#writer, {
      prepare: (writes) => this.#prepare(writes),
      hasKey: (write, keys) => this.#keys.hasKey(write, keys),
    });
    this.#keys = new KeyDeduplicator((keys) => this.#read(() => readKeys(tables, keys)));
  }

  /** Aborted when this process stops being the owner. */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  get seq(): number {
    return this.#writer.seq;
  }

  /** Why commits currently fail, if they do. */
  get problem(): string | undefined {
    return this.#committer.problem;
  }

  /** The lease survives one missed renewal. */
  get minStallMs(): number {
    return this.options.lease.durationMs / RENEWALS_PER_LEASE;
  }

  get version(): number {
    return STATE_VERSION;
  }

  /** The approximate size of the state, once the actors have been counted. */
  get length(): number | undefined {
    const { bytes } = this.counts;
    return bytes === undefined ? undefined : bytes + this.owned.length;
  }

  get isFull(): boolean {
    return (this.length ?? 0) + this.otherShardsLength >= this.options.storage.maxStateLength;
  }

  get hasManyKeys(): boolean {
    return this.owned.keyLength > MAX_KEY_LENGTH_WHEN_FULL;
  }

  get fullMessage(): string | undefined {
    if (!this.isFull) return undefined;
    return `The state has reached its limit of ${this.options.storage.maxStateLength / MB} MB, so new actors are rejected. Delete actors, or raise --max-state.`;
  }

  /** Returns the actors' time. See `ActorClock`. */
  now(): number {
    return this.#clock.now();
  }

  getMaxLagMs(): number {
    return this.#clock.getMaxLagMs();
  }

  /**
   * Runs the actors until `stop` is called.
   *
   * @throws Error if another process took over, or if this one can no longer tell. Its state may then be out of date.
   */
  async run(onReady: () => void): Promise<void> {
    const { tables, lease, storage, handler, scans } = this.options;
    const allowScans = scans.join(this.signal);
    const fail = (error: Error) => void this.#fail(error);
    const renewing = keepLease(lease, tables.processId, this.#clock, this.signal, () =>
      this.#storeClockOffset(),
    ).catch(fail);
    let committing: Promise<void> | undefined;
    try {
      this.#setState(await readOwnedState(tables, storage, this.#takeover.header));
      committing = this.#committer.run().catch(fail);
      await this.#claim();
      if (!this.signal.aborted) {
        handler.setStore(this);
        const { host } = handler.startActors(this, this.state.token, this.#keep);
        this.#maintenance = new Maintenance(this, host, scans);
        allowScans();
        onReady();
      }
    } catch (error) {
      fail(error as Error);
    }
    // The commit in progress still publishes its changes, so the actors stop only after it.
    await committing;
    handler.stopActors();
    handler.setStore(undefined);
    await renewing;
    if (this.#failure) throw this.#failure;
  }

  /** Makes `run` return after the current commit. */
  stop(): void {
    this.#stopping.abort();
    this.#committer.stop();
  }

  /** Adds a write to the next commit. See `Committer.submit`. */
  submit(write: Write, length?: number): Promise<void> {
    return this.#committer.submit(write, length);
  }

  hold<T>(ids: readonly string[], work: () => Promise<T>): Promise<T> {
    return this.#cache.hold(ids, work);
  }

  pin(id: string): Promise<void> | undefined {
    const loading = this.#cache.pin(id);
    if (!this.#clock.mayBeStale) return loading;
    // After a suspension, the actor must see the right time, or it would miss its expired timers.
    return Promise.all([loading, this.#synchronizeClock()]).then(ignore);
  }

  unpin(id: string): void {
    this.#cache.unpin(id);
  }

  deduplicate<T>(key: string, run: () => Promise<T>): Promise<T> {
    return this.#keys.run(key, run);
  }

  async mayHaveExpiredKeys(since: number): Promise<boolean> {
    const { tables, storage } = this.options;
    if (since >= this.now() - storage.keyRetentionMs) return false;
    // Keys expire in order, and only if there are many.
    return since < (await this.#read(() => readOldestKeyTime(tables)));
  }

  /** Without this check, a paused owner would return stale data. */
  async latest(): Promise<HostedActorsState> {
    await this.#confirm();
    return this.state;
  }

  async commit(type: 'keep' | 'forget', fields?: object): Promise<void> {
    if (type === 'keep') return this.submit({ ...fields }, estimateJsonLength(fields));
    await this.submit({ command: { type } });
    await this.#maintenance?.eraseKeysNow().catch(({ message }: Error) => {
      throw new RpcError('timeout', `The erasure is incomplete. ${message}`);
    });
  }

  async *list(after: string | undefined, conditions: ActorConditions, pageSize: number) {
    // Avoid the wider query if possible, because it can't use an application's index of active actors.
    const ignoresErrorWaits = conditions.ignoresErrorWaits && this.counts.mayHaveWaitingActors;
    const size = ignoresErrorWaits ? undefined : pageSize; // Waiting actors don't fill the page.
    try {
      yield* scanActors(this.options.tables, after, { ...conditions, ignoresErrorWaits }, size);
    } catch (error) {
      rethrowAsUnavailable(error as Error);
    }
  }

  async count(): Promise<ActorGroup[]> {
    const counted = this.#maintenance?.counted ?? Promise.resolve();
    await withTimeout(counted, COUNT_TIMEOUT_MS).catch(ignore);
    if (this.counts.bytes !== undefined) return this.counts.groups;
    const text = 'The new owner is still counting the actors. Try again later.';
    throw new RpcError('temporarily-unavailable', text);
  }

  async readHistory(id: string, limit: number) {
    const lines = await this.#read(() => readHistory(this.options.tables, id, limit));
    return lines.flatMap(parseHistoryLine);
  }

  /** Commits the result of one of the host's commands. */
  readonly #keep: AtomicWrite = (change, record, updates) => {
    // A response without a write must not come from a replaced owner either.
    if (!change && !record && !updates) return this.#confirm();
    const length = change ? measureChange(change, (id) => this.#cache.get(id)) : 0;
    return this.submit(
      { changes: change ? [change] : [], untaken: record ? [record] : [], ...updates },
      length,
    );
  };

  /** Rejects unless this process still has the lease, and the database has all of its commits. */
  async #confirmOwnership(): Promise<void> {
    const { tables, lease } = this.options;
    const { seq } = this;
    const current = await this.#read(() => lease.read(tables.database.read));
    // A commit can finish during the read. A lower number means that the database has lost commits.
    if (current.holder === tables.processId && current.seq >= seq) return;
    throw this.#fail(createTakeoverError());
  }

  /** Renews the lease in order to compare the actors' clock with the server's. */
  async #readServerClock(): Promise<void> {
    const isOwner = await this.#read(() => renewLease(this.options.lease, this.#clock));
    if (!isOwner) throw this.#fail(createTakeoverError());
  }

  /** Drops the host's copy of an actor that has left the cache. The poller finds its later timers again. */
  #onEvict(id: string, actor: PersistedActor | undefined): void {
    // The `wakeups` table doesn't hold the timers of an actor that waits or has running side effects.
    const isOnlyInMemory = hasRunningWork(actor) || actor?.waits !== undefined;
    const keepsUntil = isOnlyInMemory ? Infinity : this.now() + WAKEUP_HORIZON_MS;
    if (!this.signal.aborted) this.options.handler.session?.host.evict(id, keepsUntil);
  }

  /** Gets a fencing token, and registers the machine version before any actor runs on it. */
  async #claim(): Promise<void> {
    const { tables, storage } = this.options;
    const { store, notes } = this.owned;
    const command = { type: 'claim', node: tables.processId };
    // The actors must be checked again if they were last checked against another machine version.
    const migratedTo = notes.migratedTo === storage.migrationKey ? notes.migratedTo : undefined;
    // The claim increments the token. A queue that was complete for the previous owner stays complete.
    const erasureQueueToken = notes.erasureQueueToken === store.token ? store.token + 1 : undefined;
    const clockOffset = this.#clock.offset;
    await this.submit({ command, notes: { migratedTo, erasureQueueToken, clockOffset } });
    // No version is discarded until `Maintenance` has found out which ones the actors use.
    const charts = tables.shard
      ? await registerSharedVersion(tables, storage)
      : registerMachineVersion(storage, store.charts);
    await this.submit({ charts });
  }

  #storeClockOffset(): void {
    const clockOffset = this.#clock.offset;
    if (this.#maintenance && clockOffset !== this.owned.notes.clockOffset)
      this.submit({ notes: { clockOffset } }).catch(ignore); // The next renewal tries again.
  }

  #prepare(writes: Write[]): PreparedCommit {
    const { storage, handler, scans, log } = this.options;
    const cache = this.#cache;
    const clock = this.now();
    const environment = { storage, cache, foundKeys: this.#keys.found, log };
    const { next, changes, rows } = applyWrites(environment, this.owned, writes, clock);
    const finish = (seq: number) => {
      this.#setState(next);
      for (const [id, row] of rows) {
        this.counts.update(seq, id, cache.getRow(id), row);
        cache.setRow(id, row);
      }
      for (const write of writes) {
        this.#keys.markCommitted(write);
        handler.publish(write.changes ?? [], write);
      }
      scans.addHistory(changes.history);
      this.#reportIfFull();
    };
    return { changes, clock, finish };
  }

  /** Logs once each time that the state reaches its limit. */
  #reportIfFull(): void {
    const { fullMessage } = this;
    if (fullMessage !== undefined && !this.#hasReportedFull) this.options.log(fullMessage, 'error');
    this.#hasReportedFull = fullMessage !== undefined;
  }

  #setState(owned: OwnedState): void {
    this.owned = owned;
    const { keysErasedAt } = owned.notes;
    this.state = { ...owned.store, actors: this.#cache, keys: this.#keys.found, keysErasedAt };
  }

  /** Runs a statement that a caller can safely retry, so its failure is `temporarily-unavailable`. */
  async #read<T>(read: () => Promise<T>): Promise<T> {
    if (this.signal.aborted) throw createNotOwnerError();
    return read().catch(rethrowAsUnavailable);
  }

  /** Ends the ownership. Returns the error, so that the caller can throw it. */
  #fail(error: Error): Error {
    if (!this.signal.aborted) this.#failure = error;
    this.stop();
    return error;
  }
}

function rethrowAsUnavailable(error: Error): never {
  throw toUnavailable(error);
}

function ignore(): undefined {}
