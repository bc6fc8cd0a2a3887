import type { GossipProgress } from '../../../node/api/service-status.ts';
import { withAnySignal } from '../../common/any-signal.ts';
import { waitForCallback } from '../../common/sleep.ts';

/** Lets any number of callers wait for a gossip node's progress, with one actor subscription. */
export class ProgressTracker {
  onChange: ((progress: GossipProgress) => void) | undefined;
  readonly #waiters = new Set<() => void>();
  readonly #ending = new AbortController();
  /** Aborts when the node has stopped. */
  readonly ended: AbortSignal = this.#ending.signal;
  /** Only `update` changes this. */
  current: GossipProgress;

  constructor(initial: GossipProgress) {
    this.current = initial;
  }

  /** Call this with the progress of each snapshot. */
  update(progress: GossipProgress): void {
    if (isSameProgress(progress, this.current)) return;
    this.current = progress;
    this.onChange?.(progress);
    for (const check of this.#waiters) check();
  }

  /** Rejects all waits, including later ones. Call this when the node has stopped. */
  end(error: Error): void {
    this.#ending.abort(error);
  }

  /**
   * Resolves as soon as `test` accepts the progress.
   *
   * @throws The signal's reason, or the error that was passed to `end`.
   */
  async waitFor(test: (progress: GossipProgress) => boolean, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    if (test(this.current)) return;
    const register = (resolve: () => void) => {
      const check = () => test(this.current) && resolve();
      this.#waiters.add(check);
      return () => this.#waiters.delete(check);
    };
    const signals = signal ? [signal, this.ended] : [this.ended];
    await withAnySignal(signals, (stop) => waitForCallback<void>(register, stop));
  }
}

const isSameProgress = (a: GossipProgress, b: GossipProgress) =>
  (Object.keys(a) as (keyof GossipProgress)[]).every((key) => a[key] === b[key]);
