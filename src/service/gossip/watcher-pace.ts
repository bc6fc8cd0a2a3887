import { setTimeout as delay } from 'node:timers/promises';

/** The fraction of the time that all watchers of a service together may spend on reading. */
const MAX_BUSY_FRACTION = 0.1;

/** The longest rest, which is the default round interval of a hub that isn't eager. */
const MAX_REST_MS = 300;

/** The unused time that a watcher can save up, so that one slow read doesn't cause a rest. */
const MAX_CREDIT_MS = 500;

/**
 * Limits how often an expensive watcher reads. An eager peer changes the log hundreds of times per
 * second, and each change repeats every watcher's read. Each watcher gets an equal share of the time.
 */
export class WatcherPace {
  #restsUntil = -Infinity;

  /** How long to wait before the next read, if it is positive. */
  get restMs(): number {
    return Math.min(this.#restsUntil - performance.now(), MAX_REST_MS);
  }

  /** Runs the synchronous part of a read, and adds its cost to the next rest. */
  measure<T>(read: () => T, watcherCount: number): T {
    const startedAt = performance.now();
    const result = read();
    const costMs = ((performance.now() - startedAt) * watcherCount) / MAX_BUSY_FRACTION;
    this.#restsUntil = Math.max(this.#restsUntil, startedAt - MAX_CREDIT_MS) + costMs;
    return result;
  }

  /** Waits for `restMs`. Any cost beyond the longest rest is forgiven. */
  async rest(signal: AbortSignal): Promise<void> {
    await delay(this.restMs, undefined, { signal }).catch(() => signal.throwIfAborted());
    this.#restsUntil = Math.min(this.#restsUntil, performance.now());
  }
}
