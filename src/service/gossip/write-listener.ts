import { setTimeout as delay } from 'node:timers/promises';
import type { EndpointId } from '../../node/wire/message.ts';
import type { EntryRange } from '../../replication/gossip/crdts/replicated-log.ts';
import type { GossipContext } from '../../replication/gossip/machine/context.ts';
import type { NatsTransport } from '../../transport/nats/nats-transport.ts';
import type { GossipNode } from './gossip-node.ts';
import {
  type Batch,
  getCopySubject,
  getPeerCopySubject,
  isReadable,
  type Owner,
} from './stream/format.ts';

/** How often the ranges that follow a gap are tried again. */
const RETRY_MS = 100;

/** A link fills a gap within this time, unless no running node has the missing entries. */
const GAP_MS = 5000;

/** Above this size, further ranges that follow a gap are left to the links. */
const MAX_HELD_BYTES = 16e6;

interface HeldRange {
  range: EntryRange;
  bytes: number;
  receivedAt: number;
}

interface ListenerOptions {
  id: EndpointId;
  wire: NatsTransport;
  owner: Owner;
  getContext(): GossipContext;
  /** Whether the node can store more entries. Publishes have no flow control, unlike the links. */
  canMerge(): boolean;
  /** Whether the node may still get older entries from a peer or the stream. */
  isBehind(): boolean;
  notify: GossipNode['notify'];
}

/** Merges the writes that a node's peers publish. The links repair whatever it misses. */
export class WriteListener {
  readonly #options: ListenerOptions;
  #unsubscribe: (() => void) | undefined;
  #held: HeldRange[] = [];
  #heldBytes = 0;
  #isRetrying = false;

  constructor(options: ListenerOptions) {
    const { wire, id } = (this.#options = options);
    wire.listen(getPeerCopySubject(wire.cluster, id), (range, { data }) =>
      this.#receive(Object(range), data.length, false),
    );
    this.setHearing(true);
  }

  /** A node that doesn't hear the publishes gets its entries from its links. */
  setHearing(hears: boolean): void {
    const { wire, owner, notify } = this.#options;
    if (hears === (this.#unsubscribe !== undefined)) return;
    this.#unsubscribe?.();
    this.#unsubscribe = !hears
      ? undefined
      : wire.listen(getCopySubject(wire.cluster, '*', '>'), (message, { data }) => {
          const batch = Object(message) as Batch;
          if (isReadable(owner, batch)) this.#receive(Object(batch.ranges?.[0]), data.length, true);
        });
    notify({ type: 'hearing.changed', hears });
  }

  /** Merges the held ranges that no longer follow a gap, and copies those held for `gapMs`. */
  mergeHeld(gapMs = GAP_MS): void {
    const { getContext, canMerge, isBehind, notify } = this.#options;
    if (this.#held.length === 0 || !canMerge()) return;
    const ranges = this.#held.map(({ range }) => range);
    notify({ type: 'data.loaded', ranges, isPublished: true });
    const now = performance.now();
    const { latestLog } = getContext();
    const held = this.#held.filter(({ range }) => range.upTo > latestLog.count(range.origin));
    const isOverdue = ({ receivedAt }: HeldRange) => now - receivedAt >= gapMs;
    const overdue = held.filter(isOverdue).map(({ range }) => range);
    if (overdue.length > 0 && !isBehind())
      notify({ type: 'data.loaded', ranges: overdue, copiesAfterGaps: true });
    this.#held = held.filter((each) => !isOverdue(each));
    this.#heldBytes = this.#held.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  #receive(range: EntryRange, bytes: number, isPublished: boolean): void {
    const { wire, getContext, canMerge, notify } = this.#options;
    const { origin, upTo, values } = range;
    if (typeof origin !== 'string' || !Number.isSafeInteger(upTo) || !Array.isArray(values)) return;
    const { nodeIds, latestLog } = getContext();
    const writer = origin.split(':', 1)[0]!;
    if (!nodeIds.includes(writer) || wire.partitions.blocks(writer) || !canMerge()) return;
    if (latestLog.reaches(range))
      return notify({ type: 'data.loaded', ranges: [range], isPublished });
    if (this.#heldBytes > MAX_HELD_BYTES) return;
    this.#held.push({ range, bytes, receivedAt: performance.now() });
    this.#heldBytes += bytes;
    if (!this.#isRetrying) void this.#retry();
  }

  async #retry(): Promise<void> {
    this.#isRetrying = true;
    while (this.#held.length > 0 && !this.#options.wire.closing.aborted) {
      await delay(RETRY_MS, undefined, { ref: false });
      this.mergeHeld();
    }
    this.#isRetrying = false;
  }
}
