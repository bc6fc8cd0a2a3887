import { constants } from 'node:buffer';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { UsageError } from '../wire/usage-error.ts';

/**
 * The first byte of every frame. It never occurs in UTF-8 text, so recovery can scan for it.
 *
 * A frame holds one batch and consists of this marker, the payload length (uint32, little-endian),
 * a CRC-32 of the length and the payload (uint32, little-endian), and the JSON payload.
 */
const FRAME_MARKER = 0xff;
const LENGTH_OFFSET = 1;
const CHECKSUM_OFFSET = 5;
export const PAYLOAD_OFFSET = 9;

/** A random-access source of bytes. */
export interface ByteSource {
  readonly size: number;
  /**
   * Returns up to `length` bytes starting at `offset`. The buffer is only valid until the next
   * call.
   */
  read(offset: number, length: number): Buffer;
}

/** A complete frame with a valid checksum. */
export interface DecodedFrame {
  content: unknown;
  /** The offset at which the next frame starts. */
  end: number;
}

export function encodeFrame(payload: string): Buffer {
  const length = Buffer.byteLength(payload);
  checkLength(length);
  const frame = Buffer.allocUnsafe(PAYLOAD_OFFSET + length);
  frame[0] = FRAME_MARKER;
  frame.writeUInt32LE(length, LENGTH_OFFSET);
  frame.write(payload, PAYLOAD_OFFSET);
  frame.writeUInt32LE(computeChecksum(frame), CHECKSUM_OFFSET);
  return frame;
}

/**
 * Builds the frame header for a payload that is split into chunks. Yields to the event loop after
 * each chunk, because the checksum takes about 1 ms per MB.
 */
export async function encodeFrameHeader(payload: readonly Buffer[]): Promise<Buffer> {
  const length = payload.reduce((total, chunk) => total + chunk.length, 0);
  checkLength(length);
  const header = startFrameHeader(length);
  for (const chunk of payload) {
    addToFrameHeader(header, chunk);
    await nextTurn();
  }
  return header;
}

/**
 * Starts the header of a frame whose payload isn't in memory. Pass the whole payload to
 * `addToFrameHeader`. The length is stored modulo 2^32.
 */
export function startFrameHeader(length: number): Buffer {
  const header = Buffer.alloc(PAYLOAD_OFFSET, FRAME_MARKER);
  header.writeUInt32LE(length % 2 ** 32, LENGTH_OFFSET);
  header.writeUInt32LE(computeLengthChecksum(header), CHECKSUM_OFFSET);
  return header;
}

export function addToFrameHeader(header: Buffer, chunk: Buffer): void {
  header.writeUInt32LE(crc32(chunk, header.readUInt32LE(CHECKSUM_OFFSET)), CHECKSUM_OFFSET);
}

/** Decodes the frame at `offset`. Returns `undefined` if no valid frame starts there. */
export function decodeFrame(bytes: ByteSource, offset: number): DecodedFrame | undefined {
  const end = getFrameEnd(bytes, offset);
  if (end === undefined || end > bytes.size) return undefined;
  const frame = bytes.read(offset, end - offset);
  const payload = frame.subarray(PAYLOAD_OFFSET);
  if (frame.readUInt32LE(CHECKSUM_OFFSET) !== computeChecksum(frame)) return undefined;
  checkLength(payload.length);
  const content = parsePayload(payload);
  return content === undefined ? undefined : { content, end };
}

/**
 * Returns whether the bytes from `offset` to the end are a torn write: a frame that a crash left
 * incomplete.
 */
export function isTornWrite(bytes: ByteSource, offset: number): boolean {
  const rest = bytes.size - offset;
  if (rest < PAYLOAD_OFFSET) return bytes.read(offset, 1)[0] === FRAME_MARKER;
  const end = getFrameEnd(bytes, offset);
  if (end === undefined || end <= bytes.size) return false;
  return parsePayload(bytes.read(offset + PAYLOAD_OFFSET, rest - PAYLOAD_OFFSET)) === undefined;
}

const SCAN_CHUNK_BYTES = 1024 * 1024;

/**
 * Returns the offset of the first valid frame at or after `offset`, or `undefined` if there is
 * none. Runs in linear time.
 */
export function findFrame(bytes: ByteSource, offset: number): number | undefined {
  for (let from = offset; from < bytes.size; from += SCAN_CHUNK_BYTES) {
    for (const position of findMarkers(bytes.read(from, SCAN_CHUNK_BYTES))) {
      const end = getFrameEnd(bytes, from + position);
      if (end === undefined || end > bytes.size) continue;
      // A valid payload never contains the marker byte, which rules out most false matches cheaply.
      if (containsMarker(bytes, from + position + PAYLOAD_OFFSET, end)) continue;
      if (decodeFrame(bytes, from + position)) return from + position;
    }
  }
  return undefined;
}

/**
 * Returns the end offset of the frame at `offset` according to its length field, or `undefined` if
 * there is no frame header.
 */
export function getFrameEnd(bytes: ByteSource, offset: number): number | undefined {
  const header = bytes.read(offset, PAYLOAD_OFFSET);
  if (header.length < PAYLOAD_OFFSET || header[0] !== FRAME_MARKER) return undefined;
  return offset + PAYLOAD_OFFSET + header.readUInt32LE(LENGTH_OFFSET);
}

/**
 * Returns whether a byte range contains the marker. The read size doubles each time, so the cost is
 * proportional to the distance to the first marker.
 */
function containsMarker(bytes: ByteSource, from: number, to: number): boolean {
  for (let position = from, step = 64; position < to; position += step, step *= 2) {
    if (bytes.read(position, Math.min(step, to - position)).includes(FRAME_MARKER)) return true;
  }
  return false;
}

function findMarkers(chunk: Buffer): number[] {
  const marks: number[] = [];
  for (
    let position = chunk.indexOf(FRAME_MARKER);
    position !== -1;
    position = chunk.indexOf(FRAME_MARKER, position + 1)
  )
    marks.push(position);
  return marks;
}

/** Returns the CRC-32 of a frame's length field and payload. */
const computeChecksum = (frame: Buffer) =>
  crc32(frame.subarray(PAYLOAD_OFFSET), computeLengthChecksum(frame));

const computeLengthChecksum = (frame: Buffer) =>
  crc32(frame.subarray(LENGTH_OFFSET, CHECKSUM_OFFSET));

/** @throws UsageError if a payload is too large to be read back as a string. */
function checkLength(length: number): void {
  if (length <= constants.MAX_STRING_LENGTH) return;
  const [sizeMb, limitMb] = [length, constants.MAX_STRING_LENGTH].map((bytes) =>
    Math.floor(bytes / 1e6),
  );
  throw new UsageError(
    `The data to persist or load is ${sizeMb} MB, which exceeds the Node.js string limit of ${limitMb} MB.`,
  );
}

function parsePayload(payload: Buffer): unknown {
  try {
    return JSON.parse(payload.toString());
  } catch {
    return undefined;
  }
}
