import type { Takeover } from '../tables/lease.ts';

/** Smaller differences between two clocks are ignored. */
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
   * Whether the host's clock has jumped ahead since the last `synchronize`. Either the host was
   * suspended, which this clock has missed, or its clock was corrected. Only the server can tell which.
   */
  get mayBeStale(): boolean {
    return getSystemOrigin() - this.#systemOrigin > TOLERANCE_MS;
  }

  /** Returns how far `now()` can be behind. It is rounded down, and it omits the latency of a response. */
  getMaxLagMs(): number {
    return 1 + Math.ceil(Math.max(0, this.#maxOrigin - this.#origin));
  }

  /** Compares the clocks after a statement that was sent at `sentAt`, by this clock, returned the server's time. */
  synchronize(sentAt: number, serverTime: number): void {
    // The server read its clock at some time between the statement and the response.
    const minOrigin = serverTime - performance.now();
    const maxOrigin = this.#origin + serverTime - sentAt;
    // Each reading tightens the upper bound, unless the server's clock has jumped past that bound.
    const hasJumped = minOrigin > this.#maxOrigin;
    this.#maxOrigin = hasJumped ? maxOrigin : Math.min(this.#maxOrigin, maxOrigin);
    this.#origin = Math.max(this.#origin, minOrigin);
    this.#systemOrigin = getSystemOrigin();
    // Every change of the offset causes a write, so it stays while the reading is consistent with it.
    const minOffset = sentAt - serverTime;
    const maxOffset = this.now() - serverTime;
    if (this.offset < minOffset - TOLERANCE_MS || this.offset > maxOffset + TOLERANCE_MS)
      this.offset = Math.max(0, Math.round(minOffset));
  }
}
