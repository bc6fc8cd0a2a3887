import { randomUUID } from 'node:crypto';
import { createBorrower } from './borrow-connection.ts';
import { TimeoutError, withTimeout } from './timing.ts';
import {
  TransientError,
  DatabaseError,
  LOCK_TIMEOUT,
  NO_PRIVILEGE,
  QueueTimeoutError,
} from './database-error.ts';
import { Lane } from './lane.ts';
import {
  createPool,
  destroyConnection,
  ignorePoolErrors,
  type PostgresConnection,
  type PostgresPool,
} from './pool.ts';
import { queryRows } from './query-rows.ts';
import { buildStatement, fillPlaceholders, type SqlValue } from './statement.ts';
import { TaskQueue } from '../../../service/common/task-queue.ts';

/** Default time limit for a statement. The server enforces it. */
export const TIMEOUT_MS = 2000;

/** A large statement gets one more millisecond for this many characters. */
export const CHARACTERS_PER_MS = 1000;

/** Default time limit for a statement in a transaction. */
const TRANSACTION_TIMEOUT_MS = 30_000;

/** Time limit for statements whose duration depends on the size of a table. */
export const BULK_TIMEOUT_MS = 600_000;

/** How much longer than the server this process waits, so that the server gives up first. */
const NETWORK_MARGIN_MS = 1500;

/** How often the reserved connections of an application's pool are checked. */
const RESERVATION_CHECK_MS = 50;

/** Makes the server end a transaction if this process pauses or vanishes, which releases its locks. */
const LIMIT_IDLE_TIME = `SET LOCAL idle_in_transaction_session_timeout = '30s'`;

export type Query = <Row>(text: string, values?: SqlValue[], timeoutMs?: number) => Promise<Row[]>;

/** While the application's transaction occupies the rest of a small pool, a lane shares a reserved connection. */
function withFallback(query: Query, fallback: Query): Query {
  return <Row>(...args: Parameters<Query>) =>
    query<Row>(...args).catch((error: DatabaseError) => {
      if (!error.isPoolInTransaction) throw error;
      return fallback<Row>(...args);
    });
}

/** The services that use an application's pool share one set of reserved connections. */
const sharedDatabases = new WeakMap<PostgresPool, Database>();

/**
 * Runs statements on three lanes, so that a commit never queues behind a scan, and a lease statement
 * never queues behind either. They can still wait for each other's locks on the server.
 *
 * It opens a fourth connection after a statement gets no response, and another during a backup or a
 * restore. It keeps no session state, so it works with PgBouncer.
 *
 * With an application's pool, each of the three lanes reserves a connection, so that it
 * doesn't queue behind the application's own queries.
 */
export class Database {
  /** For the lease and for messages between processes. */
  readonly control: Query;
  /** For commits. */
  readonly write: Query;
  /** For lookups by index. They share the connection of `write`, and at most one of them precedes a commit. */
  readonly read: Query;
  /** For statements that may read a whole table. */
  readonly scan: Query;
  readonly #pool: PostgresPool;
  readonly #ownsPool: boolean;
  /** The lanes that can be reserved, in order of importance. */
  readonly #lanes: Lane[];
  readonly #writeLane: Lane;
  readonly #transactions: Lane;
  /** For `#checkAbandoned`. */
  readonly #monitor: Lane;
  readonly #reservationTimer: NodeJS.Timeout | undefined;
  readonly #removeListeners: () => void;
  /** The number of services that have opened this object and not closed it. */
  #userCount = 0;

  private constructor(pool: PostgresPool, ownsPool: boolean) {
    this.#pool = pool;
    this.#ownsPool = ownsPool;
    const isReserved = !ownsPool;
    const checkOut = ownsPool ? () => pool.connect() : createBorrower(pool);
    const controlLane = new Lane(checkOut, isReserved);
    const scanLane = new Lane(checkOut, isReserved);
    this.#writeLane = new Lane(checkOut, isReserved);
    this.#lanes = [controlLane, this.#writeLane, scanLane];
    this.control = this.#createQuery(controlLane);
    this.write = withFallback(this.#createQuery(this.#writeLane), this.control);
    this.scan = withFallback(this.#createQuery(scanLane), this.write);
    const reads = new TaskQueue();
    const timeout = { ms: TIMEOUT_MS + NETWORK_MARGIN_MS, Error: QueueTimeoutError };
    this.read = (...args) => reads.run(() => this.write(...args), timeout);
    this.#transactions = new Lane(checkOut, false);
    this.#monitor = new Lane(checkOut, false);
    this.#removeListeners = ignorePoolErrors(pool);
    if (ownsPool) return;
    this.#checkReservations();
    this.#reservationTimer = setInterval(
      () => this.#checkReservations(),
      RESERVATION_CHECK_MS,
    ).unref();
  }

  /** @throws UsageError if `target` is neither a URL nor a pool, or if `pg` is not installed */
  static async open(target: string | PostgresPool, optionName: string): Promise<Database> {
    const isPool = typeof target === 'object' && target !== null && 'totalCount' in target;
    const pool = isPool ? target : await createPool(target, optionName);
    const database = sharedDatabases.get(pool) ?? new Database(pool, !isPool);
    sharedDatabases.set(pool, database);
    database.#userCount++;
    return database;
  }

  /** Runs `work` in a transaction. The server rolls it back if this process stalls for 30 seconds. */
  transaction<T>(
    work: (query: Query) => Promise<T>,
    mode: 'READ COMMITTED' | 'REPEATABLE READ' = 'READ COMMITTED',
  ): Promise<T> {
    return this.#transactions.run(async (connection) => {
      const query: Query = (text, values = [], timeoutMs = TRANSACTION_TIMEOUT_MS) =>
        this.#send(
          connection,
          `SET LOCAL statement_timeout = ${timeoutMs}; ${fillPlaceholders(text, values)}`,
          timeoutMs,
        );
      try {
        const begin = `BEGIN ISOLATION LEVEL ${mode}; ${LIMIT_IDLE_TIME}`;
        await this.#send(connection, begin, TIMEOUT_MS);
        const result = await work(query);
        await query('COMMIT');
        return result;
      } catch (error) {
        this.#transactions.discard(); // The server rolls the transaction back.
        throw error;
      }
    }, TIMEOUT_MS);
  }

  /**
   * Runs a statement on the connection of `write`, rolls it back, and returns its error. The server
   * logs a failed statement, so `data` is sent separately, as the setting `maelstate.data`.
   */
  dryRun(text: string, data: string, timeoutMs: number): Promise<DatabaseError | undefined> {
    const setData = `${LIMIT_IDLE_TIME}; SELECT set_config('maelstate.data', $1, true) IS NULL`;
    return this.#writeLane.run(async (connection) => {
      const send = async (sql: string) => void (await this.#send(connection, sql, timeoutMs));
      try {
        await send(`BEGIN; ${buildStatement(setData, [data], timeoutMs)}`);
        const error = await send(text).catch((thrown: DatabaseError) => thrown);
        await send('ROLLBACK');
        return error;
      } catch (error) {
        this.#writeLane.discard();
        throw error;
      }
    }, timeoutMs + NETWORK_MARGIN_MS);
  }

  /** Closes the connections. A pool that the application passed in stays open. */
  async close(): Promise<void> {
    if (--this.#userCount > 0) return;
    sharedDatabases.delete(this.#pool);
    clearInterval(this.#reservationTimer);
    for (const lane of this.#lanes) lane.unreserve();
    if (this.#ownsPool) await this.#pool.end();
    else this.#removeListeners();
  }

  /** Returns a function that runs one statement on a lane as its own transaction. */
  #createQuery(lane: Lane): Query {
    const tag = `/* ${randomUUID()} */ `; // Identifies the lane's statements on the server.
    return async <Row>(text: string, values: SqlValue[] = [], timeoutMs = TIMEOUT_MS) => {
      const statement = tag + buildStatement(text, values, timeoutMs);
      const send = (connection: PostgresConnection) =>
        this.#send<Row>(connection, statement, timeoutMs).catch((error: DatabaseError) => {
          if (!this.#canReuseConnection(error)) lane.discard();
          if (error.mayHaveCommitted) lane.suspendUntil(() => this.#checkAbandoned(tag));
          throw error;
        });
      return lane.run(send, timeoutMs + NETWORK_MARGIN_MS);
    };
  }

  /**
   * After most errors, the connection may be broken, or lead to a server that is no longer the primary.
   * On such a server, an abandoned commit can hold its locks forever, so even a lock timeout is
   * suspect while a lane is suspended.
   */
  #canReuseConnection({ code, isRowRejected }: DatabaseError): boolean {
    if (isRowRejected) return true;
    return code === LOCK_TIMEOUT && !this.#lanes.some(({ isSuspended }) => isSuspended);
  }

  /** Returns the rows of the last statement in `text`. Every failure becomes a `DatabaseError`. */
  async #send<Row>(
    connection: PostgresConnection,
    text: string,
    timeoutMs: number,
    { mayWrite = true } = {},
  ): Promise<Row[]> {
    try {
      return await withTimeout(queryRows<Row>(connection, text), timeoutMs + NETWORK_MARGIN_MS);
    } catch (error) {
      if (error instanceof TimeoutError) this.#discardAll();
      throw new DatabaseError(error, mayWrite);
    }
  }

  /**
   * If one connection gets no response, the server may be gone. A statement on another connection
   * to that server would then wait for its whole time limit, which can be 10 minutes.
   */
  #discardAll(): void {
    // A pool has no way to close its idle connections, except to check them out.
    for (let count = this.#pool.idleCount ?? 0; count > 0; count--) {
      this.#pool.connect().then(destroyConnection, () => {});
    }
    for (const lane of [...this.#lanes, this.#transactions, this.#monitor]) lane.discard();
  }

  /**
   * Neither a timeout nor a closed connection ends a commit that waits for a synchronous standby or
   * a stalled disk. A lane that replaced its connection each time would use up the server's sessions.
   *
   * @param tag how the statements of a lane begin
   * @throws DatabaseError if the server is still running one of them, or cannot be reached
   */
  async #checkAbandoned(tag: string): Promise<void> {
    const session = await this.#monitor.run(
      (connection) => this.#findRunningSession(connection, tag),
      TIMEOUT_MS + NETWORK_MARGIN_MS,
    );
    if (!session) return;
    const message =
      session.wait_event === 'SyncRep'
        ? 'timed out waiting for a synchronous standby. Restore the standby, or change synchronous_standby_names.'
        : 'timed out, and the server is still running the statement';
    throw new DatabaseError(new TransientError(message));
  }

  /** Returns a session that is running a statement with this tag, unless the role can't list sessions. */
  async #findRunningSession(connection: PostgresConnection, tag: string) {
    const statement = buildStatement(
      `SELECT wait_event FROM pg_stat_activity
       WHERE state = 'active' AND starts_with(query, $1) AND wait_event_type IS DISTINCT FROM 'Client'`,
      [tag],
      TIMEOUT_MS,
    );
    try {
      type Session = { wait_event: string | null };
      const [session] = await this.#send<Session>(connection, statement, TIMEOUT_MS, {
        mayWrite: false,
      });
      // After a failover, only a new connection leads to the new primary.
      if (session) this.#monitor.discard();
      return session;
    } catch (error) {
      this.#monitor.discard();
      if ((error as DatabaseError).code === NO_PRIVILEGE) return undefined;
      throw error;
    }
  }

  /** Gives up a reservation if the pool is so small that the application would never get a connection. */
  #checkReservations(): void {
    const { totalCount, waitingCount = 0, ending } = this.#pool;
    const reserved = this.#lanes.filter((lane) => lane.isReserved);
    const heldCount = reserved.filter((lane) => lane.hasConnection).length;
    const isStarving = waitingCount > 0 && heldCount > 0 && totalCount <= heldCount;
    if (ending || isStarving) reserved.at(-1)?.unreserve();
    else for (const lane of reserved) lane.reserve();
  }
}
