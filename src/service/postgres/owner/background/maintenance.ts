import { sleep } from '../../connection/timing.ts';
import type { ActorHost } from '../../../actors/host/actor-host.ts';
import { forEachChunked } from '../../../actors/queries/for-each-chunked.ts';
import { WAKE_ON_TAKEOVER } from '../../../actors/system/persisted-actor.ts';
import {
  readShardNotes,
  registerMachineVersion,
  registerSharedVersion,
} from '../../shards/shared-header.ts';
import { eraseKeys } from '../../tables/erasure-queue.ts';
import { expireKeys, importKeys } from '../../tables/key-table.ts';
import { addWakeups, getWakeTime } from '../../tables/wakeup-table.ts';
import { createBatchReader } from '../batch-reader.ts';
import type { OwnerAccess } from './owner-access.ts';
import type { SharedScans } from './shared-scans.ts';
import { WAKEUP_POLL_MS, WakeupPoller } from './wakeup-poller.ts';
import { getShardPosition } from '../../shards/layout.ts';

/** How often the owner checks for keys to erase and history to trim, and retries a failed task. */
const CHECK_INTERVAL_MS = 250;
const RETRY_MS = 1000;

const KEY_EXPIRY_INTERVAL_MS = 10_000;

/** Fewer consecutive failures are usually a brief lock or a lost connection. */
const FAILURES_BEFORE_WARNING = 3;

/** A shard stores its size again after it has changed by one of this many parts of the limit. */
const SIZE_REPORT_STEPS = 1000;

/** The owner's background tasks. Requests never wait for them, and they end with the ownership. */
export class Maintenance {
  /** Resolves when the actors have been counted. */
  readonly counted: Promise<void>;
  readonly #owner: OwnerAccess;
  readonly #scans: SharedScans;
  readonly #wakeups: WakeupPoller;
  readonly #keysImported: Promise<void>;
  readonly #erasureQueueFilled: Promise<void>;
  /** Runs one pass at a time. The requests that arrive during a pass share the next one. */
  readonly #runErasurePass = createBatchReader<{ at: number; isFinal: boolean }>(async (passes) => {
    await this.#erasureQueueFilled;
    const { options, signal } = this.#owner;
    signal.throwIfAborted();
    const passAt = Math.max(...passes.map(({ at }) => at));
    const isFinal = passes.some((pass) => pass.isFinal);
    await this.#drain(eraseKeys(options.tables, passAt, isFinal));
  });

  constructor(owner: OwnerAccess, host: ActorHost, scans: SharedScans) {
    const { tables, storage } = owner.options;
    this.#owner = owner;
    this.#scans = scans;
    this.#wakeups = new WakeupPoller(owner, host);
    const { store, notes } = owner.owned;
    this.counted = this.#run('count the actors', () =>
      owner.counts.scan(() => scans.countActors(tables)),
    );
    this.#keysImported = this.#run('copy the idempotency keys', async () => {
      if (notes.isIndexed || tables.shard) return;
      await this.#drain(importKeys(tables, store.erasure?.keys ?? {}, owner.now()));
    });
    this.#erasureQueueFilled = this.#run('find the keys of deleted actors', async () => {
      if (notes.erasureQueueToken === store.token) return;
      await this.#keysImported;
      await scans.fillErasureQueue(owner);
      await owner.submit({ notes: { erasureQueueToken: store.token } });
    });
    void this.#run('check the stored actors', () => this.#checkActors());
    void this.#run('read the timers', () => this.#drain(this.#wakeups.poll()), WAKEUP_POLL_MS);
    void this.#run('trim the history', () => scans.trimHistory(owner), CHECK_INTERVAL_MS);
    void this.#run('erase idempotency keys', () => this.#eraseKeys(), CHECK_INTERVAL_MS);
    if (tables.shard && storage.maxStateLength < Infinity)
      void this.#run(
        'compare the size of the shards',
        () => this.#shareLength(),
        CHECK_INTERVAL_MS,
      );
    // All shards share the table of keys, so only the first shard deletes from it.
    if (getShardPosition(tables).index === 0)
      void this.#run('delete expired keys', () => this.#expireKeys(), KEY_EXPIRY_INTERVAL_MS);
  }

  /** Deletes the idempotency keys of all deleted actors. */
  eraseKeysNow(): Promise<void> {
    return this.#runErasurePass({ at: this.#owner.now(), isFinal: true });
  }

  /** Runs a task until it succeeds, or repeatedly if there is an interval. */
  async #run(description: string, task: () => Promise<void>, intervalMs?: number): Promise<void> {
    const { signal, options } = this.#owner;
    let failureCount = 0;
    while (!signal.aborted) {
      try {
        await task();
        if (intervalMs === undefined) return;
        failureCount = 0;
      } catch (error) {
        failureCount++;
        if (failureCount === FAILURES_BEFORE_WARNING)
          options.log(`Cannot ${description}. ${(error as Error).message} (retrying)`, 'warning');
      }
      await sleep(failureCount > 0 ? RETRY_MS : (intervalMs as number), signal);
    }
  }

  /** Runs the steps of a long task, and stops between two steps if the ownership has ended. */
  async #drain(steps: AsyncIterable<unknown>): Promise<void> {
    for await (const _ of steps) this.#owner.signal.throwIfAborted();
  }

  /**
   * Reads every actor once after the machine has changed or an earlier release was the owner. It
   * migrates the actors that need it, completes the `wakeups` table, and discards unused machine versions.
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
      const outdated: string[] = [];
      await forEachChunked(page, ([id, actor]) => {
        usedCharts.add(actor.chart ?? 0).add((actor.before ?? actor).chart ?? 0);
        // The poller wakes an actor that every new owner must run, and that migrates it.
        if (
          getWakeTime(actor) !== WAKE_ON_TAKEOVER &&
          storage.needsMigration(actor, owner.state.charts)
        )
          outdated.push(id);
      });
      const wakeups = [];
      for (const id of outdated) wakeups.push((await this.#wakeups.start(id)).woken);
      if ((await Promise.all(wakeups)).includes(false)) throw new Error('A write failed');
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
  async #eraseKeys(): Promise<void> {
    const owner = this.#owner;
    const { dueAt = Infinity } = owner.state.erasure ?? {};
    if (dueAt <= owner.now()) await owner.submit({}); // Every commit starts an erasure that is due.
    const { doneAt = 0 } = owner.state.erasure ?? {};
    if (doneAt <= (owner.owned.notes.erasedAt ?? 0)) return;
    await this.#runErasurePass({ at: doneAt, isFinal: false });
    await owner.submit({ notes: { erasedAt: doneAt } });
  }

  #expireKeys(): Promise<void> {
    const { tables, keyRetentionMs } = this.#owner.options;
    return this.#drain(expireKeys(tables, this.#owner.now() - keyRetentionMs));
  }
}
