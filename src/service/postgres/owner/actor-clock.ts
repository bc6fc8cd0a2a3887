import type { Takeover } from '../tables/lease.ts';

/** The stored offset is rewritten when it is wrong by more than this. */
const TOLERANCE_MS = 100;

/**
 * The actors' clock. It follows the database server's clock but never goes back, so it stays ahead
 * after that clock is set back. The offset is stored, so that downtime still counts.
 */
export class ActorClock {
  /** How far this clock is ahead of the server's, in milliseconds. */
  offset: number;
  /** This clock minus `performance.now()`. */
  #origin: number;

  constructor({ clock, serverTime }: Takeover, storedOffset = 0) {
    const now = Math.max(clock, serverTime + storedOffset);
    this.offset = Math.round(now - serverTime);
    this.#origin = now - performance.now();
  }

  now(): number {
    return Math.floor(performance.now() + this.#origin);
  }

  /** Compares the clocks after a statement that was sent at `sentAt`, by this clock, returned the server's time. */
  synchronize(sentAt: number, serverTime: number): void {
    this.#origin = Math.max(this.#origin, serverTime - performance.now());
    const [least, most] = [sentAt - serverTime, this.now() - serverTime];
    if (this.offset < least - TOLERANCE_MS || this.offset > most + TOLERANCE_MS)
      this.offset = Math.max(0, Math.round(least));
  }
}
