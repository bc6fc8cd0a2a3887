import { randomBytes } from 'node:crypto';
import { toLimit } from '../../../transport/nats/jetstream-account.ts';
import { type Checkpoint, encodeMessage, type Owner } from './format.ts';
import { countReserve, FullError, type JetStream, type StreamState } from './jetstream.ts';
import type { View } from './stream-reader.ts';

const MAX_PIECE_BYTES = 32 * 1024;

/** The record of a stream without a checkpoint. Every reader ignores it, because its parts are gone. */
const NO_CHECKPOINT = { through: 0, parts: { id: 'none', first: 0, count: 0, bytes: 0 } };

/**
 * Keeps room for a stream's next checkpoint, which is the only way to shrink the stream. A client can't
 * see a server's limit, and publishes don't wait for the stream, so the room is held by messages on
 * `reserve`. Deleting one of those is always safe.
 */
export class StreamRoom {
  readonly #stream: JetStream;
  readonly #owner: Owner;
  /** The unfinished work that the stream had when it was last found full. */
  #lastLeftovers = '';

  constructor(stream: JetStream, owner: Owner) {
    this.#stream = stream;
    this.#owner = owner;
  }

  /** Enlarges the reserve for a checkpoint of `bytes`, as far as that fits. */
  async reserve(state: StreamState, bytes: number, isInterrupted: () => boolean): Promise<void> {
    // A server accepts one message beyond its limit, and then none until that excess is gone.
    const excess = Math.min(this.#stream.maxBytes, toLimit(state.config.max_bytes) / 16);
    const count = Math.ceil((bytes + excess) / this.#pieceBytes) + 2;
    try {
      while (countReserve(state) < count && !isInterrupted()) {
        // Random bytes keep their size in a compressed stream.
        await this.#stream.publish('reserve', randomBytes(this.#pieceBytes));
        state.counts.reserve = countReserve(state) + 1;
      }
    } catch (error) {
      if (!(error instanceof FullError)) throw error;
    }
  }

  /** The number of bytes that `publish` can free. The last piece is for `removeLeftovers`. */
  getAvailable(state: StreamState): number {
    return (countReserve(state) - 1) * this.#pieceBytes;
  }

  /** Publishes a message, and frees only as much of the reserve as it needs, which publishes would take. */
  async publish(state: StreamState, subject: string, data: Buffer, after?: number, keep = 1) {
    for (;;) {
      try {
        return await this.#stream.publish(subject, data, after);
      } catch (error) {
        if (!(error instanceof FullError) || countReserve(state) <= keep) throw error;
      }
      for (let freed = 0; freed < data.length && countReserve(state) > keep;) {
        const piece = await this.#stream.getNext('reserve', 0);
        if (piece) await this.#stream.delete(piece.seq);
        state.counts.reserve = piece ? countReserve(state) - 1 : 0;
        freed += this.#pieceBytes;
      }
    }
  }

  /**
   * Deletes the parts and the filler of writers that have made no progress since the last call. Such a
   * writer may only be slow, so a copy of the last record first makes the server reject its checkpoint.
   */
  async removeLeftovers({ state, checkpoint, checkpointSeq }: View): Promise<void> {
    const used = new Set(listParts(checkpoint).map(({ id }) => `parts.${id}`));
    const leftovers = Object.entries(state.counts).filter(
      ([subject]) => /^(parts\.|filler$)/.test(subject) && !used.has(subject),
    );
    const previous = this.#lastLeftovers;
    this.#lastLeftovers = leftovers.toSorted().join();
    if (leftovers.length === 0 || this.#lastLeftovers !== previous) return;
    const record = Buffer.from(encodeMessage(this.#owner, checkpoint ?? NO_CHECKPOINT));
    const end = await this.publish(state, 'checkpoint', record, checkpointSeq, 0);
    if (end === undefined) return;
    for (const [subject] of leftovers)
      for (let part; (part = await this.#stream.getNext(subject, 0)) && part.seq < end;)
        await this.#stream.delete(part.seq);
  }

  get #pieceBytes(): number {
    return Math.min(MAX_PIECE_BYTES, this.#stream.maxBytes);
  }
}

const listParts = (checkpoint: Checkpoint | undefined) =>
  checkpoint ? [checkpoint.parts, ...(checkpoint.additions ?? [])] : [];
