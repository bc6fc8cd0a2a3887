import { setImmediate as nextTurn } from 'node:timers/promises';
import { withTimeout } from '../../connection/timing.ts';
import { getShardIndex, getShardPosition } from '../../tables/layout.ts';
import {
  type ActorPage,
  type ActorSummary,
  scanActors,
  summarizeActors,
} from '../../tables/actor-table.ts';
import { fillErasureQueue } from '../../tables/erasure-queue.ts';
import { TRIMMED_FRACTION, trimHistory } from '../../tables/history-table.ts';
import type { RowChanges } from '../../tables/rows.ts';
import type { ShardTables, Tables } from '../../tables/schema.ts';
import { createBatchReader } from '../state/batch-reader.ts';
import type { OwnerAccess } from './owner-access.ts';

/** How long a scan waits for shards that are starting. */
const MAX_WAIT_MS = 3000;

/** The least growth between two trims, so that a history just below its limit isn't scanned constantly. */
const MIN_HEADROOM_FRACTION = (1 - TRIMMED_FRACTION) / 4;

interface ActorVisitor {
  tables: Tables;
  visit(page: ActorPage): Promise<void>;
  /** Set if `visit` has failed, which ends this visitor's part in the scan. */
  failure?: { error: unknown };
}

/**
 * The background work that reads a whole table. No index selects a shard's rows, so one scan serves
 * all shards of a process. A process takes its shards in a burst, and scans wait for the end of it.
 */
export class SharedScans {
  /** For each owner that is starting, a promise that resolves when it has started or stopped. */
  readonly #starting = new Set<Promise<void>>();
  #ownerCount = 0;
  /** How many bytes of history this process can write before the next trim. */
  #historyHeadroom = 0;

  readonly #summarizeActors = this.#share(summarizeActors);
  readonly #visitActors = this.#share(scanForVisitors);
  /** A trim covers the whole machine, so any one of the owners can run it. */
  readonly #trimHistory = this.#share<OwnerAccess, void>(([owner]) => this.#trim(owner));

  /** Completes the erasure queue of an owner's shard. */
  readonly fillErasureQueue = this.#share<OwnerAccess, void>(async (owners) => {
    const shards = owners.map(({ options }) => options.tables) as ShardTables;
    for await (const _ of fillErasureQueue(shards)) {
      // The scan continues for as long as any of the owners needs it.
      if (owners.every(({ signal }) => signal.aborted)) owners[0].signal.throwIfAborted();
    }
  });

  /** Registers an owner until `signal` is aborted. Scans wait until the returned function is called. */
  join(signal: AbortSignal): () => void {
    let onStarted = () => {};
    if (signal.aborted) return onStarted;
    const started = new Promise<void>((resolve) => (onStarted = resolve));
    this.#starting.add(started);
    void started.then(() => this.#starting.delete(started));
    this.#ownerCount++;
    // The limits may have changed, and the shard's previous owner may have written history.
    this.#historyHeadroom = 0;
    signal.addEventListener('abort', () => {
      this.#ownerCount--;
      onStarted();
    });
    return onStarted;
  }

  /** Counts a shard's actors with a scan that starts after this call. */
  async countActors(tables: Tables): Promise<ActorSummary> {
    return (await this.#summarizeActors(tables)).get(tables.leaseName) as ActorSummary;
  }

  /** Passes every actor of a shard to `visit`, one page at a time. Rejects if `visit` does. */
  async visitActors(tables: Tables, visit: ActorVisitor['visit']): Promise<void> {
    const visitor: ActorVisitor = { tables, visit };
    await this.#visitActors(visitor);
    if (visitor.failure) throw visitor.failure.error;
  }

  /** Records the history entries of a commit. */
  addHistory(rows: RowChanges['history'] = []): void {
    for (const [, , data] of rows) this.#historyHeadroom -= Buffer.byteLength(data);
  }

  /** Trims the history of the whole machine if it may have reached its limit. */
  async trimHistory(owner: OwnerAccess): Promise<void> {
    if (this.#historyHeadroom <= 0) await this.#trimHistory(owner);
  }

  async #trim({ options: { tables, storage } }: OwnerAccess): Promise<void> {
    const headroomBefore = this.#historyHeadroom;
    if (headroomBefore > 0) return; // An earlier trim finished while this one was waiting.
    const { bytes } = storage.history;
    const remaining = await trimHistory(tables, storage.history);
    const headroom = Math.max(bytes - remaining, bytes * MIN_HEADROOM_FRACTION);
    // Other processes write history too, so this one gets only the share of its shards.
    const share = Math.min(1, this.#ownerCount / getShardPosition(tables).count);
    // The entries that were committed during the trim still count.
    this.#historyHeadroom += headroom * share - headroomBefore;
  }

  /** Returns a function whose concurrent callers share one scan. */
  #share<Request, Result>(scan: (requests: [Request, ...Request[]]) => Promise<Result>) {
    const waitForOwners = async () => {
      while (this.#starting.size > 0) await Promise.all(this.#starting).then(() => nextTurn());
    };
    // After the timeout, the scan starts without the owners that are still starting.
    return createBatchReader(scan, () => withTimeout(waitForOwners(), MAX_WAIT_MS).catch(() => {}));
  }
}

/** Reads the actors of all visitors' shards once, and passes each visitor its part of every page. */
async function scanForVisitors(visitors: [ActorVisitor, ...ActorVisitor[]]): Promise<void> {
  const shards = visitors.map(({ tables }) => tables) as ShardTables;
  const { count } = getShardPosition(shards[0]);
  for await (const page of scanActors(shards[0], undefined, { shards })) {
    const indexes = page.map(([id]) => (count === 1 ? 0 : getShardIndex(id, count)));
    const active = visitors.filter(({ failure }) => !failure);
    if (active.length === 0) return;
    const visits = active.map(async (visitor) => {
      const { index } = getShardPosition(visitor.tables);
      const part = page.filter((_, position) => indexes[position] === index);
      await visitor.visit(part).catch((error: unknown) => (visitor.failure = { error }));
    });
    await Promise.all(visits);
  }
}
