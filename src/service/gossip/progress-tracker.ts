import type { GossipProgress } from '../../node/api/service-status.ts';
import { MAX_TIMER_DELAY_MS } from '../../node/wire/timer-limit.ts';

interface Waiter {
  test(progress: GossipProgress): boolean;
  resolve(): void;
  reject(error: unknown): void;
}

/** Lets any number of callers wait for a gossip node's progress, with one actor subscription. */
export class ProgressTracker {
  readonly #waiters = new Set<Waiter>();
  #current: GossipProgress;
  #endError: Error | undefined;

  constructor(initial: GossipProgress) {
    this.#current = initial;
  }

  get current(): GossipProgress {
    return this.#current;
  }

  /** Call this with the progress of each snapshot. */
  update(progress: GossipProgress): void {
    // The read of each watcher causes a snapshot, which must not cost a test for each other watcher.
    if (isSameProgress(progress, this.#current)) return;
    this.#current = progress;
    for (const waiter of this.#waiters) if (waiter.test(progress)) waiter.resolve();
  }

  /** Rejects all waits, including later ones. Call this when the node has stopped. */
  end(error: Error): void {
    this.#endError = error;
    for (const waiter of this.#waiters) waiter.reject(error);
  }

  /**
   * Resolves as soon as `test` accepts the progress.
   *
   * @throws The signal's reason, or the error that was passed to `end`.
   */
  async waitFor(test: Waiter['test'], signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    if (test(this.#current)) return;
    if (this.#endError) throw this.#endError;
    let waiter!: Waiter;
    const onAbort = () => waiter.reject(signal?.reason);
    // The timer that expires keys doesn't keep the process running, but a caller that waits for it must.
    const keepAlive = this.#current.hasExpiringKeys
      ? setTimeout(() => {}, MAX_TIMER_DELAY_MS)
      : undefined;
    try {
      await new Promise<void>((resolve, reject) => {
        this.#waiters.add((waiter = { test, resolve, reject }));
        signal?.addEventListener('abort', onAbort);
      });
    } finally {
      clearTimeout(keepAlive);
      this.#waiters.delete(waiter);
      signal?.removeEventListener('abort', onAbort);
    }
  }
}

const isSameProgress = (a: GossipProgress, b: GossipProgress) =>
  (Object.keys(a) as (keyof GossipProgress)[]).every((key) => a[key] === b[key]);
