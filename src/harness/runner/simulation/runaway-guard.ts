import type { Journal } from '../../cluster/network/network.ts';
import {
  type HarnessClock,
  type Nanoseconds,
  NANOSECONDS_PER_SECOND,
} from '../../cluster/time/clock.ts';

/** The maximum number of timers and messages at a single instant of simulated time. */
const MAX_EVENTS_PER_INSTANT = 50_000;

/**
 * Aborts a simulation that would otherwise run forever or exhaust memory. Processing takes no
 * simulated time, so the time limit can't stop nodes that respond to every message with another
 * message.
 */
export class RunawayGuard implements Journal {
  readonly #clock: HarnessClock;
  readonly #maxMessages: number;
  readonly #stop: (reason: string) => void;
  #messages = 0;
  #eventsThisInstant = 0;
  #lastTime: Nanoseconds = -1;

  /**
   * @param stop Called with the reason when a limit is exceeded. It can be called more than once.
   */
  constructor(clock: HarnessClock, maxMessages: number, stop: (reason: string) => void) {
    this.#clock = clock;
    this.#maxMessages = maxMessages;
    this.#stop = stop;
  }

  sent(): void {
    this.countEvent();
    if (++this.#messages !== this.#maxMessages + 1) return;
    this.#stop(
      `Message limit exceeded: more than ${this.#maxMessages} messages were sent in ${this.#formatNow()} of simulated time. ` +
        'Check for an infinite message loop. If the traffic is expected, raise --max-messages.',
    );
  }

  /** Counts a timer or message toward the limit for the current instant. */
  countEvent(): void {
    const time = this.#clock.now();
    this.#eventsThisInstant = time === this.#lastTime ? this.#eventsThisInstant + 1 : 1;
    this.#lastTime = time;
    if (this.#eventsThisInstant !== MAX_EVENTS_PER_INSTANT + 1) return;
    this.#stop(
      `Simulated time is stuck at ${this.#formatNow()}: more than ${MAX_EVENTS_PER_INSTANT} timers and messages were due at the same instant. ` +
        'Check for nodes that forward messages in a loop, a 0 ms timer that restarts itself, or a request that is retried without a delay.',
    );
  }

  #formatNow(): string {
    return `${(this.#clock.now() / NANOSECONDS_PER_SECOND).toFixed(3)} s`;
  }
}
