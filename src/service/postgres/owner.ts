import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';
import type { Log } from '../../node/api/log.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import { estimateJsonLength } from '../../replication/raft/state/estimate-json-length.ts';
import type { ActorStore } from '../actors/actor-reader.ts';
import type { ActorStorage } from '../actors/actor-storage.ts';
import { parseHistoryLine } from '../actors/history/history-store.ts';
import { measureChange } from '../actors/host/group-commit.ts';
import type {
  DeliveryUpdates,
  HostedActorsState,
  HostEnvironment,
  PersistedChange,
} from '../actors/host/host-environment.ts';
import { DatabaseError } from './database.ts';
import { diffState, type RowChanges, type StoredState, toRowKey } from './rows.ts';
import { LEASE_MS, type Tables } from './tables.ts';

const RENEWAL_INTERVAL_MS = LEASE_MS / 3;
const RETRY_MS = 50;

/** A transaction takes no further commands after it reaches this many characters. */
const MAX_BATCH_LENGTH = 4_000_000;

/** The state may fill a third of the heap, because a backup or a reload needs a second copy. */
const MAX_LENGTH_IN_HEAP = Math.floor(getHeapStatistics().heap_size_limit / 3);

type StoreCommand = { type: string; changes?: PersistedChange[] } & DeliveryUpdates;

interface QueuedCommand {
  command: StoreCommand;
  resolve(reply: object): void;
  reject(error: unknown): void;
}

export const notOwnerError = () =>
  new RpcError('temporarily-unavailable', 'The actors are moving to another process. Try again.');

/**
 * One period during which this process holds a machine's lease. The owner keeps the state in memory, applies commands
 * to it, and commits the changed rows before it responds. Commands that arrive during a commit form the next one.
 */
export class Owner implements ActorStore {
  /** The database error that made `run` fail, if any. */
  databaseProblem: string | undefined;
  readonly maxLength: number;
  readonly #tables: Tables;
  readonly #storage: ActorStorage;
  readonly #log: Log;
  readonly #queue: QueuedCommand[] = [];
  #stored: StoredState;
  #seq: number;
  /** The database's time minus `performance.now()`. It never decreases, so the actors' clock never goes back. */
  #clockOffset: number;
  #renewedAt: number;
  /** History written since the last trim. The first commit trims, in case the limits have changed. */
  #untrimmedBytes = Infinity;
  #isTrimming = false;
  #hasReportedFull = false;
  #isStopped = false;
  #wake = () => {};

  private constructor(
    tables: Tables,
    storage: ActorStorage,
    log: Log,
    loaded: { stored: StoredState; seq: number; clockOffset: number },
  ) {
    this.#tables = tables;
    this.#storage = storage;
    this.#log = log;
    this.#stored = loaded.stored;
    this.#seq = loaded.seq;
    this.#clockOffset = loaded.clockOffset;
    this.#renewedAt = performance.now();
    this.maxLength = Math.min(storage.maxStateLength, MAX_LENGTH_IN_HEAP);
  }

  /** Takes the lease and loads the state. Returns `undefined` if another process holds the lease. */
  static async acquire(
    tables: Tables,
    storage: ActorStorage,
    log: Log,
  ): Promise<Owner | undefined> {
    const lease = await tables.acquireLease();
    if (!lease) return undefined;
    const { seq, now } = lease;
    const clockOffset = now - performance.now();
    // If a renewal fails and another process takes over, the first commit is fenced.
    const renew = () => void tables.renewLease(seq).catch(() => {});
    const timer = setInterval(renew, RENEWAL_INTERVAL_MS);
    try {
      const stored = await tables.readState(storage);
      return new Owner(tables, storage, log, { stored, seq, clockOffset });
    } finally {
      clearInterval(timer);
    }
  }

  get state(): HostedActorsState {
    return this.#stored.state;
  }

  get length(): number {
    return this.#stored.length;
  }

  get version(): number {
    return this.#storage.store.version;
  }

  get isFull(): boolean {
    return this.#hasReportedFull;
  }

  get seq(): number {
    return this.#seq;
  }

  /** Explains that the state has reached its size limit, or returns `undefined` if it has not. */
  get fullMessage(): string | undefined {
    if (this.#stored.length < this.maxLength) return undefined;
    const option =
      this.maxLength < this.#storage.maxStateLength ? '--max-old-space-size' : '--max-state';
    return `The state has reached its limit of ${Number((this.maxLength / 1e6).toPrecision(3))} MB, so new actors are rejected. Delete actors, or raise ${option}.`;
  }

  now(): number {
    return Math.floor(performance.now() + this.#clockOffset);
  }

  async latest(): Promise<HostedActorsState> {
    await this.commit('look');
    return this.state;
  }

  async readHistory(id: string, limit: number) {
    const lines = await this.#tables.readHistory(id, limit).catch((error: Error) => {
      throw new RpcError('temporarily-unavailable', error.message);
    });
    return lines.flatMap(parseHistoryLine);
  }

  /** Resolves to the command's reply after the commit. */
  commit(type: string, fields?: object): Promise<object> {
    if (this.#isStopped) return Promise.reject(notOwnerError());
    this.#wake();
    const command = { type, ...fields };
    return new Promise((resolve, reject) => this.#queue.push({ command, resolve, reject }));
  }

  readonly keep: HostEnvironment['keep'] = (change, record, updates) => {
    if (change) measureChange(change, (id) => this.state.actors.get(id));
    const [changes, untaken] = [change ? [change] : [], record ? [record] : []];
    return this.commit('keep', { token: this.state.token, changes, untaken, ...updates });
  };

  /** Makes `run` return after the current commit. */
  stop(): void {
    this.#isStopped = true;
    this.#wake();
  }

  /**
   * Commits commands until `stop` is called.
   *
   * @param onCommitted called for each committed command, in order
   * @throws RpcError if this process was fenced or could not commit. Its state may then be out of date.
   */
  async run(onCommitted: (command: StoreCommand) => void): Promise<void> {
    let batch: QueuedCommand[] = [];
    try {
      for (await this.#waitForWork(); !this.#isStopped; await this.#waitForWork()) {
        batch = this.#takeBatch();
        const now = this.now();
        const { state, replies } = this.#apply(batch, now);
        await this.#write(batch, state, now);
        this.#checkSize();
        for (const [index, { command, resolve }] of batch.entries()) {
          onCommitted(command);
          resolve(replies[index] as object);
        }
      }
    } catch (error) {
      const reply = error instanceof RpcError ? error : new RpcError('crash', String(error));
      for (const { reject } of batch) reject(reply);
      throw reply;
    } finally {
      this.#isStopped = true;
      for (const { reject } of this.#queue.splice(0)) reject(notOwnerError());
    }
  }

  get #msUntilRenewal(): number {
    return this.#renewedAt + RENEWAL_INTERVAL_MS - performance.now();
  }

  async #waitForWork(): Promise<void> {
    // Callers that just got a response can add their next command to this batch.
    if (this.#queue.length > 0 || this.#isStopped) return nextTurn();
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      timer = setTimeout(resolve, Math.max(0, this.#msUntilRenewal));
    });
    clearTimeout(timer);
  }

  #takeBatch(): QueuedCommand[] {
    let length = 0;
    const end = this.#queue.findIndex(
      ({ command }) => (length += estimateJsonLength(command)) > MAX_BATCH_LENGTH,
    );
    return this.#queue.splice(0, end === -1 ? Infinity : end + 1);
  }

  #apply(batch: QueuedCommand[], now: number): { state: HostedActorsState; replies: object[] } {
    const { store } = this.#storage;
    const moment = { now, version: store.version };
    let { state } = this;
    const replies = batch.map(({ command }) => {
      const outcome = store.apply(state, command as never, moment);
      if (outcome.problem !== undefined) this.#log(outcome.problem, 'error');
      state = outcome.state as HostedActorsState;
      return outcome.reply;
    });
    if (store.dueAt(state) <= now) state = store.ring(state, moment).state as HostedActorsState;
    return { state, replies };
  }

  async #write(batch: QueuedCommand[], state: HostedActorsState, clock: number): Promise<void> {
    const { changes, next } = diffState(this.#storage, this.#stored, state);
    this.#addHistory(batch, changes);
    const { header, ...rows } = changes;
    const seq = this.#seq;
    if (header === undefined && Object.values(rows).every(({ length }) => length === 0)) {
      // A read must also confirm ownership. Otherwise, a paused owner would return stale data.
      if (batch.length === 0 || this.#msUntilRenewal <= 0 || !(await this.#isCurrent())) {
        await this.#retry(false, () => this.#tables.renewLease(seq));
      }
    } else {
      await this.#retry(true, async (mayHaveCommitted) => {
        const now = await this.#tables.write({ seq, token: state.token, clock }, changes);
        // If an earlier attempt committed, `seq` has advanced. Confirming that with a write also waits for replicas.
        return now ?? (mayHaveCommitted ? this.#tables.renewLease(seq + 1) : undefined);
      });
      this.#seq++;
      this.#trimHistory();
    }
    this.#stored = next;
  }

  async #isCurrent(): Promise<boolean> {
    const lease = await this.#tables.readLease().catch(() => undefined);
    return lease?.seq === this.#seq;
  }

  /**
   * Repeats a fenced statement until it succeeds, is fenced, or has failed for the duration of a lease.
   *
   * @throws RpcError `timeout` if a write may have committed, and otherwise `temporarily-unavailable`
   */
  async #retry(
    isWrite: boolean,
    attempt: (mayHaveCommitted: boolean) => Promise<number | undefined>,
  ): Promise<void> {
    const deadline = performance.now() + LEASE_MS;
    let mayHaveCommitted = false;
    for (; ; await delay(RETRY_MS)) {
      const sentAt = performance.now();
      try {
        const now = await attempt(mayHaveCommitted);
        if (now === undefined) break;
        this.#renewedAt = sentAt;
        this.#clockOffset = Math.max(this.#clockOffset, now - performance.now());
        return;
      } catch (error) {
        if (!(error instanceof DatabaseError)) throw error;
        mayHaveCommitted ||= isWrite && error.mayHaveCommitted;
        if (performance.now() < deadline) continue;
        this.databaseProblem = error.message;
        break;
      }
    }
    const problem = this.databaseProblem ?? 'Another process took over the actors';
    throw new RpcError(mayHaveCommitted ? 'timeout' : 'temporarily-unavailable', problem);
  }

  #addHistory(batch: QueuedCommand[], changes: RowChanges): void {
    const { history, encodeHistoryEntry } = this.#storage;
    const byActor = new Map<string, RowChanges['history']>();
    for (const { command } of batch) {
      for (const change of command.changes ?? []) {
        const id = toRowKey(change.id);
        const { actor } = change;
        if (!actor) {
          byActor.delete(id);
          changes.deletedHistories.push(id);
        } else if (history.events > 0 && change.happened !== undefined) {
          // JSON escapes the characters that PostgreSQL cannot store.
          const data = JSON.stringify(encodeHistoryEntry(actor, change));
          this.#untrimmedBytes += Buffer.byteLength(data);
          byActor.set(id, [...(byActor.get(id) ?? []), [id, actor.version, data]]);
        }
      }
    }
    changes.history = [...byActor.values()].flat();
  }

  /** Trims the history to half of its size limit in the background, each time the other half has been written. */
  #trimHistory(): void {
    const { events, bytes } = this.#storage.history;
    if (this.#isTrimming || this.#untrimmedBytes < bytes / 2) return;
    this.#isTrimming = true;
    this.#untrimmedBytes = 0;
    void this.#tables
      .trimHistory(events === 0 ? 0 : events + 1, bytes / 2)
      .catch((error: Error) => {
        if (!this.#isStopped) this.#log(`Cannot trim the history. ${error.message}`, 'warning');
      })
      .finally(() => (this.#isTrimming = false));
  }

  /** Logs when the state becomes full. */
  #checkSize(): void {
    const message = this.fullMessage;
    if (message !== undefined && !this.#hasReportedFull) this.#log(message, 'error');
    this.#hasReportedFull = message !== undefined;
  }
}
