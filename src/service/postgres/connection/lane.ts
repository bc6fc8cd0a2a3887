import { TaskQueue } from './task-queue.ts';
import { withTimeout } from './timing.ts';
import { TransientError, DatabaseError } from './database-error.ts';
import {
  CONNECT_TIMEOUT_MS,
  destroyConnection,
  type PostgresConnection,
  type PostgresPool,
} from './pool.ts';

/** Delay before the next connection attempt. It doubles after each failure. */
const MIN_BACKOFF_MS = 50;
const MAX_BACKOFF_MS = 1000;

/** Runs one kind of statement on one connection at a time, so that it never waits for another kind. */
export class Lane {
  readonly #pool: PostgresPool;
  readonly #queue = new TaskQueue();
  /** Whether the lane keeps its connection between statements, instead of returning it to the pool. */
  #isReserved: boolean;
  #connection: PostgresConnection | undefined;
  /** A request that outlived its timeout keeps its place in the pool's queue. */
  #connecting: Promise<void> | undefined;
  /** Set while the lane is suspended. See `suspendUntil`. */
  #beforeConnect: (() => Promise<void>) | undefined;
  /** After a failed connection attempt, statements fail with the same error until this time. */
  #backoff: { error: DatabaseError; delayMs: number; until: number } | undefined;

  constructor(pool: PostgresPool, isReserved: boolean) {
    this.#pool = pool;
    this.#isReserved = isReserved;
  }

  get isReserved(): boolean {
    return this.#isReserved;
  }

  get isSuspended(): boolean {
    return this.#beforeConnect !== undefined;
  }

  get hasConnection(): boolean {
    return this.#connection !== undefined;
  }

  /** Gets the reserved connection in advance, or replaces it if it has broken. */
  reserve(): void {
    if (!this.#isReserved || this.#connection || this.#queue.isBusy) return;
    this.run(async () => {}, 0).catch(() => {}); // The next statement reports the error.
  }

  /** Returns the connection to the pool as soon as it is idle. Later statements borrow one. */
  unreserve(): void {
    this.#isReserved = false;
    if (!this.#queue.isBusy) this.#release();
  }

  /** Keeps the lane from getting another connection until `check` has resolved once. */
  suspendUntil(check: () => Promise<void>): void {
    this.#beforeConnect = check;
  }

  /** Runs `work`, which must discard the connection if it may be broken or in a transaction. */
  run<T>(
    work: (connection: PostgresConnection, discard: () => void) => Promise<T>,
    waitMs: number,
  ): Promise<T> {
    return this.#queue.run(async () => {
      try {
        return await work(this.#connection ?? (await this.#connect()), this.discard);
      } finally {
        if (!this.#isReserved) this.#release();
      }
    }, waitMs);
  }

  async #connect(): Promise<PostgresConnection> {
    const backoff = this.#backoff;
    if (backoff && performance.now() < backoff.until) throw backoff.error;
    try {
      if (this.#beforeConnect) await this.#beforeConnect();
      this.#beforeConnect = undefined;
      this.#connecting ??= this.#pool
        .connect()
        .then((connection) => {
          connection.on('error', this.discard);
          this.#connection = connection;
          // The statement that requested the connection may have timed out.
          if (!this.#isReserved && !this.#queue.isBusy) this.#release();
        })
        .finally(() => (this.#connecting = undefined));
      await withTimeout(this.#connecting, CONNECT_TIMEOUT_MS);
      if (!this.#connection) throw new TransientError('connection terminated');
      this.#backoff = undefined;
      return this.#connection;
    } catch (cause) {
      const error = cause instanceof DatabaseError ? cause : new DatabaseError(cause);
      const delayMs = backoff ? Math.min(2 * backoff.delayMs, MAX_BACKOFF_MS) : MIN_BACKOFF_MS;
      const jitter = 0.5 + Math.random() / 2;
      const until = performance.now() + delayMs * jitter;
      this.#backoff = { error, delayMs, until };
      throw error;
    }
  }

  /** Closes the connection, which also fails the statement in progress. */
  readonly discard = () => this.#release(true);

  #release(destroy = false): void {
    const connection = this.#connection;
    this.#connection = undefined;
    connection?.off('error', this.discard);
    if (connection && destroy) destroyConnection(connection);
    else connection?.release(false);
  }
}
