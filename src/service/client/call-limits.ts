import { sleep } from '../common/sleep.ts';
import type { TaskQueue } from '../common/task-queue.ts';

export const DEFAULT_TIMEOUT_MS = 700;
export const DEFAULT_TOTAL_TIMEOUT_MS = 5000;

/** How long `close()` waits for pending requests. */
export const CLOSE_TIMEOUT_MS = 5000;

/**
 * Maximum number of concurrent requests, excluding long polls. Additional requests are queued so
 * that they don't overload the node and time out.
 */
export const MAX_CONCURRENT_REQUESTS = 100;

/** Waits up to `CLOSE_TIMEOUT_MS` for a client's requests. */
export async function waitUntilIdle(queue: TaskQueue): Promise<void> {
  const deadline = performance.now() + CLOSE_TIMEOUT_MS;
  while (queue.isBusy && performance.now() < deadline) await sleep(10);
}
