import { randomBytes, randomUUID } from 'node:crypto';
import { wallClock } from '../../../node/runtime/process-environment.ts';
import { stringifyExact } from '../../../node/wire/json/exact-json.ts';
import {
  countBeyond,
  type EntryRange,
  type ReplicatedLog,
} from '../../../replication/gossip/crdts/replicated-log.ts';
import type { MapLog } from '../../../replication/gossip/crdts/replicated-values.ts';
import { MAX_HISTORY_MS } from '../../../replication/gossip/map/map-storage.ts';
import { ADDITIONS_FORMAT, encodeMessage, encodeParts, type Parts } from './format.ts';
import { countReserve, FullError, type JetStream } from './jetstream.ts';
import {
  isInsideBatch,
  isIntact,
  MAX_CONCURRENT_REQUESTS,
  type StreamNode,
  type StreamReader,
  type View,
} from './stream-reader.ts';
import { StreamRoom } from './stream-room.ts';

/** The messages after a checkpoint can take this much room, or as much as the checkpoint. */
const MIN_TAIL_BYTES = 1e6;

/** The cost of a request, in bytes of the tail. It limits the number of messages that a start reads. */
const REQUEST_BYTES = 2000;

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

/** Below this size, a new checkpoint stores an entry that is too large for a batch. */
const MIN_BYTES_FOR_ADDITIONS = 100_000;

const MAX_ENTRIES_PER_BATCH = 10_000;

/** The room for a message's header, and for the fields of each range. */
const ENVELOPE_BYTES = 300;
const RANGE_BYTES = 60;

/** The number of messages after which a checkpoint is due, because a server indexes each one. */
const MAX_TAIL_MESSAGES = 50_000;

/** More than the largest file in which a server stores messages. */
const FILLER_BYTES = 8_500_000;

function unlessFull(error: unknown): false {
  if (!(error instanceof FullError)) throw error;
  return false;
}

/**
 * Writes a node's log to its cluster's stream, which is a log file that all processes share: the last
 * checkpoint, and the entries after it. Run one method at a time.
 *
 * - Any process appends its entries that are missing from the stream. Its view is a lower bound, so an
 *   append can repeat entries, but it leaves no gap.
 * - A process that has merged every message up to `through` can write a checkpoint. The server accepts
 *   its last message only if no other checkpoint has been added in the meantime.
 * - Invariant: data is deleted only up to the `through` of an accepted checkpoint, and parts only if the
 *   server can no longer accept their checkpoint. A process can therefore stop at any step.
 */
export class StreamWriter {
  readonly #stream: JetStream;
  readonly #node: StreamNode;
  readonly #reader: StreamReader;
  readonly #room: StreamRoom;

  constructor(stream: JetStream, node: StreamNode, reader: StreamReader) {
    this.#stream = stream;
    this.#node = node;
    this.#reader = reader;
    this.#room = new StreamRoom(stream, node.owner);
  }

  /** Returns the number of entries of `version` that may be missing from the stream. */
  countMissing(version = this.#node.getLog().version()): number {
    return countBeyond(version, this.#reader.view?.version);
  }

  /** Stores the entries that are missing from the stream, as a checkpoint if nothing else works. */
  async append(): Promise<void> {
    const reader = this.#reader;
    const log = this.#node.getLog();
    const target = log.version();
    for (let view; (view = reader.view) && this.countMissing(target) > 0;) {
      if (await this.#appendNext(log, view).catch(unlessFull)) continue;
      await this.compact(() => this.countMissing(target) > 0);
      await this.purgeReplaced(); // Every append can need a checkpoint.
    }
  }

  /** Returns `false` if the next entries are dropped, or a checkpoint is the better way to store them. */
  async #appendNext(log: ReplicatedLog, view: View): Promise<boolean> {
    const reader = this.#reader;
    const ranges = this.#takeBatch(log, view);
    const data = Buffer.from(encodeMessage(this.#node.owner, { ranges }));
    if (ranges.length === 0 || data.length > this.#stream.maxBytes)
      return this.#addLargeEntry(log, view);
    const seq = (await this.#stream.publish('entries', data))!;
    if (seq <= view.position) {
      // The stream has lost messages, or it is a new one.
      view.state.epoch = '';
      await reader.read();
      return true;
    }
    reader.advance(view, ranges);
    if (seq > view.position + 1) {
      view.unreadBytes += data.length; // The next read gets the messages in between, and this one.
    } else {
      reader.addToTail(view, ranges, data.length);
      view.position = seq;
    }
    return true;
  }

  async #addLargeEntry(log: ReplicatedLog, view: View): Promise<boolean> {
    const { checkpoint, version } = view;
    const [range] = log.since(version, 1);
    if (!range || range.values.length !== 1 || range.upTo !== (version[range.origin] ?? 0) + 1)
      return false;
    if (!checkpoint || checkpoint.format === 1 || this.#node.hasOldPeer()) return false;
    const { origin, upTo } = range;
    const toFields = (parts: Parts) => ({
      ...checkpoint,
      format: ADDITIONS_FORMAT,
      additions: [...(checkpoint.additions ?? []), { ...parts, origin, upTo, at: wallClock() }],
    });
    // Each addition rewrites the record, and a small checkpoint costs little more than the entry.
    const recordBytes = stringifyExact(toFields(checkpoint.parts)).length + ENVELOPE_BYTES;
    if (recordBytes > this.#stream.maxBytes) return false;
    if (checkpoint.parts.bytes < Math.max(MIN_BYTES_FOR_ADDITIONS, stringifyExact(range).length))
      return false;
    await this.#writeRecord(view, [[range]], toFields, false);
    await this.#reader.read();
    return true;
  }

  /** Keeps room for a checkpoint of the node's log. */
  async reserve(): Promise<void> {
    const { view } = this.#reader;
    if (!view) return;
    const storedBytes = (view.checkpoint?.parts.bytes ?? 0) + view.tailBytes + view.unreadBytes;
    // A map's weight counts each string twice.
    const log = this.#node.getLog() as MapLog;
    const liveBytes = this.#erases ? log.values.weights.current / 2 : Infinity;
    await this.#room.reserve(
      view.state,
      Math.min(storedBytes, liveBytes),
      this.#node.isShuttingDown,
    );
  }

  /** The room that the next checkpoint needs for its filler. */
  get fillerBytes(): number {
    const { view } = this.#reader;
    return view && this.#isErasureDue(view, wallClock(), 0) ? FILLER_BYTES : 0;
  }

  isCheckpointDue(isHub: boolean): boolean {
    const { view } = this.#reader;
    if (!view || isInsideBatch(view)) return false;
    const { tailBytes, tailCount, checkpoint, position, checkpointSeq, state } = view;
    const factor = isHub ? 1 : FOLLOWER_TAIL_FACTOR;
    const bytes = checkpoint?.parts.bytes ?? 0;
    if (tailBytes + tailCount * REQUEST_BYTES > factor * Math.max(MIN_TAIL_BYTES, bytes))
      return true;
    if (isHub && checkpoint?.additions && this.#node.hasOldPeer()) return true;
    const tailEntries = countBeyond(view.version, view.checkpointVersion);
    const maxEntries = Math.max(MIN_TAIL_ENTRIES, bytes / CHECKPOINT_BYTES_PER_TAIL_ENTRY);
    if (this.#erases && tailEntries > factor * maxEntries) return true;
    const messageCount = position - Math.max(checkpointSeq, state.first) - countReserve(state);
    if (messageCount > factor * MAX_TAIL_MESSAGES) return true;
    // A start merges the tail in one step, so it can't tell that the map became often overwritten.
    const isUnmarked = isHub && !checkpoint?.map?.isOftenOverwritten;
    if (isUnmarked && this.#node.logExport.isOftenOverwritten(this.#node.getLog())) return true;
    return this.#isErasureDue(
      view,
      wallClock() - (isHub ? 0 : FOLLOWER_DELAY_MS),
      MIN_CHECKPOINT_AGE_MS,
    );
  }

  #isErasureDue({ checkpoint, staleAt }: View, now: number, minAgeMs: number): boolean {
    const isRecent = Math.abs(now - (checkpoint?.at ?? 0)) < minAgeMs;
    return this.#erases && !isRecent && now > staleAt + MAX_HISTORY_MS;
  }

  /** Reads the stream, and writes a checkpoint if it is still needed and no other process is faster. */
  async compact(isNeeded: () => boolean): Promise<void> {
    await this.#reader.read();
    const { view } = this.#reader;
    if (!view || !isNeeded()) return;
    // The filler may not fit. The checkpoint then keeps `staleAt`, so that the erasure is tried again.
    const isErased =
      this.#isErasureDue(view, wallClock(), 0) && (await this.#erase(view).catch(() => false));
    const current = this.#reader.view;
    if (!isErased && current && isNeeded()) {
      await this.#writeCheckpoint(current, current.staleAt).catch(async (error: unknown) => {
        if (error instanceof FullError) await this.#room.removeLeftovers(current);
        throw error;
      });
    }
    await this.#reader.read();
  }

  /**
   * A purge removes whole files, and leaves old bytes in the one that has the next message. Filler
   * before the checkpoint moves that message to a new file.
   */
  async #erase({ position }: View): Promise<boolean> {
    const [startedAt, filler] = [wallClock(), randomBytes(this.#stream.maxBytes)];
    const numbers: number[] = [];
    try {
      while (numbers.length * filler.length < FILLER_BYTES) {
        // On a slow link, the filler takes minutes. The next purge removes the part that was sent.
        if (this.#node.isShuttingDown()) return false;
        numbers.push((await this.#stream.publish('filler', filler))!);
      }
      await this.#reader.read();
      const view = this.#reader.view!;
      const hasNewValues = view.position - position > numbers.length;
      const staleAt = hasNewValues ? startedAt : Infinity;
      await this.#writeCheckpoint(view, isInsideBatch(view) ? view.staleAt : staleAt);
      return true;
    } catch (error) {
      await this.#delete(numbers);
      throw error;
    }
  }

  async #writeCheckpoint(view: View, staleAt: number): Promise<void> {
    const { position, checkpoint, state } = view;
    const through = isInsideBatch(view) ? (checkpoint?.through ?? state.first - 1) : position;
    const log = this.#node.getLog();
    const { map, items } = this.#node.logExport.toCheckpoint(log);
    const fields = { through, map, staleAt: staleAt === Infinity ? null : staleAt };
    // The version has its own parts, because a process that has its entries reads no more.
    await this.#writeRecord(
      view,
      [[log.version()], items],
      (parts) => ({ ...fields, parts }),
      true,
    );
  }

  /** Writes parts, and then the record that names them, unless another record has been faster. */
  async #writeRecord(
    { state, checkpointSeq }: View,
    sections: Iterable<unknown>[],
    toFields: (parts: Parts) => object,
    usesReserve: boolean,
  ): Promise<void> {
    const [stream, id, numbers] = [this.#stream, randomUUID(), [] as number[]];
    const publish = (subject: string, data: Buffer, after?: number) =>
      usesReserve
        ? this.#room.publish(state, subject, data, after)
        : stream.publish(subject, data, after);
    const parts = (function* () {
      for (const lines of sections) yield* encodeParts(lines, stream.maxBytes);
    })();
    let [bytes, mayBeAccepted] = [0, false];
    try {
      for (const part of parts) {
        bytes += part.length;
        const seq = await stream.publish(`parts.${id}`, part).catch(async (error: unknown) => {
          // An attempt that can't succeed would give the reserve away to publishes.
          let available = usesReserve ? this.#room.getAvailable(state) - part.length : -1;
          if (!(error instanceof FullError) || available < 0) throw error;
          const rest = [part];
          for (const next of parts) {
            if ((available -= next.length) < 0) throw error;
            rest.push(next);
            bytes += next.length;
          }
          for (const next of rest) numbers.push((await publish(`parts.${id}`, next))!);
        });
        if (seq) numbers.push(seq);
      }
      const fields = toFields({ id, first: numbers[0]!, count: numbers.length, bytes });
      const data = Buffer.from(encodeMessage(this.#node.owner, fields));
      mayBeAccepted = true; // After a timeout, the parts must stay.
      mayBeAccepted = (await publish('checkpoint', data, checkpointSeq)) !== undefined;
    } catch (error) {
      if (error instanceof FullError) mayBeAccepted = false;
      throw error;
    } finally {
      if (!mayBeAccepted) await this.#delete(numbers).catch(() => {});
    }
  }

  /** Deletes the messages that the last checkpoint has replaced. */
  async purgeReplaced(): Promise<void> {
    const { view } = this.#reader;
    if (!view?.checkpoint || view.state.first > view.checkpoint.through) return;
    // In a stream that has been replaced, the same numbers belong to new messages.
    const state = await this.#stream.inspect();
    if (!state || !isIntact(view, state)) return this.#reader.read();
    const { through } = view.checkpoint;
    if (state.first <= through) await this.#stream.purge(through);
    // The purge has removed some or all of the reserve.
    const { counts = {} } = (await this.#stream.inspect()) ?? {};
    view.state = { ...state, counts, first: through + 1 };
  }

  get #erases(): boolean {
    return this.#node.logExport.getOldestMs !== undefined;
  }

  async #delete(numbers: readonly number[]): Promise<void> {
    for (let first = 0; first < numbers.length; first += MAX_CONCURRENT_REQUESTS) {
      const group = numbers.slice(first, first + MAX_CONCURRENT_REQUESTS);
      await Promise.all(group.map((seq) => this.#stream.delete(seq)));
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
