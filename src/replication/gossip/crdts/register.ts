import type { Json } from 'maelstate';

/** A register's value, with the timestamp and origin of the write. */
export interface Register {
  /** `undefined` for a deleted key. Its register stays, so that an older write still loses. */
  value: Json | undefined;
  time: number;
  by: string;
  /** The weight of the write. It is stored, because a handler can modify the value in place. */
  weight: number;
  /**
   * Holds an object's JSON from when it was written, so that no state has a change made in place. The
   * JSON is outside of the heap, because a full map has no room for it there.
   */
  buffer?: ArrayBuffer;
  start?: number;
  end?: number;
}

/**
 * Short JSON strings share a block of this size, because each buffer takes about 90 bytes of the heap. One
 * register keeps its whole block in memory, so a block is smaller than the weight of any object's write.
 */
const BLOCK_BYTES = 512;

let encoder: InstanceType<typeof TextEncoder> | undefined;
let block = new Uint8Array(0);
let usedBytes = 0;

/** Returns a register that also holds the JSON of its value, if that is an object. */
export function preserveValue(register: Register): Register {
  const { value, time, by, weight } = register;
  if (typeof value !== 'object' || value === null) return register;
  try {
    const { buffer, start, end } = encode(JSON.stringify(value));
    return { value, time, by, weight, buffer, start, end }; // A spread would need more memory.
  } catch {
    return register; // A node without a disk or peers can hold values that aren't JSON.
  }
}

/** Returns the value that was written to a register. */
export function restoreValue({ value, buffer, start, end }: Register): Json | undefined {
  return buffer
    ? JSON.parse(new TextDecoder().decode(new Uint8Array(buffer).subarray(start, end)))
    : value;
}

function encode(text: string) {
  encoder ??= new TextEncoder();
  if (text.length <= BLOCK_BYTES) {
    if (text.length > block.length - usedBytes)
      [block, usedBytes] = [new Uint8Array(BLOCK_BYTES), 0];
    const start = usedBytes;
    const { read, written } = encoder.encodeInto(text, block.subarray(start));
    usedBytes += written;
    // The text may still not fit, because a character can take several bytes.
    if (read === text.length) return { buffer: block.buffer, start, end: usedBytes };
  }
  const { buffer, length } = encoder.encode(text);
  return { buffer, start: 0, end: length };
}
