import type { Lease } from './tables/lease.ts';

/**
 * Tracks whether this process can read and take leases.
 *
 * During a database outage, leases expire although their holders are healthy. When the outage ends,
 * a grace period gives those holders time to renew, so that their promises continue.
 *
 * - Available to failing: `start`, after a statement has failed.
 * - Failing to the grace period: `mustWaitForHolder`, once a write succeeds.
 * - Failing to available: `end`, if there is no holder to wait for.
 * - The grace period ends after half a lease duration.
 */
export class Outage {
  #problem: string | undefined;
  #gracePeriodEnd = -Infinity;

  /** The latest error message while the database is failing, and otherwise `undefined`. */
  get problem(): string | undefined {
    return this.#problem;
  }

  start(problem: string): void {
    this.#problem = problem;
  }

  end(): void {
    this.#problem = undefined;
  }

  /**
   * Returns whether it is too early to take an expired lease from its holder.
   *
   * @throws DatabaseError if the outage isn't over
   */
  async mustWaitForHolder(lease: Lease): Promise<boolean> {
    if (this.#problem !== undefined) {
      await lease.probe(); // A server that can be read may still reject writes.
      const gracePeriodMs = lease.durationMs / 2;
      this.#gracePeriodEnd = performance.now() + gracePeriodMs;
      this.end();
    }
    return performance.now() < this.#gracePeriodEnd;
  }
}
