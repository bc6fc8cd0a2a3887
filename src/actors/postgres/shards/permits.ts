import { setTimeout as delay } from 'node:timers/promises';
import type { SharedLimits } from '../../host/environment/host-environment.ts';
import { PermitQueue, type PermitSource } from '../../host/environment/permit-queue.ts';
import { toRowKey } from '../../state/row-key.ts';
import type { Tables } from '../tables/schema.ts';
import { getMemberName, isRunningSql } from './membership.ts';

/** How often a process asks for permits while promises wait. */
const POLL_MS = 25;

/**
 * A process keeps a free permit for its own next promise, unless a promise in another process was
 * due this much earlier. In strict order, a permit would be idle for a poll after most calls.
 */
const MAX_OVERTAKE_MS = 1000;

/**
 * Enforces `limits.concurrency` across processes. All shards of a process share its permits, so a
 * call keeps its permit after its shard has moved.
 */
export class Permits implements SharedLimits {
  readonly #tables: Tables;
  readonly #leaseMs: number;
  readonly #rows = new Map<string, PermitRow>();

  constructor(tables: Tables, leaseMs: number) {
    this.#tables = tables;
    this.#leaseMs = leaseMs;
  }

  /** Whether a call of this process holds a permit. */
  get isInUse(): boolean {
    return [...this.#rows.values()].some(({ queue }) => queue.demand.running > 0);
  }

  getQueue(name: string, limit: number): PermitQueue {
    const row = this.#rows.get(name) ?? new PermitRow(this.#tables, this.#leaseMs, name, limit);
    this.#rows.set(name, row);
    return row.queue;
  }

  stop(): void {
    for (const row of this.#rows.values()) row.hasStopped = true;
  }
}

/**
 * This process's row in the `permits` table for one promise name. Its `running` column is never
 * lower than the number of running calls, and it counts for as long as the process is running.
 *
 * The `shard` column names a row in `machines`.
 */
class PermitRow implements PermitSource {
  readonly queue: PermitQueue;
  hasStopped = false;
  readonly #tables: Tables;
  readonly #leaseMs: number;
  readonly #name: string;
  readonly #limit: number;
  /** The latest due time of a promise that may reuse a permit. */
  #reuseUntil = -Infinity;
  #isSynchronizing = false;
  #hasChanged = false;

  constructor(tables: Tables, leaseMs: number, name: string, limit: number) {
    this.queue = new PermitQueue(limit, this);
    this.#tables = tables;
    this.#leaseMs = leaseMs;
    this.#name = name;
    this.#limit = limit;
  }

  mayReuse(dueAt: number): boolean {
    return dueAt <= this.#reuseUntil;
  }

  onDemandChange(): void {
    this.#hasChanged = true;
    if (!this.#isSynchronizing) void this.#synchronize();
  }

  /** Updates the row until no promise waits and the row matches the queue. */
  async #synchronize(): Promise<void> {
    this.#isSynchronizing = true;
    let delayMs: number | undefined = 0;
    while (delayMs !== undefined) {
      await delay(delayMs, undefined, { ref: false });
      if (this.hasStopped) break;
      this.#hasChanged = false;
      const { demand } = this.queue;
      // The owners of the shards report database errors.
      const grant = await this.#request(demand).catch(() => undefined);
      this.#reuseUntil = grant?.reuseUntil ?? -Infinity;
      this.queue.grant(grant?.granted ?? 0);
      delayMs = grant ? this.#getNextDelay(demand, grant.granted) : POLL_MS;
    }
    this.#isSynchronizing = false;
  }

  /** Returns the time until the next request, or `undefined` if the row needs no further update. */
  #getNextDelay(requested: PermitQueue['demand'], granted: number): number | undefined {
    const { running, waiting } = this.queue.demand;
    const isStored = granted === requested.waiting && running === requested.running + granted;
    if (isStored && waiting === 0) return undefined;
    return this.#hasChanged ? 0 : POLL_MS;
  }

  /**
   * Stores the demand, and takes free permits. The advisory lock lets one process decide at a time, so
   * two processes never take the same permit. The DELETE removes the rows of processes that are gone.
   *
   * - `others` sums up the other running processes: the permits that they have `taken`, and their
   *   waiting promises that are `ahead`, because that process's first promise was due earlier.
   * - `granted` is the rest of the limit, up to the number of waiting promises. It has no row if this
   *   process's own membership expired more than a lease duration ago.
   * - `stored` counts the granted permits as running before their calls start. EXCEPT skips the
   *   write if the row is unchanged.
   */
  async #request({ running, waiting, dueAt }: PermitQueue['demand']) {
    const { database, schema, machine } = this.#tables;
    const isRunning = isRunningSql(this.#leaseMs);
    const [row] = await database.write<{ count: string; taken: string; due_at: number | null }>(
      `SELECT pg_advisory_xact_lock(hashtext($1 || ' ' || $2));
       DELETE FROM ${schema}.permits WHERE machine = $1 AND name = $2
         AND NOT EXISTS (SELECT FROM ${schema}.machines AS lease WHERE lease.machine = shard);
       WITH others AS (
         SELECT coalesce(sum(running), 0) AS taken, min(due_at) FILTER (WHERE waiting > 0) AS due_at,
           coalesce(sum(waiting) FILTER (WHERE (due_at, shard) < ($7, $3)), 0) AS ahead
         FROM ${schema}.permits JOIN ${schema}.machines AS lease ON lease.machine = shard
         WHERE permits.machine = $1 AND name = $2 AND shard <> $3 AND lease.token = permits.token AND ${isRunning}
       ), granted AS (
         SELECT greatest(0, least($6::bigint, $4::bigint - $5::bigint - taken - ahead)) AS count, token
         FROM others, ${schema}.machines WHERE machine = $3 AND ${isRunning}
       ), stored AS (
         INSERT INTO ${schema}.permits (machine, name, shard, token, running, waiting, due_at)
         SELECT $1::text, $2::text, $3::text, token, $5 + count, $6 - count, $7::float8 FROM granted
         EXCEPT SELECT * FROM ${schema}.permits WHERE machine = $1 AND name = $2 AND shard = $3
         ON CONFLICT (machine, name, shard) DO UPDATE SET (running, waiting, due_at) =
           (excluded.running, excluded.waiting, excluded.due_at)
       )
       SELECT count, taken, due_at FROM granted, others`,
      [
        machine, // $1
        toRowKey(this.#name), // $2
        getMemberName(this.#tables), // $3
        this.#limit, // $4
        running, // $5
        waiting, // $6
        dueAt, // $7
      ],
    );
    if (!row) return undefined; // The other processes consider this one gone.
    // The limit can be exceeded after a partition, or while a deployment lowers it.
    const isExceeded = running + Number(row.taken) > this.#limit;
    const reuseUntil = isExceeded ? -Infinity : Number(row.due_at ?? Infinity) + MAX_OVERTAKE_MS;
    return { granted: Number(row.count), reuseUntil };
  }
}
