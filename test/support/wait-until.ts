import { setTimeout as delay } from 'node:timers/promises';

const DEFAULT_TIMEOUT_MS = 45_000;

/** The interval is a tenth of the time spent waiting, within these bounds. */
const MIN_INTERVAL_MS = 10;
const MAX_INTERVAL_MS = 150;

/** Polls until `check` returns a truthy value, and returns that value. An error ends the wait. */
export async function waitUntil<T>(
  check: () => T | Promise<T>,
  goal = String(check),
  timeoutMs = DEFAULT_TIMEOUT_MS,
) {
  const startedAt = performance.now();
  for (;;) {
    const result = await check();
    if (result) return result as Exclude<T, false | undefined>;
    const elapsedMs = performance.now() - startedAt;
    if (elapsedMs > timeoutMs) throw new Error(`Not within ${timeoutMs} ms: ${goal}`);
    await delay(Math.min(Math.max(elapsedMs / 10, MIN_INTERVAL_MS), MAX_INTERVAL_MS));
  }
}

/** Calls `waitUntil` for assertions. If they never pass, it throws their last error. */
export async function eventually(assert: () => Promise<unknown>): Promise<void> {
  let lastError: unknown;
  const passes = async () => {
    try {
      await assert();
      return true;
    } catch (error) {
      lastError = error;
      return false;
    }
  };
  await waitUntil(passes).catch(() => Promise.reject(lastError));
}
