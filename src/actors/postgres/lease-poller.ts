import { setTimeout as delay } from 'node:timers/promises';
import { UsageError } from '../../node/wire/usage-error.ts';
import type { Peers } from './peers.ts';
import type { Shard, ShardOptions } from './shard.ts';
import type { DefinitionRegistry } from './shards/definitions.ts';
import { getShare, listMembers, renewMembership } from './shards/membership.ts';
import { readLeases, RENEWALS_PER_LEASE, type Lease } from './tables/lease.ts';

/** How often the leases are read. */
export const LEASE_POLL_MS = 100;

export interface LeasePollerOptions extends Pick<
  ShardOptions,
  'tables' | 'leaseMs' | 'isShuttingDown'
> {
  /** These two are absent if the machine has no shards. */
  shardCount: number | undefined;
  definitions: DefinitionRegistry | undefined;
}

/**
 * Reads a machine's leases periodically, tells each shard who its owner is, and takes or releases
 * leases until this process has its share. A process that is shutting down takes none.
 *
 * These decisions affect only availability. If two processes disagree, `Lease.acquire` picks one.
 */
export class LeasePoller {
  /** The other processes that can run shards. */
  members: string[] = [];
  /** Why this process cannot read or take leases, if it cannot. */
  problem: string | undefined;
  /** Whether this process is releasing the shards that exceed its share. */
  isHandingOver = false;
  readonly #options: LeasePollerOptions;
  readonly #shards: readonly Shard[];
  readonly #peers: Peers;
  #renewedAt = -Infinity;
  #gracePeriodEnd = -Infinity;
  /** An error that retrying can't fix. It ends `run`. */
  #fatalError: Error | undefined;
  #isStopped = false;

  constructor(options: LeasePollerOptions, shards: readonly Shard[], peers: Peers) {
    this.#options = options;
    this.#shards = shards;
    this.#peers = peers;
  }

  /**
   * Polls until `stop` is called.
   *
   * @param onReady called whenever this process can serve requests
   * @param onPolled called after each poll, even if it failed
   * @throws UsageError if a newer release has changed the stored data, or another process has enabled shards
   */
  async run(onReady: () => void, onPolled: () => void): Promise<void> {
    while (!this.#isStopped) {
      await this.#poll(onReady).catch((error: Error) => {
        this.#recordFailure(error);
        // The owners are unknown until the next successful poll.
        for (const shard of this.#shards) shard.follow({ ...shard.state, owner: '' });
      });
      if (this.#fatalError) throw this.#fatalError;
      onPolled();
      if (!this.#isStopped) await delay(LEASE_POLL_MS);
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  get #mayAcquire(): boolean {
    return !this.#options.isShuttingDown();
  }

  async #poll(onReady: () => void): Promise<void> {
    if (this.#options.shardCount !== undefined) await this.#renewMembership();
    else if (this.#shards[0]?.running) return; // The owner watches its own lease.
    await this.#followOwners();
    await this.#rebalance(onReady);
  }

  /**
   * Renews this process's membership when that is due, so the other processes leave it a share of the
   * shards. During a shutdown, every poll sets the row to expire now. The other processes then take
   * that share, but still count this process's permits.
   */
  async #renewMembership(): Promise<void> {
    const { tables, leaseMs, definitions } = this.#options;
    const dueAt = this.#renewedAt + leaseMs / RENEWALS_PER_LEASE;
    if (this.#mayAcquire && performance.now() <= dueAt) return;
    await renewMembership(tables, this.#mayAcquire ? leaseMs : 0);
    await definitions?.renew(leaseMs);
    this.#renewedAt = performance.now();
  }

  /** Finds out which processes are running, and which of them owns each shard. */
  async #followOwners(): Promise<void> {
    const { tables, shardCount } = this.#options;
    const leases = await readLeases(tables, tables.database.control);
    for (const shard of this.#shards) shard.follow(shard.lease.find(leases));
    if (shardCount !== undefined) this.members = listMembers(tables, leases);
    // An owner takes a heartbeat as an offer to succeed it, so a process that is leaving sends none.
    this.#peers.watch(this.#mayAcquire ? this.#shards.map(({ state }) => state.owner) : []);
  }

  async #rebalance(onReady: () => void): Promise<void> {
    const { toRelease, toAcquire } = this.#planMoves();
    if (toRelease.length > 0 && !this.isHandingOver) void this.#handOver(toRelease);
    // With a lease to take, only a successful write shows that the database has recovered.
    if (toAcquire.length === 0) this.problem = undefined;
    if (this.#shards.some(({ ownerId }) => ownerId !== '')) onReady();
    for (const shard of toAcquire) await this.#acquire(shard, onReady);
  }

  /** Returns the shards that this process must release or acquire to own exactly its share. */
  #planMoves(): { toRelease: Shard[]; toAcquire: Shard[] } {
    if (!this.#mayAcquire) return { toRelease: [], toAcquire: [] };
    const { processId } = this.#options.tables;
    const owners = this.#shards.map(({ running, state }) => (running ? processId : state.owner));
    const share = getShare(processId, this.members, owners);
    const owned = this.#shards.filter(({ running }) => running);
    const free = this.#shards.filter((_, index) => owners[index] === '');
    return {
      toRelease: owned.slice(share),
      toAcquire: free.slice(0, Math.max(0, share - owned.length)),
    };
  }

  async #handOver(shards: readonly Shard[]): Promise<void> {
    this.isHandingOver = true;
    await Promise.all(
      shards.map(async (shard) => {
        await shard.release(); // Stops the actors.
        await shard.running; // Resolves after the last commit, when the lease is free.
      }),
    );
    this.isHandingOver = false;
  }

  async #acquire(shard: Shard, onReady: () => void): Promise<void> {
    const { lease, state } = shard;
    const hasOtherHolder = state.holder !== '' && state.holder !== this.#options.tables.processId;
    if (hasOtherHolder && (await this.#mustWaitForHolder(lease))) return;
    const takeover = await lease.acquire();
    if (!takeover) return;
    if (!this.#mayAcquire) return lease.release(); // A shutdown started during the statement.
    const onOwned = () => {
      this.problem = undefined;
      onReady();
    };
    shard.run(takeover, onOwned, (error) => this.#recordFailure(error));
  }

  /**
   * During a database outage, leases expire although their holders are healthy. When the outage ends,
   * a grace period gives those holders time to renew, so that their promises continue.
   *
   * @throws DatabaseError if the outage isn't over
   */
  async #mustWaitForHolder(lease: Lease): Promise<boolean> {
    if (this.problem !== undefined) {
      await lease.probe(); // A server that can be read may still reject writes.
      this.#gracePeriodEnd = performance.now() + lease.durationMs / 2;
      this.problem = undefined;
    }
    return performance.now() < this.#gracePeriodEnd;
  }

  #recordFailure(error: Error): void {
    if (error instanceof UsageError) this.#fatalError = error;
    else this.problem = error.message;
  }
}
