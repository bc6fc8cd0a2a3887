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
  /** The rest that was due at `#updatedAt`. A negative value is a credit. */
  #debtMs = -MAX_CREDIT_MS;
  #updatedAt = performance.now();

  /** How long to wait before the next read, if it is positive. */
  get restMs(): number {
    this.#subtractElapsedTime();
    return Math.min(this.#debtMs, MAX_REST_MS);
  }

  /** Runs the synchronous part of a read, and adds its cost to the next rest. */
  measure<T>(read: () => T, watcherCount: number): T {
    this.#subtractElapsedTime();
    const result = read();
    this.#debtMs += ((performance.now() - this.#updatedAt) * watcherCount) / MAX_BUSY_FRACTION;
    return result;
  }

  /** Waits for `restMs`. Any cost beyond the longest rest is forgiven. */
  async rest(signal: AbortSignal): Promise<void> {
    const restMs = Math.max(0, this.restMs);
    await delay(restMs, undefined, { signal }).catch(() => signal.throwIfAborted());
    this.#subtractElapsedTime();
    this.#debtMs = Math.min(this.#debtMs, 0);
  }

  #subtractElapsedTime(): void {
    const now = performance.now();
    const elapsedMs = Math.max(0, now - this.#updatedAt); // Fake timers set the clock back.
    this.#debtMs = Math.max(this.#debtMs - elapsedMs, -MAX_CREDIT_MS);
    this.#updatedAt = now;
  }
}
