import { appendFileSync, closeSync, openSync } from 'node:fs';
import { ignoreErrors } from '../../../node/storage/files.ts';
import { TailBuffer } from '../../utils/tail-buffer.ts';

/**
 * The log retains this many bytes from the start of stderr, and at least `TAIL_BYTES` from the end.
 */
const HEAD_BYTES = 63 * 1024 * 1024;
const TAIL_BYTES = 1024 * 1024;

/**
 * Writes a node's stderr to a file, omitting the middle of very long output. A restarted node
 * appends to the same file. Writes are synchronous, because the summary reads the file as soon as the
 * test ends. Their errors are ignored, because the results writer reports a full disk.
 */
export class StderrLog {
  #file: number | undefined;
  #remainingHeadBytes = HEAD_BYTES;
  readonly #tail = new TailBuffer(TAIL_BYTES);

  constructor(path: string) {
    ignoreErrors(() => (this.#file = openSync(path, 'a')));
  }

  add(chunk: Buffer): void {
    if (this.#remainingHeadBytes > 0) this.#write(chunk.subarray(0, this.#remainingHeadBytes));
    const rest = chunk.subarray(this.#remainingHeadBytes);
    this.#remainingHeadBytes = Math.max(0, this.#remainingHeadBytes - chunk.length);
    if (rest.length > 0) this.#tail.add(rest);
  }

  /** Writes the buffered tail of the output and closes the file. */
  close(): void {
    const { chunks, droppedBytes } = this.#tail;
    if (droppedBytes > 0) this.#write(`\n… ${droppedBytes} bytes omitted …\n`);
    for (const chunk of chunks) this.#write(chunk);
    ignoreErrors(() => this.#file !== undefined && closeSync(this.#file));
    this.#file = undefined;
  }

  #write(data: Buffer | string): void {
    ignoreErrors(() => this.#file !== undefined && appendFileSync(this.#file, data));
  }
}
