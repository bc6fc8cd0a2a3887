import { sleep } from '../connection/timing.ts';
import { type DatabaseError, LOCK_TIMEOUT } from '../connection/database-error.ts';
import { type Lease, RENEWALS_PER_LEASE } from '../tables/lease.ts';
import type { ActorClock } from './actor-clock.ts';
import { createTakeoverError } from './fenced-writer.ts';

/** The delay before a failed renewal is retried. */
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
  const intervalMs = lease.durationMs / RENEWALS_PER_LEASE;
  let unreachableSince: number | undefined;
  await sleep(intervalMs, signal);
  while (!signal.aborted) {
    const isRenewed = await renewLease(lease, clock).catch(() => undefined);
    if (isRenewed === false) throw createTakeoverError();
    if (isRenewed) onRenewed();
    const error = isRenewed ? undefined : await confirmHolder(lease, processId);
    if (error) {
      unreachableSince ??= performance.now();
      if (performance.now() - unreachableSince > lease.durationMs) throw error;
    } else {
      unreachableSince = undefined;
    }
    await sleep(isRenewed ? intervalMs : RETRY_MS, signal);
  }
}

/** Renews the lease, and synchronizes the clock with the response. Returns `false` if another process took over. */
export async function renewLease(lease: Lease, clock: ActorClock): Promise<boolean> {
  const sentAt = clock.now();
  const serverTime = await lease.renew(sentAt);
  if (serverTime !== undefined) clock.synchronize(sentAt, serverTime);
  return serverTime !== undefined;
}

/**
 * Checks that this process still holds the lease. Returns the database's error if it can't tell.
 *
 * @throws RpcError if another process took over
 */
async function confirmHolder(lease: Lease, processId: string): Promise<Error | undefined> {
  const current = await lease.read().catch((error: DatabaseError) => error);
  // No process can take over while the table is locked.
  if (current instanceof Error) return current.code === LOCK_TIMEOUT ? undefined : current;
  if (current.holder !== processId) throw createTakeoverError();
  return undefined;
}
