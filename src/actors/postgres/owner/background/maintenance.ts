import { sleep } from '../../connection/timing.ts';
import type { ActorHost } from '../../../host/actor-host.ts';
import { forEachChunked } from '../../../queries/for-each-chunked.ts';
import { WAKE_ON_TAKEOVER } from '../../../state/persisted-actor.ts';
import { getUsedVersions } from '../../../store/charts.ts';
import {
  readShardNotes,
  registerMachineVersion,
  registerSharedVersion,
} from '../../tables/shared-header.ts';
import { eraseKeys } from '../../tables/erasure-queue.ts';
import { deleteKeyEntries, expireKeys, importKeys, measureKeys } from '../../tables/key-table.ts';
import { addWakeups, getWakeTime } from '../../tables/wakeup-table.ts';
import { createBatchReader } from '../state/batch-reader.ts';
import type { OwnerAccess } from './owner-access.ts';
import type { SharedScans } from './shared-scans.ts';
import { WAKEUP_POLL_MS, WakeupPoller } from './wakeup-poller.ts';
import { getShardPosition } from '../../tables/layout.ts';
import type { ActorPage } from '../../tables/actor-table.ts';
import type { OwnedState } from '../state/owned-state.ts';

/** How often the owner checks the erasure schedule and the sizes of the history and the shards. */
const CHECK_INTERVAL_MS = 250;

/** How often the idempotency keys that are older than their retention period are deleted. */
const KEY_EXPIRY_INTERVAL_MS = 10_000;

/** How often the idempotency keys are measured, which takes a scan, if the state has a size limit. */
const KEY_MEASURE_INTERVAL_MS = 600_000;

/** The delay before a failed task is retried. */
const RETRY_MS = 1000;

/** Fewer consecutive failures are usually a brief lock or a lost connection. */
const FAILURES_BEFORE_WARNING = 3;

/** A shard stores its size again after it has changed by the size limit divided by this number. */
const SIZE_REPORT_STEPS = 1000;

/** The arguments of `eraseKeys`. */
interface ErasurePass {
  at: number;
  isFinal: boolean;
}

/**
 * The owner's background tasks. Events never wait for them, and they end with the ownership. Some run
 * once after a takeover, and the others run periodically.
 */
export class Maintenance {
  /** Resolves when the actors have been counted. */
  readonly counted: Promise<void>;
  readonly #owner: OwnerAccess;
  readonly #scans: SharedScans;
  readonly #wakeups: WakeupPoller;
  readonly #keysImported: Promise<void>;
  readonly #erasureQueueFilled: Promise<void>;
  /** Runs one pass at a time. The requests that arrive during a pass share the next one. */
  readonly #requestErasurePass = createBatchReader<ErasurePass>((passes) => this.#erase(passes));

  constructor(owner: OwnerAccess, host: ActorHost, scans: SharedScans) {
    const { owned, counts, options } = owner;
    const { tables, storage } = options;
    this.#owner = owner;
    this.#scans = scans;
    this.#wakeups = new WakeupPoller(owner, host);

    this.counted = this.#retry('count the actors', () =>
      counts.scan(() => scans.countActors(tables)),
    );
    this.#keysImported = this.#retry('copy the idempotency keys', () => this.#importKeys(owned));
    this.#erasureQueueFilled = this.#retry('find the keys of deleted actors', () =>
      this.#fillErasureQueue(owned),
    );
    // Once the check has stored `isIndexed`, the keys in `entries` are only copies.
    void this.#retry('check the stored actors', () => this.#checkActors()).then(() =>
      this.#retry('delete the copies of keys', () => this.#drain(deleteKeyEntries(tables))),
    );

    void this.#repeat('read the timers', WAKEUP_POLL_MS, () => this.#drain(this.#wakeups.poll()));
    void this.#repeat('trim the history', CHECK_INTERVAL_MS, () => scans.trimHistory(owner));
    void this.#repeat('erase idempotency keys', CHECK_INTERVAL_MS, () => this.#eraseIfDue());
    if (tables.shard && storage.maxStateLength < Infinity)
      void this.#repeat('compare the size of the shards', CHECK_INTERVAL_MS, () =>
        this.#shareLength(),
      );
    void this.#repeat('measure the keys', KEY_MEASURE_INTERVAL_MS, () => this.#measureKeys());
    // All shards share the table of keys, so only the first shard deletes from it.
    if (getShardPosition(tables).index === 0)
      void this.#repeat('delete expired keys', KEY_EXPIRY_INTERVAL_MS, () => this.#expireKeys());
  }

  /** Deletes the idempotency keys of all deleted actors. */
  eraseKeysNow(): Promise<void> {
    return this.#requestErasurePass({ at: this.#owner.state.erasure?.doneAt ?? 0, isFinal: true });
  }

  /** Runs a task until it succeeds or the ownership ends. */
  async #retry(description: string, task: () => Promise<void>): Promise<void> {
    const { signal, options } = this.#owner;
    for (let attempt = 1; !signal.aborted; attempt++) {
      try {
        return await task();
      } catch (error) {
        if (attempt === FAILURES_BEFORE_WARNING)
          options.log(`Cannot ${description}. ${(error as Error).message} (retrying)`, 'warning');
      }
      await sleep(RETRY_MS, signal);
    }
  }

  /** Runs a task periodically until the ownership ends. */
  async #repeat(description: string, intervalMs: number, task: () => Promise<void>): Promise<void> {
    const { signal } = this.#owner;
    while (!signal.aborted) {
      await this.#retry(description, task);
      await sleep(intervalMs, signal);
    }
  }

  /** Runs the steps of a long task, and stops between two steps if the ownership has ended. */
  async #drain(steps: AsyncIterable<unknown>): Promise<void> {
    for await (const _ of steps) this.#owner.signal.throwIfAborted();
  }

  /** Copies the keys that are only in `entries`. For shards, `enableShards` has done this. */
  async #importKeys({ store, notes }: OwnedState): Promise<void> {
    const { tables } = this.#owner.options;
    if (notes.isIndexed || tables.shard) return;
    await this.#drain(importKeys(tables, store.erasure?.keys ?? {}, this.#owner.now()));
  }

  /** Completes the erasure queue, unless the previous owner left it complete. */
  async #fillErasureQueue({ store, notes }: OwnedState): Promise<void> {
    if (notes.erasureQueueToken === store.token) return;
    await this.#keysImported;
    await this.#scans.fillErasureQueue(this.#owner);
    await this.#owner.submit({ notes: { erasureQueueToken: store.token } });
  }

  /**
   * Reads every actor once after the machine has changed or an owner didn't maintain the header's
   * notes. It migrates the actors that need it, completes the `wakeups` table, and discards unused
   * machine versions.
   */
  async #checkActors(): Promise<void> {
    const owner = this.#owner;
    const { tables, storage } = owner.options;
    const { isIndexed, migratedTo } = owner.owned.notes;
    if (isIndexed && migratedTo === storage.migrationKey) return;
    const usedCharts = new Set<number>();
    await this.#scans.visitActors(tables, async (page) => {
      owner.signal.throwIfAborted();
      if (!isIndexed) await addWakeups(tables, page);
      for (const number of getUsedVersions(page.map(([, actor]) => actor))) usedCharts.add(number);
      await this.#migrate(page);
    });
    await this.#keysImported;
    const notes = {
      isIndexed: true,
      migratedTo: storage.migrationKey,
      usedCharts: [...usedCharts],
    };
    const charts = registerMachineVersion(storage, owner.state.charts, notes.usedCharts);
    await owner.submit(tables.shard ? { notes } : { notes, charts });
    if (tables.shard) await registerSharedVersion(tables, storage);
  }

  /** Wakes the outdated actors in a page, which migrates them. */
  async #migrate(page: ActorPage): Promise<void> {
    const owner = this.#owner;
    const outdated: string[] = [];
    await forEachChunked(page, ([id, actor]) => {
      if (getWakeTime(actor) === WAKE_ON_TAKEOVER) return; // The poller wakes this actor.
      if (owner.options.storage.needsMigration(actor, owner.state.charts)) outdated.push(id);
    });
    const wakeups: Promise<boolean>[] = [];
    for (const id of outdated) {
      const { woken } = await this.#wakeups.start(id);
      wakeups.push(woken);
    }
    if ((await Promise.all(wakeups)).includes(false)) throw new Error('A write failed');
  }

  /** Makes the size limit apply to all shards together. */
  async #shareLength(): Promise<void> {
    const owner = this.#owner;
    const { tables, storage } = owner.options;
    const { length: reported = 0 } = owner.owned.notes;
    const { length = reported } = owner;
    if (Math.abs(length - reported) > storage.maxStateLength / SIZE_REPORT_STEPS)
      await owner.submit({ notes: { length } });
    const others = (await readShardNotes(tables)).notes.filter(
      (_, index) => index !== tables.shard?.index,
    );
    owner.otherShardsLength = others.reduce((sum, notes) => sum + (notes.length ?? 0), 0);
  }

  /** Applies each erasure that the store schedules to the table of keys, and records that it did. */
  async #eraseIfDue(): Promise<void> {
    const owner = this.#owner;
    const { dueAt = Infinity } = owner.state.erasure ?? {};
    if (dueAt <= owner.now()) await owner.submit({}); // Every commit starts an erasure that is due.
    const { doneAt = 0 } = owner.state.erasure ?? {};
    if (doneAt <= (owner.owned.notes.erasedAt ?? 0)) return;
    await this.#requestErasurePass({ at: doneAt, isFinal: false });
    await owner.submit({ notes: { erasedAt: doneAt } });
  }

  /** Runs one pass that covers all of the requested passes. */
  async #erase(passes: readonly ErasurePass[]): Promise<void> {
    await this.#erasureQueueFilled;
    const { options, signal } = this.#owner;
    signal.throwIfAborted();
    const passAt = Math.max(...passes.map(({ at }) => at));
    const isFinal = passes.some((pass) => pass.isFinal);
    await this.#drain(eraseKeys(options.tables, passAt, isFinal));
    await this.#measureKeys();
  }

  async #measureKeys(): Promise<void> {
    const owner = this.#owner;
    const { tables, storage } = owner.options;
    const since = owner.now() - storage.keyRetentionMs;
    const keyLength = storage.maxStateLength < Infinity ? await measureKeys(tables, since) : 0;
    if (keyLength !== owner.owned.keyLength) await owner.submit({ keyLength });
  }

  #expireKeys(): Promise<void> {
    const { tables, storage } = this.#owner.options;
    return this.#drain(expireKeys(tables, this.#owner.now() - storage.keyRetentionMs));
  }
}
