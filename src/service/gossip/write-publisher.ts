import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { stringifyExact } from '../../node/wire/json/exact-json.ts';
import type { EntryLog } from '../../replication/gossip/crdts/entry-log.ts';
import type { EntryRange, ReplicatedLog } from '../../replication/gossip/crdts/replicated-log.ts';
import { selectBatch } from '../../replication/gossip/link/batch.ts';
import type { GossipContext } from '../../replication/gossip/machine/context.ts';
import type { NatsTransport } from '../../transport/nats/nats-transport.ts';
import type { GossipNode } from './gossip-node.ts';
import { encodeCopy, getCopySubject, getPeerCopySubject, type Owner } from './stream/format.ts';

/**
 * NATS counts as down after this many ticks without a confirmation. Counting ticks instead of reading a
 * clock keeps a blocked event loop from looking like an outage.
 */
const MAX_SILENT_TICKS = 4;
const TICK_MS = 250;

interface PublisherOptions {
  wire: NatsTransport;
  owner: Owner;
  getContext(): GossipContext;
  /** Whether the cluster's stream should capture a publish. */
  isStored(): boolean;
  /** Whether a read has shown that the cluster has a stream. */
  hasStream(): boolean;
  notify: GossipNode['notify'];
}

/** A reply that waits until the server has confirmed `upTo` entries. */
interface Waiter {
  upTo: number;
  release(): void;
}

/**
 * Publishes a node's own entries once, for all of its peers and its stream. One batch is in flight at a
 * time, so the writes of a burst share a message, and a backlog delays replies instead of growing.
 */
export class WritePublisher {
  readonly #options: PublisherOptions;
  /** The number of this process's entries that the server has confirmed. */
  #confirmed = 0;
  #waiters: Waiter[] = [];
  /** While replies wait: the latest log, after the earlier ones whose entries a map has since dropped. */
  #logs: ReplicatedLog[] = [];
  /** Identifies the running loop of `#publishAll`. A response to an older one is ignored. */
  #loop: object | undefined;
  #silentTicks = 0;
  #isTicking = false;

  constructor(options: PublisherOptions) {
    this.#options = options;
  }

  /** Call this after each change of the node. */
  publish(): void {
    if (this.#loop || !this.#hasUnconfirmed()) return;
    const loop = (this.#loop = {});
    void this.#publishAll(loop);
    if (!this.#isTicking) void this.#tick();
  }

  /** Returns a promise, which never rejects, if a reply has to wait until NATS has the node's entries. */
  waitForServer(): Promise<void> | undefined {
    const { hasDisk, log, origin } = this.#options.getContext();
    if (hasDisk || this.#silentTicks >= MAX_SILENT_TICKS || !this.#hasUnconfirmed())
      return undefined;
    this.publish();
    const last = this.#logs.at(-1);
    if (last && countDropped(last, origin) === countDropped(log, origin)) this.#logs.pop();
    this.#logs.push(log);
    const upTo = log.count(origin);
    return new Promise((release) => this.#waiters.push({ upTo, release }));
  }

  /** Call this when the connection is lost or back. The next publish follows the last confirmed entry. */
  restart(): void {
    this.#end();
    this.publish();
  }

  #hasUnconfirmed(): boolean {
    const { wire, getContext } = this.#options;
    const { log, origin } = getContext();
    return log.count(origin) > this.#confirmed && wire.isOpen && !wire.closing.aborted;
  }

  async #publishAll(loop: object): Promise<void> {
    const { wire, owner, isStored } = this.#options;
    await nextTurn();
    while (this.#loop === loop && this.#hasUnconfirmed()) {
      const range = this.#takeRange();
      if (!range) continue;
      this.#copyToPeersThatDontHear(range);
      const { name, chunks } = encodeCopy(owner, range, wire);
      const subject = getCopySubject(wire.cluster, isStored() ? 'stored' : 'live', name);
      // A PING follows each piece, so that a large value shows progress.
      const confirmations = chunks.map((chunk) => wire.session.publishAndConfirm(subject, chunk));
      for (const confirmation of confirmations) {
        const isConfirmed = await confirmation;
        if (this.#loop !== loop) return;
        if (!isConfirmed) return this.#end();
        this.#silentTicks = 0;
        if (!this.#isTicking) void this.#tick();
      }
      this.#confirmed = range.upTo;
      this.#release(range.upTo);
    }
    if (this.#loop === loop) this.#end();
  }

  /** Returns the next entries, or `undefined` after it has skipped those that a map has dropped. */
  #takeRange(): EntryRange | undefined {
    const { log: latest, origin } = this.#options.getContext();
    this.#logs = this.#logs.filter((each) => each.count(origin) > this.#confirmed);
    const log = this.#logs[0] ?? latest;
    const dropped = countDropped(log, origin);
    // A custom log has no `restrictTo`, and the version of a log with many origins is expensive.
    const ownLog = (log as Partial<EntryLog>).restrictTo?.([origin]);
    const version = { ...(!ownLog && log.version()), [origin]: this.#confirmed };
    const [range] = selectBatch(ownLog ?? log, version).news;
    if (range) return range;
    this.#confirmed = dropped > this.#confirmed ? dropped : log.count(origin);
    this.#options.notify({ type: 'publish.skipped' });
    return undefined;
  }

  /**
   * Peers of the last release don't subscribe to the publishes, and neither do those on a slow link.
   * The copies multiply the traffic, so they go out only if nothing else would keep the write.
   */
  #copyToPeersThatDontHear(range: EntryRange): void {
    const { wire, getContext, hasStream } = this.#options;
    const { hasDisk, peers } = getContext();
    const isHeard = peers.some(({ hears, status }) => hears && status !== 'lost');
    if (hasDisk || isHeard || hasStream()) return;
    for (const { id, status } of peers)
      if (status !== 'lost')
        wire.publish(getPeerCopySubject(wire.cluster, id), stringifyExact(range));
  }

  #release(upTo = Infinity): void {
    const waiters = this.#waiters;
    this.#waiters = waiters.filter((waiter) => waiter.upTo > upTo);
    if (this.#waiters.length === 0) this.#logs = [];
    for (const waiter of waiters) if (waiter.upTo <= upTo) waiter.release();
  }

  #end(): void {
    this.#loop = undefined;
    this.#silentTicks = 0;
    this.#release();
  }

  async #tick(): Promise<void> {
    this.#isTicking = true;
    while (this.#loop && this.#silentTicks < MAX_SILENT_TICKS) {
      await delay(TICK_MS, undefined, { ref: false });
      if (this.#loop) this.#silentTicks++;
    }
    this.#isTicking = false;
    if (this.#loop) this.#release();
  }
}

const countDropped = (log: ReplicatedLog, origin: string) =>
  (log as Partial<EntryLog>).countDropped?.(origin) ?? 0;
