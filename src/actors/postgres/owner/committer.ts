import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import { IdleTimer } from '../connection/timing.ts';
import { RpcError } from '../../../node/api/rpc-error.ts';
import { createNotOwnerError } from '../../requests/errors.ts';
import { RejectedWriteError } from '../../host/environment/actor-writer.ts';
import { DatabaseError, STATEMENT_TIMEOUT } from '../connection/database-error.ts';
import type { RowChanges } from '../tables/rows.ts';
import { type FencedWriter, isEncodingError, RowError } from './fenced-writer.ts';

/** The delay before a failed commit is retried. */
const RETRY_MS = 50;

/** How long commits are retried before they fail and the service stops being ready. */
const RETRY_TIMEOUT_MS = 1500;

/** How long the owner stays idle before it checks that it could commit. */
const PROBE_INTERVAL_MS = 500;

/** A transaction takes no further writes after it reaches this many characters. */
const MAX_BATCH_LENGTH = 4_000_000;

/** A batch of writes, applied to a copy of the committed state. */
export interface PreparedCommit {
  changes: RowChanges;
  clock: number;
  /** Called after the commit, with its sequence number. */
  finish(seq: number): void;
}

interface CommitTarget<Write> {
  prepare(writes: Write[]): PreparedCommit;
  /** Returns whether a write has one of these idempotency keys, given as row keys. */
  hasKey(write: Write, keys: ReadonlySet<string>): boolean;
}

interface QueuedWrite<Write> {
  write: Write;
  length: number;
  resolve(): void;
  reject(error: Error): void;
}

export const toUnavailable = ({ message }: Error) =>
  new RpcError('temporarily-unavailable', message);

/**
 * Commits an owner's writes in order. Writes that arrive during a commit form the next one. A
 * commit that is known to have failed affects only its callers, so running promises continue.
 *
 * At most one write is in flight, and the owner's memory changes only after that write has committed.
 * An attempt ends in one of these ways:
 *
 * - Committed: `seq` advances, and the callers resolve.
 * - Duplicate keys: the writes that have those keys fail, and the others are tried again.
 * - `RowError`: the batch is halved until the write at fault is alone.
 * - `DatabaseError`: nothing was written, so the batch is retried for `RETRY_TIMEOUT_MS`.
 * - No response: `FencedWriter` turns the attempt into a commit or a `DatabaseError`.
 * - Fenced, or impossible to settle: `run` throws, which ends the ownership.
 */
export class Committer<Write> {
  /** Why commits currently fail, if they do. */
  problem: string | undefined;
  readonly #writer: FencedWriter;
  readonly #target: CommitTarget<Write>;
  readonly #queue: QueuedWrite<Write>[] = [];
  readonly #idle = new IdleTimer();
  /** The rows of the last failed commit. Only rows like them show whether a full disk has space again. */
  #failedChanges: RowChanges = {};
  #failingSince: number | undefined;
  #isStopped = false;

  constructor(writer: FencedWriter, target: CommitTarget<Write>) {
    this.#writer = writer;
    this.#target = target;
  }

  /**
   * Resolves after the commit.
   *
   * @param length the write's approximate size in characters
   * @throws RpcError `timeout` if the write may have committed, or `temporarily-unavailable`
   * @throws RejectedWriteError if the write's rows cannot be encoded, or the database rejected them
   */
  submit(write: Write, length = 0): Promise<void> {
    if (this.#isStopped) return Promise.reject(createNotOwnerError());
    this.#idle.wake();
    return new Promise((resolve, reject) => this.#queue.push({ write, length, resolve, reject }));
  }

  /** Makes `run` return after the current commit. */
  stop(): void {
    this.#isStopped = true;
    this.#idle.wake();
  }

  /** @throws RpcError if another process took over, or if the outcome of a commit is unknown */
  async run(): Promise<void> {
    let batch: QueuedWrite<Write>[] = [];
    try {
      for (;;) {
        await this.#waitForWork();
        if (this.#isStopped) return;
        batch = this.#takeBatch();
        await (batch.length > 0 ? this.#commit(batch) : this.#probe());
      }
    } catch (error) {
      const reply = error instanceof RpcError ? error : new RpcError('crash', String(error));
      for (const { reject } of batch) reject(reply);
      throw reply;
    } finally {
      this.#isStopped = true;
      for (const { reject } of this.#queue.splice(0)) reject(createNotOwnerError());
    }
  }

  async #waitForWork(): Promise<void> {
    if (this.#queue.length === 0 && !this.#isStopped) await this.#idle.sleep(PROBE_INTERVAL_MS);
    await nextTurn(); // Lets the other writes of this event loop iteration join the batch.
  }

  #takeBatch(): QueuedWrite<Write>[] {
    let count = 0;
    let total = 0;
    for (const { length } of this.#queue) {
      count++;
      total += length;
      if (total > MAX_BATCH_LENGTH) break;
    }
    return this.#queue.splice(0, count);
  }

  /** Resolves or rejects every write. */
  async #commit(writes: QueuedWrite<Write>[]): Promise<void> {
    let remaining = writes;
    while (remaining.length > 0) remaining = await this.#attempt(remaining);
  }

  /** Returns the writes that need another attempt. */
  async #attempt(batch: QueuedWrite<Write>[]): Promise<QueuedWrite<Write>[]> {
    let prepared: PreparedCommit | undefined;
    try {
      prepared = this.#prepare(batch);
      const duplicates = await this.#writer.write(prepared.changes, prepared.clock);
      if (duplicates) return this.#rejectDuplicates(batch, duplicates);
      if (prepared.changes.actors) this.#recover(); // See `#failedChanges`.
      prepared.finish(this.#writer.seq);
      for (const { resolve } of batch) resolve();
      return [];
    } catch (error) {
      if (!(error instanceof RowError || error instanceof DatabaseError)) throw error;
      return this.#handleFailure(batch, error, prepared?.changes ?? {});
    }
  }

  /** Returns the writes that have none of these keys. */
  #rejectDuplicates(batch: QueuedWrite<Write>[], keys: ReadonlySet<string>): QueuedWrite<Write>[] {
    const others = [];
    for (const queued of batch) {
      if (this.#target.hasKey(queued.write, keys))
        queued.reject(new RpcError('temporarily-unavailable', 'The idempotency key is in use'));
      else others.push(queued);
    }
    return others;
  }

  /** Handles an attempt that wrote nothing. Returns the writes that need another attempt. */
  async #handleFailure(
    batch: QueuedWrite<Write>[],
    failure: RowError | DatabaseError,
    changes: RowChanges,
  ): Promise<QueuedWrite<Write>[]> {
    if (failure instanceof RowError && batch.length > 1) {
      const half = Math.floor(batch.length / 2);
      await this.#commit(batch.slice(0, half));
      return batch.slice(half);
    }
    const error = failure instanceof RowError ? await this.#diagnose(failure.cause) : failure;
    const isOutage = error instanceof DatabaseError;
    if (isOutage) {
      const isOutOfTime = this.#recordFailure(error, changes);
      if (!isOutOfTime && !this.#isStopped) {
        await delay(RETRY_MS);
        return batch;
      }
    }
    for (const { reject } of batch) reject(isOutage ? toUnavailable(error) : error);
    return [];
  }

  #prepare(batch: QueuedWrite<Write>[]): PreparedCommit {
    try {
      return this.#target.prepare(batch.map(({ write }) => write));
    } catch (error) {
      throw isEncodingError(error) ? new RowError(error) : error;
    }
  }

  /**
   * Returns the error for a single write that failed at its rows. An SQLSTATE doesn't show that the
   * rows are at fault: a server near transaction ID wraparound reports the same one as an oversized
   * index entry. So the rows count as rejected only if a write without them succeeds.
   *
   * @returns a `DatabaseError` if other writes would fail too
   */
  async #diagnose(error: Error): Promise<Error> {
    if (error instanceof DatabaseError && !error.isRowRejected) return toUnavailable(error);
    try {
      await this.#writer.write({ isProbe: true }, 0);
      return new RejectedWriteError(error.message);
    } catch (thrown) {
      if (thrown instanceof RowError) return thrown.cause;
      if (thrown instanceof DatabaseError) return thrown;
      throw thrown;
    }
  }

  /** Checks that a commit would succeed, so that readiness is right even without requests. */
  async #probe(): Promise<void> {
    try {
      await this.#writer.write({ ...this.#failedChanges, isProbe: true }, 0);
    } catch (error) {
      if (error instanceof DatabaseError)
        return void this.#recordFailure(error, this.#failedChanges);
      if (!(error instanceof RowError)) throw error;
    }
    this.#recover();
  }

  /** Returns whether commits have been failing for too long to retry them. */
  #recordFailure(error: DatabaseError, changes: RowChanges): boolean {
    // Rows that were too slow to write would make every probe time out too.
    if (error.code === STATEMENT_TIMEOUT) this.#failedChanges = {};
    else if (changes.actors) this.#failedChanges = changes;
    this.#failingSince ??= performance.now();
    if (performance.now() - this.#failingSince < RETRY_TIMEOUT_MS) return false;
    this.problem = error.message;
    return true;
  }

  #recover(): void {
    this.#failedChanges = {};
    this.#failingSince = undefined;
    this.problem = undefined;
  }
}
