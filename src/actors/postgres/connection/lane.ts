import { withTimeout } from './timing.ts';
import { TransientError, DatabaseError, QueueTimeoutError } from './database-error.ts';
import { CONNECT_TIMEOUT_MS, destroyConnection, type PostgresConnection } from './pool.ts';
import { TaskQueue } from '../../../service/common/task-queue.ts';

/** Delay before the next connection attempt. It doubles after each failure. */
const MIN_BACKOFF_MS = 50;
const MAX_BACKOFF_MS = 1000;

/** Runs one kind of statement on one connection at a time, so that it never waits for another kind. */
export class Lane {
  readonly #checkOut: () => Promise<PostgresConnection>;
  readonly #queue = new TaskQueue();
  /** Whether the lane keeps its connection between statements, instead of returning it to the pool. */
  isReserved: boolean;
  #connection: PostgresConnection | undefined;
  /** The pending request for a connection. After a timeout, it keeps its place in the pool's queue. */
  #connecting: Promise<void> | undefined;
  /** Set while the lane is suspended. See `suspendUntil`. */
  #beforeConnect: (() => Promise<void>) | undefined;
  /** After a failed connection attempt, statements fail with the same error until this time. */
  #backoff: { error: DatabaseError; delayMs: number; until: number } | undefined;

  constructor(checkOut: () => Promise<PostgresConnection>, isReserved: boolean) {
    this.#checkOut = checkOut;
    this.isReserved = isReserved;
  }

  get isSuspended(): boolean {
    return this.#beforeConnect !== undefined;
  }

  get hasConnection(): boolean {
    return this.#connection !== undefined;
  }

  /** Gets the reserved connection in advance, or replaces it if it has broken. */
  reserve(): void {
    if (!this.isReserved || this.#connection || this.#queue.isBusy) return;
    this.run(async () => {}, 0).catch(() => {}); // The next statement reports the error.
  }

  /** Returns the connection to the pool as soon as it is idle. Later statements borrow one. */
  unreserve(): void {
    this.isReserved = false;
    if (!this.#queue.isBusy) this.#release();
  }

  /** Keeps the lane from getting another connection until `check` has resolved once. */
  suspendUntil(check: () => Promise<void>): void {
    this.#beforeConnect = check;
  }

  /** Runs `work`, which must call `discard` if it leaves the connection broken or in a transaction. */
  run<T>(work: (connection: PostgresConnection) => Promise<T>, waitMs: number): Promise<T> {
    const task = async () => {
      try {
        return await work(this.#connection ?? (await this.#connect()));
      } finally {
        if (!this.isReserved) this.#release();
      }
    };
    return this.#queue.run(task, { ms: waitMs, Error: QueueTimeoutError });
  }

  /** Closes the connection, which also fails the statement in progress. */
  readonly discard = (): void => {
    const connection = this.#takeConnection();
    if (connection) destroyConnection(connection);
  };

  async #connect(): Promise<PostgresConnection> {
    if (this.#backoff && performance.now() < this.#backoff.until) throw this.#backoff.error;
    try {
      if (this.#beforeConnect) await this.#beforeConnect();
      this.#beforeConnect = undefined;
      this.#connecting ??= this.#checkOut()
        .then((connection) => this.#onConnected(connection))
        .finally(() => (this.#connecting = undefined));
      await withTimeout(this.#connecting, CONNECT_TIMEOUT_MS);
      if (!this.#connection) throw new TransientError('connection terminated');
      this.#backoff = undefined;
      return this.#connection;
    } catch (cause) {
      const error = cause instanceof DatabaseError ? cause : new DatabaseError(cause);
      this.#extendBackoff(error);
      throw error;
    }
  }

  #onConnected(connection: PostgresConnection): void {
    connection.on('error', this.discard);
    this.#connection = connection;
    // The statement that requested the connection may have timed out.
    if (!this.isReserved && !this.#queue.isBusy) this.#release();
  }

  #extendBackoff(error: DatabaseError): void {
    const previous = this.#backoff;
    const delayMs = previous ? Math.min(2 * previous.delayMs, MAX_BACKOFF_MS) : MIN_BACKOFF_MS;
    const jitter = 0.5 + Math.random() / 2;
    this.#backoff = { error, delayMs, until: performance.now() + delayMs * jitter };
  }

  /** Returns the connection to the pool. */
  #release(): void {
    this.#takeConnection()?.release(false);
  }

  #takeConnection(): PostgresConnection | undefined {
    const connection = this.#connection;
    this.#connection = undefined;
    connection?.off('error', this.discard);
    return connection;
  }
}
