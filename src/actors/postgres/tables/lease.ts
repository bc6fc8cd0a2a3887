import { type DatabaseError, LOCK_TIMEOUT, NO_PRIVILEGE } from '../connection/database-error.ts';
import { CHARACTERS_PER_MS, type Query, TIMEOUT_MS } from '../connection/database.ts';
import { getShardPrefix } from './layout.ts';
import { buildDryRun, buildTableLock } from './write-function.ts';
import { buildEnqueue, toQueueRows } from './erasure-queue.ts';
import { type RowChanges, toJsonb } from './rows.ts';
import { checkSchemaVersion, type Tables } from './schema.ts';

/** How many times a lease is renewed within its duration, so that one late renewal doesn't lose it. */
export const RENEWALS_PER_LEASE = 3;

const getWriteTimeout = (json: string) => TIMEOUT_MS + json.length / CHARACTERS_PER_MS;

const NOW_MS = `extract(epoch FROM clock_timestamp())::float8 * 1000`;

/** Makes the current transaction durable, and waits for synchronous standbys, whatever the session's setting. */
export const REQUIRE_FLUSH = `CASE WHEN current_setting('synchronous_commit') IN ('off', 'local')
  THEN set_config('synchronous_commit', 'on', true) END`;

/** Returns an SQL expression for the time after a duration from now, by the server's clock. */
export const getLeaseEnd = (durationMs: number) =>
  `clock_timestamp() + interval '${durationMs} ms'`;

/** The contents of a machine's row. */
export interface LeaseState {
  /** The process that took the lease last, or an empty string if it released the lease. */
  holder: string;
  /** The holder, or an empty string if the lease has expired. */
  owner: string;
  /** Increases with every write and every takeover. */
  seq: number;
  /** The fencing token of the owner's actor host. */
  token: number;
}

/** The result of taking the lease. Times are in milliseconds since the Unix epoch. */
export interface Takeover {
  seq: number;
  header: string | null;
  /** The latest known time of the actors' clock. */
  clock: number;
  serverTime: number;
  /** The value of `performance.now()` before the server read its clock. */
  sentAt: number;
}

/** The result of the `write_changes` function. If any member is set, nothing was written. */
export interface WriteResult {
  /** Where the function stopped. `fenced` and `probed` are not errors. */
  stage?: 'tables' | 'rows' | 'lease' | 'fenced' | 'probed';
  code?: string;
  message?: string;
  /** The row keys of idempotency keys that are already stored. */
  duplicates?: string[];
}

/** Reads the rows of a machine, its shards, and its processes, by name. */
export async function readLeases({ schema, machine }: Tables, query: Query) {
  const rows = await query<LeaseState & { machine: string }>(
    `SELECT machine, owner AS holder, seq, token,
       CASE WHEN lease_until > clock_timestamp() THEN owner ELSE '' END AS owner
     FROM ${schema}.machines WHERE machine = $1 OR starts_with(machine, $2)`,
    [machine, getShardPrefix(machine)],
  );
  return new Map<string, LeaseState>(
    rows.map((row) => [row.machine, { ...row, seq: Number(row.seq), token: Number(row.token) }]),
  );
}

/**
 * The statements that use the row of a machine or a shard, which holds the lease and fences writes.
 *
 * A write commits only if the row still has the writer as `owner` and the `seq` that the writer
 * expects. Safety depends on nothing else: `lease_until` only decides when a takeover may happen.
 *
 * | Transition | Condition                        | Effect                    |
 * | ---------- | -------------------------------- | ------------------------- |
 * | `acquire`  | Expired, or held by this process | Sets `owner`; `seq` + 2   |
 * | `write`    | Same `owner` and `seq`           | Extends it; `seq` + 1     |
 * | `settle`   | Same `owner`                     | `seq` + 2, once per write |
 * | `renew`    | Same `owner`                     | Extends it                |
 * | `release`  | Same `owner`                     | Clears `owner`            |
 */
export class Lease {
  /** How long the lease lasts after its last renewal. */
  readonly durationMs: number;
  readonly #tables: Tables;
  readonly #machines: string;
  readonly #end: string;

  constructor(tables: Tables, durationMs: number) {
    this.durationMs = durationMs;
    this.#tables = tables;
    this.#machines = `${tables.schema}.machines`;
    this.#end = getLeaseEnd(durationMs);
  }

  /** Creates the row if it is missing. NOT EXISTS avoids waiting for a transaction that is updating it. */
  async register(): Promise<void> {
    await this.#query(
      `INSERT INTO ${this.#machines} (machine)
       SELECT $1::text WHERE NOT EXISTS (SELECT FROM ${this.#machines} WHERE machine = $1)
       ON CONFLICT DO NOTHING`,
    );
  }

  async read(query = this.#tables.database.control): Promise<LeaseState> {
    return this.find(await readLeases(this.#tables, query));
  }

  /** Returns this lease from the result of `readLeases`. */
  find(leases: ReadonlyMap<string, LeaseState>): LeaseState {
    const { leaseName } = this.#tables;
    const state = leases.get(leaseName);
    if (!state) throw new Error(`The row of "${leaseName}" in ${this.#machines} is missing`);
    return state;
  }

  /**
   * Takes the lease unless another process holds it. Advancing `seq` by two also fences a delayed write from this
   * process, and keeps that write from appearing to have committed.
   */
  async acquire(): Promise<Takeover | undefined> {
    await checkSchemaVersion(this.#tables.database.control, this.#tables.schema);
    const sentAt = performance.now();
    const row = await this.#update<Takeover>(
      `owner = $2, seq = seq + 2, lease_until = ${this.#end}`,
      `(owner = $2 OR lease_until <= clock_timestamp())`,
      `seq, header, clock, ${NOW_MS} AS "serverTime"`,
    );
    if (!row) return undefined;
    const { seq, header, clock, serverTime } = row;
    return {
      seq: Number(seq),
      header,
      clock: Number(clock),
      serverTime: Number(serverTime),
      sentAt,
    };
  }

  /** @throws DatabaseError if the row cannot be written at the moment */
  async probe(): Promise<void> {
    await this.#update('seq = seq', 'true', 'seq');
  }

  /**
   * Extends the lease, and stores the actors' clock unless a later time is stored. Returns the
   * server's time, or `undefined` if another process took over.
   */
  async renew(clock: number): Promise<number | undefined> {
    const row = await this.#query<{ now: number }>(
      `UPDATE ${this.#machines} SET lease_until = ${this.#end}, clock = greatest(clock, $3)
       WHERE machine = $1 AND owner = $2 RETURNING ${NOW_MS} AS now`,
      clock,
    );
    return row && Number(row.now);
  }

  async release(): Promise<void> {
    await this.#query(
      `UPDATE ${this.#machines} SET owner = '', lease_until = '-infinity' WHERE machine = $1 AND owner = $2`,
    );
  }

  /**
   * Commits changes, advances the sequence number from `seq` to `seq + 1`, and extends the lease.
   * This fails unless this process is the owner and nothing was written since `seq`.
   */
  async write(seq: number, clock: number, changes: RowChanges): Promise<WriteResult> {
    const { database, schema, machine, leaseName, processId } = this.#tables;
    const json = toJsonb(changes);
    const values = [machine, leaseName, processId, seq, clock, json];
    let statement = `SELECT ${REQUIRE_FLUSH}, ${schema}.write_changes($1, $2, $3, $4, ${this.#end}, $5, $6) AS result`;
    if (changes.missingActors && !changes.isProbe) {
      // The same transaction queues the erasure, but only if the write succeeded.
      values.push(toQueueRows(changes.missingActors.map((id) => [id])));
      statement = `WITH written AS MATERIALIZED (${statement}), queued AS (
          ${buildEnqueue(schema, '$7')}, written WHERE result = '{}'
          ON CONFLICT (machine, key) DO UPDATE SET orphaned_at = NULL
        ) SELECT result FROM written`;
    }
    const [row] = await database.write<{ result: string }>(
      statement,
      values,
      getWriteTimeout(json),
    );
    return JSON.parse(row?.result as string) as WriteResult;
  }

  /**
   * Repeats a write that failed with `NO_PRIVILEGE`, without committing it, and returns the error if a
   * policy or a trigger rejects a row. `write_changes` can't read the field of an error that shows this.
   */
  async findRejection(seq: number, clock: number, changes: RowChanges) {
    const { database, schema, machine, leaseName } = this.#tables;
    const data = JSON.stringify([machine, leaseName, seq, clock, toJsonb(changes)]);
    const error = await database.dryRun(buildDryRun(schema), data, getWriteTimeout(data));
    return error?.code === NO_PRIVILEGE && error.isRowRejected ? error : undefined;
  }

  /**
   * Fences a write at `seq` whose response was lost. Repeating this has no further effect. Because
   * it is a write, it also waits for synchronous replicas.
   *
   * @returns the new sequence number and the write's outcome, or `undefined` if another process took over
   */
  async settle(seq: number): Promise<{ seq: number; hasCommitted: boolean } | undefined> {
    // The write adds 1 if it commits, and the fence adds 2. So the row is ahead of `seq` ($3) by
    // 0 (not written), 1 (written), 2 (not written, fenced), or 3 (written, fenced).
    const row = await this.#query<{ seq: string }>(
      `UPDATE ${this.#machines} SET seq = CASE WHEN seq - $3 < 2 THEN seq + 2 ELSE seq END
       WHERE machine = $1 AND owner = $2 AND seq - $3 BETWEEN 0 AND 3 RETURNING seq, ${REQUIRE_FLUSH}`,
      seq,
    );
    return row && { seq: Number(row.seq), hasCommitted: Number(row.seq) === seq + 3 };
  }

  /**
   * Updates the row. If the row is locked, ends a session that has locked it and has long been
   * waiting for its client, as happens when a process vanishes during a write.
   *
   * The update also needs the table locks of a commit. Otherwise, a process could take the lease
   * although it can't commit, and the other processes would report that they are ready.
   */
  async #update<Row>(assignments: string, condition: string, columns: string) {
    try {
      return await this.#query<Row>(
        `${buildTableLock(this.#tables.schema)};
         UPDATE ${this.#machines} SET ${assignments} WHERE machine = $1 AND ${condition}
         RETURNING ${columns}, ${REQUIRE_FLUSH}`,
      );
    } catch (error) {
      if ((error as DatabaseError).code !== LOCK_TIMEOUT) throw error;
      await this.#query(
        `SELECT pg_terminate_backend(pid) FROM pg_stat_activity, ${this.#machines} AS lease
         WHERE lease.machine = $1 AND backend_xid = lease.xmax AND state = 'active'
           AND wait_event = 'ClientRead' AND query_start < now() - interval '${this.durationMs} ms'`,
      ).catch(() => {}); // This requires the same role as that session.
      throw error;
    }
  }

  /** `$1` is the lease's name, and `$2` is this process. */
  async #query<Row>(text: string, ...values: number[]): Promise<Row | undefined> {
    const { database, leaseName, processId } = this.#tables;
    return (await database.control<Row>(text, [leaseName, processId, ...values]))[0];
  }
}
