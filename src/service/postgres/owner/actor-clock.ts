import type { Takeover } from '../tables/lease.ts';

/** The stored offset is rewritten when it is wrong by more than this. */
const TOLERANCE_MS = 100;

const getSystemOrigin = () => Date.now() - performance.now();

/**
 * The actors' clock. It follows the database server's clock but never goes back, so it stays ahead
 * after that clock is set back. The offset is stored, so that downtime still counts.
 */
export class ActorClock {
  /** How far this clock is ahead of the server's, in milliseconds. */
  offset: number;
  /** This clock minus `performance.now()`. */
  #origin: number;
  /** What `#origin` would be if the server had read its clock as soon as a statement was sent. */
  #maxOrigin: number;
  /** `Date.now()` minus `performance.now()`, when the server's clock was last read. */
  #systemOrigin = getSystemOrigin();

  constructor({ clock, serverTime, sentAt }: Takeover, storedOffset = 0) {
    const now = Math.max(clock, serverTime + storedOffset);
    this.offset = Math.round(now - serverTime);
    this.#origin = now - performance.now();
    this.#maxOrigin = serverTime - sentAt;
  }

  now(): number {
    return Math.floor(performance.now() + this.#origin);
  }

  /**
   * Returns how far `now()` can be behind. It is rounded down, and a later `synchronize` can add the
   * latency of a response and the time for which the host was suspended.
   */
  getMaxLagMs(): number {
    const latencyMs = Math.max(0, this.#maxOrigin - this.#origin);
    const suspendedMs = Math.max(0, Math.trunc(getSystemOrigin() - this.#systemOrigin));
    return 1 + Math.ceil(latencyMs) + suspendedMs;
  }

  /** Compares the clocks after a statement that was sent at `sentAt`, by this clock, returned the server's time. */
  synchronize(sentAt: number, serverTime: number): void {
    const [minOrigin, maxOrigin] = [
      serverTime - performance.now(),
      this.#origin + serverTime - sentAt,
    ];
    const hasJumped = minOrigin > this.#maxOrigin;
    this.#maxOrigin = hasJumped ? maxOrigin : Math.min(this.#maxOrigin, maxOrigin);
    this.#origin = Math.max(this.#origin, minOrigin);
    this.#systemOrigin = getSystemOrigin();
    const [least, most] = [sentAt - serverTime, this.now() - serverTime];
    if (this.offset < least - TOLERANCE_MS || this.offset > most + TOLERANCE_MS)
      this.offset = Math.max(0, Math.round(least));
  }
}
