import type { GossipProgress } from '../../../node/api/service-status.ts';
import { waitForCallback } from '../../common/sleep.ts';

interface Waiter {
  test(progress: GossipProgress): boolean;
  resolve(): void;
  reject(error: unknown): void;
}

/** Lets any number of callers wait for a gossip node's progress, with one actor subscription. */
export class ProgressTracker {
  onChange: ((progress: GossipProgress) => void) | undefined;
  readonly #waiters = new Set<Waiter>();
  readonly #ending = new AbortController();
  #current: GossipProgress;

  constructor(initial: GossipProgress) {
    this.#current = initial;
  }

  get current(): GossipProgress {
    return this.#current;
  }

  /** Aborts when the node has stopped. */
  get ended(): AbortSignal {
    return this.#ending.signal;
  }

  /** Call this with the progress of each snapshot. */
  update(progress: GossipProgress): void {
    if (isSameProgress(progress, this.#current)) return;
    this.#current = progress;
    this.onChange?.(progress);
    for (const waiter of this.#waiters) if (waiter.test(progress)) waiter.resolve();
  }

  /** Rejects all waits, including later ones. Call this when the node has stopped. */
  end(error: Error): void {
    this.#ending.abort(error);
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
    this.ended.throwIfAborted();
    await waitForCallback<void>((resolve, reject) => {
      const waiter = { test, resolve, reject };
      this.#waiters.add(waiter);
      return () => this.#waiters.delete(waiter);
    }, signal);
  }
}

const isSameProgress = (a: GossipProgress, b: GossipProgress) =>
  (Object.keys(a) as (keyof GossipProgress)[]).every((key) => a[key] === b[key]);
