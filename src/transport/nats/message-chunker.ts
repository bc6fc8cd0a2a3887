import { randomUUID } from 'node:crypto';

/** The name of the NATS header that marks a chunk of a large message. See `MessageChunk.header`. */
export const CHUNK_HEADER = 'Maelstate-Part';

/** The maximum number of partially received messages. Beyond this limit, the oldest is dropped. */
const MAX_PARTIAL_MESSAGES = 16;

/** One piece of a message that is too large to publish whole. */
export interface MessageChunk {
  data: Uint8Array;
  /** The sender ID, the chunk index, and the number of chunks, separated by spaces. */
  header: string;
}

/**
 * Splits messages that exceed the server's `max_payload` into chunks, and reassembles received
 * chunks.
 */
export class MessageChunker {
  readonly #sender: string;
  readonly #partialMessages = new Map<string, Uint8Array[]>();

  /** @param sender Tells the chunks of this object from all others. It has no spaces. */
  constructor(sender: string = randomUUID()) {
    this.#sender = sender;
  }

  /** Splits a message into chunks of at most `size` bytes. */
  split(message: Uint8Array, size: number): MessageChunk[] {
    const count = Math.ceil(message.length / size);
    return this.addHeaders(
      Array.from({ length: count }, (_, index) =>
        message.subarray(index * size, (index + 1) * size),
      ),
    );
  }

  /** Adds a header to each chunk of one message. */
  addHeaders(chunks: readonly Uint8Array[]): MessageChunk[] {
    return chunks.map((data, index) => {
      return { data, header: `${this.#sender} ${index} ${chunks.length}` };
    });
  }

  /**
   * Adds a received chunk. Returns the whole message after its last chunk, and `undefined`
   * otherwise. A message with a missing chunk is dropped.
   */
  join({ data, header }: MessageChunk): Uint8Array | undefined {
    const [sender = '', index, count] = header.split(' ');
    const chunks = index === '0' ? [] : this.#partialMessages.get(sender);
    this.#partialMessages.delete(sender);
    if (chunks?.length !== Number(index)) return undefined;
    chunks.push(data);
    if (chunks.length === Number(count)) return Buffer.concat(chunks);
    this.#partialMessages.set(sender, chunks);
    const [oldest = ''] = this.#partialMessages.keys();
    if (this.#partialMessages.size > MAX_PARTIAL_MESSAGES) this.#partialMessages.delete(oldest);
    return undefined;
  }
}
