import { join } from 'node:path';
import type { Worker } from 'node:worker_threads';
import type { Tinypool } from 'tinypool';
import { UsageError } from '../../node/wire/usage-error.ts';
import { EARLY_EXIT_MESSAGE } from '../utils/exit-guard.ts';

/** Time after which an idle worker thread exits. */
const IDLE_TIMEOUT_MS = 5000;

const pools = new Set<Tinypool>();

/** Creates a thread pool that runs `explore-worker`. The caller must call `destroyExplorePool`. */
export async function createExplorePool(maxThreads: number): Promise<Tinypool> {
  const { Tinypool } = await import('tinypool');
  const filename = join(import.meta.dirname, 'explore-worker.js');
  const pool = new Tinypool({ filename, minThreads: 0, maxThreads, idleTimeout: IDLE_TIMEOUT_MS });
  // These errors come from idle threads, whose exit loses no run.
  pool.on('error', (error: unknown) => {
    if (!(error instanceof UsageError)) throw error;
  });
  if (pools.size === 0) process.on('worker', failTaskOnExit);
  pools.add(pool);
  return pool;
}

/** Stops a pool's threads, and rejects its unfinished tasks. */
export function destroyExplorePool(pool: Tinypool): Promise<void> {
  pools.delete(pool);
  if (pools.size === 0) process.off('worker', failTaskOnExit);
  return pool.destroy();
}

/** Tinypool doesn't notice that a thread exits by itself, and would wait for its task forever. */
function failTaskOnExit(worker: Worker): void {
  const { threadId } = worker;
  worker.once('exit', () => {
    // A pool removes a thread from this list before it stops the thread.
    const threads = [...pools].flatMap((pool) => pool.threads);
    if (threads.some((thread) => thread.threadId === threadId))
      worker.emit('error', new UsageError(EARLY_EXIT_MESSAGE));
  });
}
