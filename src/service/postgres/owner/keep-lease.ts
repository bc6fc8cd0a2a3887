import { setTimeout as delay } from 'node:timers/promises';
import { type DatabaseError, LOCK_TIMEOUT } from '../connection/database-error.ts';
import type { Lease } from '../tables/lease.ts';
import type { ActorClock } from './actor-clock.ts';
import { createTakeoverError } from './committer.ts';

const RETRY_MS = 100;

/**
 * Renews the lease until `signal` is aborted. If renewals fail but the database shows that no other
 * process has taken over, such as while it is read-only, this process stays the owner.
 *
 * @throws Error if another process took over, or if the database was unreachable for the duration of a lease
 */
export async function keepLease(
  lease: Lease,
  processId: string,
  clock: ActorClock,
  signal: AbortSignal,
  onRenewed: () => void,
): Promise<void> {
  const intervalMs = lease.durationMs / 3;
  let unreachableSince: number | undefined;
  for (let delayMs = intervalMs; await sleep(delayMs, signal);) {
    const sentAt = clock.now();
    const serverTime = await lease.renew(sentAt).catch((error: Error) => error);
    if (serverTime === undefined) throw createTakeoverError();
    if (typeof serverTime === 'number') {
      [unreachableSince, delayMs] = [undefined, intervalMs];
      clock.synchronize(sentAt, serverTime);
      onRenewed();
      continue;
    }
    delayMs = RETRY_MS;
    const current = await lease.read().catch((error: DatabaseError) => error);
    if (!(current instanceof Error) && current.holder !== processId) throw createTakeoverError();
    // No process can take over while the table is locked.
    if (!(current instanceof Error) || current.code === LOCK_TIMEOUT) unreachableSince = undefined;
    else if (unreachableSince === undefined) unreachableSince = performance.now();
    else if (performance.now() - unreachableSince > lease.durationMs) throw current;
  }
}

/** Returns `false` if the signal is aborted first. */
export const sleep = (ms: number, signal: AbortSignal) =>
  delay(ms, true, { signal }).catch(() => false);
