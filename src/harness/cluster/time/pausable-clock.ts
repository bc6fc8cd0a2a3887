import {
  type HarnessClock,
  type Nanoseconds,
  NANOSECONDS_PER_MS,
  type TimerHandle,
} from './clock.ts';

/** A pending timer of a `PausableClock`. */
export interface PausableTimer {
  delayMs: number;
  /** The due time, on the underlying clock. */
  dueAt: Nanoseconds;
  callback: () => void;
  inner?: TimerHandle;
}

/**
 * A clock that defers its timers and callbacks while it is paused, to simulate SIGSTOP. After `end`
 * is called, no callback runs.
 */
export class PausableClock {
  readonly #clock: HarnessClock;
  readonly #run: (callback: () => void) => void;
  readonly #timers = new Set<PausableTimer>();
  /** The number of active pauses. */
  #pauseCount = 0;
  #deferredCallbacks: (() => void)[] = [];
  #hasEnded = false;
  /** The timer that was set last. */
  newestTimer: PausableTimer | undefined;

  /** @param run Invokes each callback, for example to run it in a sandbox. */
  constructor(clock: HarnessClock, run = (callback: () => void) => callback()) {
    this.#clock = clock;
    this.#run = run;
  }

  /** The pending timers, in creation order. */
  get timers(): readonly PausableTimer[] {
    return [...this.#timers];
  }

  readonly setTimeout = (callback: () => void, delayMs: number): PausableTimer => {
    const dueAt = this.#clock.now() + Math.max(0, Math.round(delayMs * NANOSECONDS_PER_MS));
    const timer: PausableTimer = { delayMs, dueAt, callback };
    timer.inner = this.#clock.setTimeout(() => this.fire(timer), delayMs);
    this.#timers.add(timer);
    this.newestTimer = timer;
    return timer;
  };

  readonly clearTimeout = (timer: PausableTimer | undefined): void => {
    if (timer && this.#timers.delete(timer)) this.#clock.clearTimeout(timer.inner);
  };

  /**
   * Fires a timer now, regardless of its due time. If the clock is paused, the timer fires on
   * resume unless it is cleared first.
   */
  fire(timer: PausableTimer): void {
    this.whenRunning(() => {
      if (!this.#timers.has(timer)) return;
      this.clearTimeout(timer);
      timer.callback();
    });
  }

  /** Runs a callback immediately, or queues it in FIFO order until the clock resumes. */
  whenRunning(callback: () => void): void {
    if (this.#hasEnded) return;
    if (this.isPaused) this.#deferredCallbacks.push(callback);
    else this.#run(callback);
  }

  get isPaused(): boolean {
    return this.#pauseCount > 0;
  }

  /** Pauses the clock. Each call needs a matching call to `resume`. */
  pause(): void {
    this.#pauseCount++;
  }

  resume(): void {
    if (--this.#pauseCount > 0) return;
    for (const callback of this.#deferredCallbacks.splice(0)) this.whenRunning(callback);
  }

  end(): void {
    this.#hasEnded = true;
    for (const timer of this.#timers) this.clearTimeout(timer);
  }
}
