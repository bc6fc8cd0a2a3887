/** Retains the end of a stream: the fewest whole chunks that hold at least `minBytes`. */
export class TailBuffer {
  readonly chunks: Buffer[] = [];
  droppedBytes = 0;
  readonly #minBytes: number;
  #bytes = 0;

  constructor(minBytes: number) {
    this.#minBytes = minBytes;
  }

  add(chunk: Buffer): void {
    this.chunks.push(chunk);
    this.#bytes += chunk.length;
    while (this.#bytes - this.chunks[0]!.length >= this.#minBytes) {
      const { length } = this.chunks.shift()!;
      this.#bytes -= length;
      this.droppedBytes += length;
    }
  }
}
