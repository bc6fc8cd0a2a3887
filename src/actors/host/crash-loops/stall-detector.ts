import type { HostEnvironment } from '../environment/host-environment.ts';

const TICK_MS = 100;

/** A shorter delay of the event loop doesn't cause an election with the default timeout. */
const MIN_STALL_MS = 200;

/** A process learns that it was replaced within this time after a stall. */
const RECENT_MS = 5000;

type Environment = Pick<HostEnvironment, 'clock' | 'now' | 'source'>;

/** Tells a process that lost ownership whether a blocked event loop can be the reason. */
export class StallDetector {
  readonly #environment: Environment;
  readonly #isNeeded: () => boolean;
  #tick: { timer: unknown; dueAt: number } | undefined;
  #stalledAt = -Infinity;

  constructor(environment: Environment, isNeeded: () => boolean) {
    this.#environment = environment;
    this.#isNeeded = isNeeded;
  }

  /** Measures the event loop's delay for as long as `isNeeded` returns `true`. */
  start(): void {
    if (this.#tick) return;
    const { clock, now } = this.#environment;
    const timer = clock.setTimeout(() => {
      this.#endTick();
      if (this.#isNeeded()) this.start();
    }, TICK_MS);
    this.#tick = { timer, dueAt: now() + TICK_MS };
  }

  /** Stops measuring, and returns whether the event loop was blocked recently. */
  stop(): boolean {
    this.#environment.clock.clearTimeout(this.#tick?.timer);
    this.#endTick();
    return this.#environment.now() - this.#stalledAt < RECENT_MS;
  }

  #endTick(): void {
    const now = this.#environment.now();
    const minStallMs = this.#environment.source?.minStallMs ?? MIN_STALL_MS;
    if (this.#tick && now - this.#tick.dueAt >= minStallMs) this.#stalledAt = now;
    this.#tick = undefined;
  }
}
