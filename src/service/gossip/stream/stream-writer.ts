import { randomUUID } from 'node:crypto';
import { wallClock } from '../../../node/runtime/process-environment.ts';
import { stringifyExact } from '../../../node/wire/json/exact-json.ts';
import {
  countBeyond,
  type EntryRange,
  type ReplicatedLog,
} from '../../../replication/gossip/crdts/replicated-log.ts';
import { MAX_HISTORY_MS } from '../../../replication/gossip/map/map-storage.ts';
import { encodeMessage, encodeParts } from './format.ts';
import type { JetStream } from './jetstream.ts';
import {
  isIntact,
  MAX_CONCURRENT_REQUESTS,
  type StreamNode,
  type StreamReader,
  type View,
} from './stream-reader.ts';

/** The messages after a checkpoint can take this much room, or as much as the checkpoint. */
const MIN_TAIL_BYTES = 1e6;

/**
 * A start spends as much time on an entry of the tail as on four keys of the checkpoint. So the tail of a
 * map also ends after this many entries, or about a sixth as many as a larger map has small keys.
 */
const MIN_TAIL_ENTRIES = 15_000;
const CHECKPOINT_BYTES_PER_TAIL_ENTRY = 800;

/** Keeps a writer whose clock is behind from causing one checkpoint after another. */
const MIN_CHECKPOINT_AGE_MS = 5 * 60_000;

/** How much longer a follower lets the tail grow, and an old value stay, so that the hub goes first. */
const FOLLOWER_TAIL_FACTOR = 2;
const FOLLOWER_DELAY_MS = 60_000;

const MAX_ENTRIES_PER_BATCH = 10_000;

/** The room for a message's header, and for the fields of each range. */
const ENVELOPE_BYTES = 300;
const RANGE_BYTES = 60;

/** A server adds messages much faster than it overwrites them, so copies pause above these limits. */
const MAX_STREAM_MESSAGES = 100_000;
const MAX_EXCESS_BYTES = 256_000_000;

/**
 * Writes a node's log to its cluster's stream, which is a log file that all processes share: the last
 * checkpoint, and the entries after it. Except for `post`, run one method at a time.
 *
 * - Any process appends its entries that are missing from the stream. Its view is a lower bound, so an
 *   append can repeat entries, but it leaves no gap.
 * - A process that has merged every message up to `through` can write a checkpoint. The server accepts
 *   its last message only if no other checkpoint has been added in the meantime.
 * - Invariant: only messages up to the `through` of an accepted checkpoint, and the parts of a failed
 *   one, are deleted. A process can therefore stop at any step.
 */
export class StreamWriter {
  readonly #stream: JetStream;
  readonly #node: StreamNode;
  readonly #reader: StreamReader;
  /** The least number of messages that the next `deleteReplaced` deletes. */
  #owedDeletions = 0;

  constructor(stream: JetStream, node: StreamNode, reader: StreamReader) {
    this.#stream = stream;
    this.#node = node;
    this.#reader = reader;
  }

  /** Returns the number of entries of `version` that may be missing from the stream. */
  countMissing(version = this.#node.getLog().version()): number {
    return countBeyond(version, this.#reader.view?.version);
  }

  /** Stores the entries that are missing from the stream, as a checkpoint if they are dropped or too large. */
  async append(): Promise<void> {
    const reader = this.#reader;
    const log = this.#node.getLog();
    const target = log.version();
    for (let view; (view = reader.view) && this.countMissing(target) > 0;) {
      const ranges = this.#takeBatch(log, view);
      const data = Buffer.from(encodeMessage(this.#node.owner, { ranges }));
      if (ranges.length === 0 || data.length > this.#stream.maxBytes) {
        await this.compact(() => this.countMissing(target) > 0);
        // Every append can need a checkpoint, and those must not outrun the deletions.
        this.#owedDeletions += 2 * ((reader.view?.checkpoint?.parts.count ?? 0) + 1);
        continue;
      }
      const seq = (await this.#stream.publish('entries', data))!;
      if (seq <= view.position) {
        // The stream has lost messages, or it is a new one.
        view.state.epoch = '';
        await reader.read();
        continue;
      }
      reader.advance(view, ranges);
      if (seq > view.position + 1) continue; // The next read gets the messages in between, and this one.
      reader.addToTail(view, ranges, data.length);
      view.position = seq;
    }
  }

  /** Publishes a copy. It needs no response, because `append` later stores any missing entry. */
  post(range: EntryRange): void {
    const { view } = this.#reader;
    if (!view || getFullness(view) > 1) return;
    const { origin, upTo, values } = range;
    const text = encodeMessage(this.#node.owner, { ranges: [range] });
    if (Buffer.byteLength(text) <= this.#stream.maxBytes)
      return this.#stream.post(`copies.${origin}`, text);
    const half = values.length >> 1;
    if (half === 0) return;
    this.post({ origin, upTo: upTo - half, values: values.slice(0, -half) });
    this.post({ origin, upTo, values: values.slice(-half) });
  }

  isCheckpointDue(isHub: boolean): boolean {
    const { view } = this.#reader;
    if (!view) return false;
    const { tailBytes, checkpoint, staleAt, position, checkpointSeq, state } = view;
    const factor = isHub ? 1 : FOLLOWER_TAIL_FACTOR;
    const bytes = checkpoint?.parts.bytes ?? 0;
    if (tailBytes > factor * Math.max(MIN_TAIL_BYTES, bytes)) return true;
    const tailEntries = countBeyond(view.version, view.checkpointVersion);
    const maxEntries = Math.max(MIN_TAIL_ENTRIES, bytes / CHECKPOINT_BYTES_PER_TAIL_ENTRY);
    if (this.#erases && tailEntries > factor * maxEntries) return true;
    if (position - Math.max(checkpointSeq, state.first) > (factor * MAX_STREAM_MESSAGES) / 2)
      return true;
    // A start merges the tail in one step, so it can't tell that the map became often overwritten.
    const isUnmarked = isHub && !checkpoint?.map?.isOftenOverwritten;
    if (isUnmarked && this.#node.logExport.isOftenOverwritten(this.#node.getLog())) return true;
    const now = wallClock() - (isHub ? 0 : FOLLOWER_DELAY_MS);
    const isRecent = Math.abs(now - (checkpoint?.at ?? 0)) < MIN_CHECKPOINT_AGE_MS;
    return this.#erases && !isRecent && now > staleAt + MAX_HISTORY_MS;
  }

  /** Reads the stream, and writes a checkpoint if it is still needed and no other process is faster. */
  async compact(isNeeded: () => boolean): Promise<void> {
    await this.#reader.read();
    if (!this.#reader.view || !isNeeded()) return;
    const { position: through, checkpointSeq } = this.#reader.view;
    const log = this.#node.getLog();
    const { map, items } = this.#node.logExport.toCheckpoint(log);
    const id = randomUUID();
    const numbers: number[] = [];
    const discardParts = () => this.#delete(numbers).catch(() => {});
    let bytes = 0;
    try {
      // The version has its own parts, because a process that has its entries reads no more.
      for (const lines of [[log.version()], items]) {
        for (const part of encodeParts(lines, this.#stream.maxBytes)) {
          numbers.push((await this.#stream.publish(`parts.${id}`, part))!);
          bytes += part.length;
        }
      }
    } catch (error) {
      await discardParts();
      throw error;
    }
    const parts = { id, first: numbers[0], count: numbers.length, bytes };
    const data = Buffer.from(encodeMessage(this.#node.owner, { through, parts, map }));
    // After an error, the checkpoint may have been accepted, so its parts must stay.
    const seq = await this.#stream.publish('checkpoint', data, checkpointSeq);
    if (seq === undefined) await discardParts();
    await this.#reader.read();
  }

  /** Whether the stream still has messages that the last checkpoint has replaced. */
  get hasReplacedMessages(): boolean {
    const { view } = this.#reader;
    return view !== undefined && view.state.first <= (view.checkpoint?.through ?? 0);
  }

  /** Deletes the oldest replaced messages, for about `durationMs`, or longer if deletions are owed. */
  async deleteReplaced(durationMs: number): Promise<void> {
    if (!this.hasReplacedMessages) return;
    const end = performance.now() + durationMs;
    const view = this.#reader.view!;
    // In a stream that has been replaced, the same numbers belong to new messages.
    const state = await this.#stream.inspect();
    if (!state || !isIntact(view, state)) return this.#reader.read();
    view.state = state;
    const owedEnd = state.first + this.#owedDeletions;
    this.#owedDeletions = 0;
    while (this.hasReplacedMessages) {
      const length = Math.min(MAX_CONCURRENT_REQUESTS, view.checkpoint!.through + 1 - state.first);
      await this.#delete(Array.from({ length }, (_, index) => state.first + index));
      state.first += length;
      if (performance.now() >= end && state.first >= owedEnd) return;
    }
  }

  get #erases(): boolean {
    return this.#node.logExport.getOldestMs !== undefined;
  }

  async #delete(numbers: readonly number[]): Promise<void> {
    for (let first = 0; first < numbers.length; first += MAX_CONCURRENT_REQUESTS) {
      const group = numbers.slice(first, first + MAX_CONCURRENT_REQUESTS);
      await Promise.all(group.map((seq) => this.#stream.delete(seq, this.#erases)));
    }
  }

  /** Returns the missing entries that fit into one message. */
  #takeBatch(log: ReplicatedLog, { version }: View): EntryRange[] {
    let room = this.#stream.maxBytes - ENVELOPE_BYTES - this.#node.owner.kind.length;
    const batch: EntryRange[] = [];
    for (const { origin, upTo, values } of log.since(version, MAX_ENTRIES_PER_BATCH)) {
      room -= origin.length + RANGE_BYTES;
      const count = values.findIndex(
        (value) => (room -= Buffer.byteLength(stringifyExact(value)) + 1) < 0,
      );
      const taken = count === -1 ? values : values.slice(0, count);
      if (taken.length > 0)
        batch.push({ origin, upTo: upTo - values.length + taken.length, values: taken });
      if (count !== -1) break;
    }
    return batch;
  }
}

/** Returns the stream's size relative to the limits for copies. */
function getFullness({ state, checkpoint }: View): number {
  const excessBytes = state.bytes - 3 * (checkpoint?.parts.bytes ?? 0);
  return Math.max((state.last - state.first) / MAX_STREAM_MESSAGES, excessBytes / MAX_EXCESS_BYTES);
}
