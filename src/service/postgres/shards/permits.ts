import type { PromiseDemand, SharedLimits } from '../../actors/host/host-environment.ts';
import { sleep } from '../owner/keep-lease.ts';
import { toRowKey } from '../tables/rows.ts';
import type { Tables } from '../tables/schema.ts';

/** While promises wait, the delay before the next request doubles up to the maximum. */
const MIN_POLL_MS = 5;
const MAX_POLL_MS = 100;

/**
 * Enforces `limits.concurrency` across shards. The `permits` table holds the number of promises that
 * each shard runs and queues. A row counts only until its shard has a new owner. Free permits go to
 * the shard whose first queued promise has waited longest.
 */
export class Permits implements SharedLimits {
  readonly #tables: Tables;
  readonly #token: number;
  readonly #signal: AbortSignal;
  /** The latest demand of each promise name whose row is out of date, or whose promises wait. */
  readonly #demands = new Map<string, PromiseDemand>();

  constructor(tables: Tables, token: number, signal: AbortSignal) {
    this.#tables = tables;
    this.#token = token;
    this.#signal = signal;
  }

  update(name: string, demand: PromiseDemand): void {
    const isIdle = !this.#demands.has(name);
    this.#demands.set(name, demand);
    if (isIdle) void this.#run(name);
  }

  async #run(name: string): Promise<void> {
    for (let delayMs = 0; await sleep(delayMs, this.#signal);) {
      const demand = this.#demands.get(name) as PromiseDemand;
      // The owner reports database errors.
      const granted = await this.#request(name, demand).catch(() => undefined);
      for (let count = 0; count < (granted ?? 0); count++) demand.startNext();
      const isCurrent = this.#demands.get(name) === demand;
      if (isCurrent && granted === 0 && demand.waiting === 0)
        return void this.#demands.delete(name);
      delayMs = isCurrent ? Math.min(2 * delayMs || MIN_POLL_MS, MAX_POLL_MS) : 0;
    }
  }

  /** Stores this shard's demand, and returns how many of its queued promises may start. */
  async #request(name: string, { limit, running, waiting, dueAt }: PromiseDemand): Promise<number> {
    const { database, schema, machine, leaseName, processId } = this.#tables;
    const [row] = await database.write<{ count: string }>(
      `SELECT pg_advisory_xact_lock(hashtext($1 || ' ' || $2));
       WITH others AS (
         SELECT coalesce(sum(running + CASE WHEN (due_at, shard) < ($9, $3) THEN waiting ELSE 0 END), 0) AS used
         FROM ${schema}.permits JOIN ${schema}.machines AS lease ON lease.machine = shard
         WHERE permits.machine = $1 AND name = $2 AND shard <> $3 AND lease.token = permits.token AND owner <> ''
       ), granted AS (
         SELECT greatest(0, least($8::bigint, $6::bigint - $7::bigint - used)) AS count
         FROM others, ${schema}.machines WHERE machine = $3 AND owner = $4 AND token = $5
       ), stored AS (
         INSERT INTO ${schema}.permits
         SELECT $1::text, $2::text, $3::text, $5::bigint, $7 + count, $8 - count, $9::float8 FROM granted
         EXCEPT SELECT * FROM ${schema}.permits WHERE machine = $1 AND name = $2 AND shard = $3
         ON CONFLICT (machine, name, shard) DO UPDATE SET (token, running, waiting, due_at) =
           (excluded.token, excluded.running, excluded.waiting, excluded.due_at)
       )
       SELECT count FROM granted`,
      [machine, toRowKey(name), leaseName, processId, this.#token, limit, running, waiting, dueAt],
    );
    return Number(row?.count ?? 0);
  }
}
