import { createRequire } from 'node:module';
import { Worker } from 'node:worker_threads';
import type { Client, ClientConfig } from 'pg';
import type { Log } from '../../node/api/log.ts';
import { getConnectionSettings } from './connection/pool.ts';
import { buildStatement } from './connection/statement.ts';
import { getLeaseEnd } from './tables/lease.ts';
import type { Tables } from './tables/schema.ts';

/** How often the main thread shows that it is running. */
const TICK_MS = 100;

interface ThreadData {
  driverPath: string;
  settings: ClientConfig;
  statement: string;
  /** Element 0 is a counter that the main thread increments. */
  ticks: Int32Array;
  tickMs: number;
  renewalIntervalMs: number;
  stallMs: number;
}

/**
 * Starts a thread that renews this process's leases while the event loop is blocked, for at most
 * `stallMs`. The thread has a connection only during and shortly after that time.
 *
 * @returns a function that stops the thread
 */
export function startLeaseThread(
  url: string,
  { schema, processId }: Tables,
  { leaseMs, stallMs }: { leaseMs: number; stallMs: number },
  log: Log,
): () => void {
  const warn = ({ message }: Error) =>
    log(
      `Cannot start the thread that renews the lease, so a step that blocks the event loop for ${leaseMs} ms loses it: ${message.split('\n')[0]}`,
      'warning',
    );
  try {
    const renewalIntervalMs = leaseMs / 6;
    const renew = `UPDATE ${schema}.machines SET lease_until = ${getLeaseEnd(leaseMs)} WHERE owner = $1`;
    const workerData: ThreadData = {
      driverPath: createRequire(import.meta.url ?? `${process.cwd()}/`).resolve('pg'),
      settings: { ...getConnectionSettings(url), query_timeout: leaseMs },
      statement: buildStatement(renew, [processId], leaseMs / 2),
      ticks: new Int32Array(new SharedArrayBuffer(4)),
      tickMs: TICK_MS,
      renewalIntervalMs,
      stallMs,
    };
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

/** The thread runs this function's source text, so it must not refer to anything outside itself. */
async function renewDuringStalls(): Promise<void> {
  const data: ThreadData = process.getBuiltinModule('node:worker_threads').workerData;
  const timers = process.getBuiltinModule('node:timers/promises');
  const load = process.getBuiltinModule('node:module').createRequire(data.driverPath);
  const driver = load(data.driverPath) as { Client: typeof Client };
  let client: Client | undefined;
  for (let [tick, tickedAt, renewedAt] = [-1, 0, 0]; ; await timers.setTimeout(data.tickMs)) {
    const now = performance.now();
    if (tick !== Atomics.load(data.ticks, 0)) [tick, tickedAt] = [Atomics.load(data.ticks, 0), now];
    const isStalled = now - tickedAt > 1.5 * data.tickMs && now - tickedAt <= data.stallMs;
    try {
      if (isStalled && now - renewedAt >= data.renewalIntervalMs) {
        if (!client)
          await (client = new driver.Client(data.settings).on('error', Boolean)).connect();
        await client.query(data.statement);
        renewedAt = now;
      }
      if (now - renewedAt < 10 * data.renewalIntervalMs) continue;
    } catch {} // The main thread reports database errors.
    client?.end().catch(Boolean);
    client = undefined;
  }
}
