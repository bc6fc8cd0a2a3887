import { getLeaseEnd, type LeaseState } from '../tables/lease.ts';
import type { Tables } from '../tables/schema.ts';
import { getShardPrefix } from '../tables/layout.ts';

/*
 * A process announces that it can run shards with a row in `machines` that is named
 * `MACHINE#PROCESS`. The row is a lease, so it expires and is renewed like the leases of shards.
 *
 * The row also shows that the process's calls may still be running, for one more lease duration
 * after it has expired. A process that is shutting down keeps its row just expired.
 */

/** How long an expired row is retained, as an SQL interval. */
const MEMBER_RETENTION = `interval '1 min'`;

export const getMemberName = ({ machine, processId }: Tables) =>
  getShardPrefix(machine) + processId;

/** Returns an SQL condition on `machines` that holds while the row's owner may be running calls. */
export const isRunningSql = (leaseMs: number) =>
  `owner <> '' AND lease_until > ${getLeaseEnd(-leaseMs)}`;

/**
 * Adds or renews this process's row, and deletes the rows of processes that are long gone.
 *
 * @param leaseMs 0 if this process takes no more shards
 */
export async function renewMembership(tables: Tables, leaseMs: number): Promise<void> {
  const { database, schema, machine, processId } = tables;
  // Only a process's row is named after its `owner`, so the DELETE never removes the row of a shard.
  await database.control(
    `INSERT INTO ${schema}.machines (machine, owner, lease_until) VALUES ($1 || $2, $2, ${getLeaseEnd(leaseMs)})
     ON CONFLICT (machine) DO UPDATE SET lease_until = excluded.lease_until;
     DELETE FROM ${schema}.machines WHERE machine = $1 || owner AND lease_until < now() - ${MEMBER_RETENTION}`,
    [getShardPrefix(machine), processId],
  );
}

/** Deletes this process's row, which frees its permits. */
export async function endMembership(tables: Tables): Promise<void> {
  const { database, schema } = tables;
  await database.control(`DELETE FROM ${schema}.machines WHERE machine = $1`, [
    getMemberName(tables),
  ]);
}

/** Returns the other processes that can run shards. `LeaseState.owner` is empty if a row has expired. */
export function listMembers({ machine, processId }: Tables, leases: Map<string, LeaseState>) {
  return [...leases].flatMap(([name, { owner }]) =>
    owner !== processId && name === getShardPrefix(machine) + owner ? [owner] : [],
  );
}

/**
 * Returns how many shards a process should own. If the shards don't divide evenly, the extra ones go
 * to the processes that already own the most, so that few shards move.
 *
 * @param owners the owner of each shard
 */
export function getShare(processId: string, others: readonly string[], owners: readonly string[]) {
  const count = (id: string) => owners.filter((owner) => owner === id).length;
  const ownCount = count(processId);
  const isAhead = (id: string) => (count(id) === ownCount ? id < processId : count(id) > ownCount);
  // In this order, the processes take turns getting one shard each.
  const rank = others.filter(isAhead).length;
  return Math.ceil((owners.length - rank) / (others.length + 1));
}
