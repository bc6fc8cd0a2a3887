import { createRequire } from 'node:module';
import { Worker } from 'node:worker_threads';
import type { Client } from 'pg';
import type { Log } from '../../node/api/log.ts';
import { getConnectionSettings } from './connection/pool.ts';
import { buildStatement } from './connection/statement.ts';
import { getLeaseEnd } from './tables/lease.ts';
import type { Tables } from './tables/schema.ts';

/** How often the main thread shows that it is running. */
const TICK_MS = 100;

/** The main thread counts as blocked after this long without a tick. */
const BLOCKED_AFTER_MS = 1.5 * TICK_MS;

/** Twice as many as the main thread makes, because a stall can start just before a renewal is due. */
const STALLED_RENEWALS_PER_LEASE = 6;

/** The thread closes its connection after this many renewal intervals without a renewal. */
const MAX_IDLE_INTERVALS = 10;

/**
 * Starts a thread that renews this process's leases while the event loop is blocked, for at most
 * `stallMs`. The thread has a connection only during and shortly after that time.
 *
 * @returns a function that stops the thread
 */
export function startLeaseThread(
  url: string,
  tables: Tables,
  { leaseMs, stallMs }: { leaseMs: number; stallMs: number },
  log: Log,
): () => void {
  const warn = ({ message }: Error) =>
    log(
      `Cannot start the thread that renews the lease, so a step that blocks the event loop for ${leaseMs} ms loses it: ${message.split('\n')[0]}`,
      'warning',
    );
  try {
    const workerData = createThreadData(url, tables, leaseMs, stallMs);
    const worker = new Worker(`(${String(renewDuringStalls)})()`, {
      eval: true,
      execArgv: [],
      workerData,
    });
    worker.on('error', warn).unref();
    const timer = setInterval(() => Atomics.add(workerData.ticks, 0, 1), TICK_MS).unref();
    return () => {
      clearInterval(timer);
      void worker.terminate();
    };
  } catch (error) {
    warn(error as Error);
    return () => {};
  }
}

/** Returns everything that the thread needs, including the constants, which it can't import. */
function createThreadData(
  url: string,
  { schema, processId }: Tables,
  leaseMs: number,
  stallMs: number,
) {
  const renewalIntervalMs = leaseMs / STALLED_RENEWALS_PER_LEASE;
  const statementTimeoutMs = leaseMs / 2;
  // A lease that another process has taken has another owner, so this can't take it back.
  const renew = `UPDATE ${schema}.machines SET lease_until = ${getLeaseEnd(leaseMs)} WHERE owner = $1`;
  return {
    // `import.meta.url` is undefined if an application is bundled as CommonJS.
    driverPath: createRequire(import.meta.url ?? `${process.cwd()}/`).resolve('pg'),
    settings: { ...getConnectionSettings(url), query_timeout: leaseMs },
    statement: buildStatement(renew, [processId], statementTimeoutMs),
    /** Element 0 is a counter that the main thread increments. */
    ticks: new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)),
    tickMs: TICK_MS,
    blockedAfterMs: BLOCKED_AFTER_MS,
    disconnectAfterMs: MAX_IDLE_INTERVALS * renewalIntervalMs,
    renewalIntervalMs,
    stallMs,
  };
}

/**
 * The thread runs this function's source text, so it must not refer to anything outside itself. That
 * rules out named inner functions, which an application's bundler can wrap in a helper.
 */
async function renewDuringStalls(): Promise<void> {
  type ThreadData = ReturnType<typeof createThreadData>;
  const data: ThreadData = process.getBuiltinModule('node:worker_threads').workerData;
  const timers = process.getBuiltinModule('node:timers/promises');
  const load = process.getBuiltinModule('node:module').createRequire(data.driverPath);
  const driver = load(data.driverPath) as { Client: typeof Client };
  let client: Client | undefined;
  let lastTick = { count: -1, at: 0 };
  let renewedAt = 0;
  for (;;) {
    // 1. Find out for how long the main thread has been blocked.
    const now = performance.now();
    const count = Atomics.load(data.ticks, 0);
    if (count !== lastTick.count) lastTick = { count, at: now };
    const blockedMs = now - lastTick.at;
    const isStalled = blockedMs > data.blockedAfterMs && blockedMs <= data.stallMs;

    // 2. Renew the leases if the main thread can't.
    let hasFailed = false;
    if (isStalled && now - renewedAt >= data.renewalIntervalMs) {
      try {
        if (!client) {
          client = new driver.Client(data.settings).on('error', () => {});
          await client.connect();
        }
        await client.query(data.statement);
        renewedAt = now;
      } catch {
        hasFailed = true; // The main thread reports database errors.
      }
    }

    // 3. Close a connection that is broken or no longer needed.
    if (hasFailed || now - renewedAt >= data.disconnectAfterMs) {
      client?.end().catch(() => {});
      client = undefined;
    }
    await timers.setTimeout(data.tickMs);
  }
}
