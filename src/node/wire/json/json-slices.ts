import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Json } from '../message.ts';

/** The number of characters to serialize before yielding to the event loop. */
const SLICE_LENGTH = 64 * 1024;

/**
 * Serializes a large value in chunks, yielding to the event loop between chunks. The value must not
 * be mutated until this finishes.
 *
 * @throws TypeError if the value has no JSON form.
 */
export async function* stringifyInChunks(value: Json): AsyncGenerator<string> {
  let text = '';
  for (const piece of jsonPieces(value)) {
    if (piece === undefined) throw new TypeError(`Cannot serialize ${typeof value} as JSON`);
    text += piece;
    if (text.length < SLICE_LENGTH) continue;
    yield text;
    text = '';
    await nextTurn();
  }
  yield text;
}

/** Yields the output of `JSON.stringify` as UTF-8 chunks, without blocking the event loop. */
export async function* encodeInChunks(value: Json): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  for await (const slice of stringifyInChunks(value)) yield encoder.encode(slice);
}

/**
 * The maximum number of array elements per piece. In an object with more properties than this, each
 * value is serialized as one piece.
 */
const MAX_ITEMS_PER_PIECE = 256;

/** A value that serializes itself lazily as a sequence of JSON fragments. */
interface PiecewiseSerializable {
  toJsonPieces(): Iterable<string>;
}

/**
 * Lazily serializes a value as a sequence of JSON fragments. Large arrays and objects are split, so
 * the caller can do other work between fragments.
 *
 * @example
 * [...jsonPieces({ key: [1, 2] })].join(''); // '{"key":[1,2]}'
 */
export function* jsonPieces(value: Json | PiecewiseSerializable): Generator<string> {
  if (!isSplittable(value)) yield JSON.stringify(value);
  else if (isPiecewise(value)) yield* value.toJsonPieces();
  else if (Array.isArray(value)) {
    yield '[';
    for (let index = 0, count = 1; index < value.length;) {
      const text = JSON.stringify(value.slice(index, index + count)).slice(1, -1);
      yield index > 0 ? `,${text}` : text;
      index += count;
      // Grow the batch while the output is short, and reset it after long elements.
      count = text.length < SLICE_LENGTH / 4 ? Math.min(2 * count, MAX_ITEMS_PER_PIECE) : 1;
    }
    yield ']';
  } else {
    const object = value as Record<string, Json>;
    const names = Object.keys(object);
    let separator = '{';
    for (const name of names) {
      const child = object[name] as Json;
      const isSplit = names.length <= MAX_ITEMS_PER_PIECE && isSplittable(child);
      const text = isSplit ? '' : JSON.stringify(child);
      if (text === undefined) continue; // JSON omits values such as functions.
      yield `${separator}${JSON.stringify(name)}:`;
      if (isSplit) yield* jsonPieces(child);
      else yield text;
      separator = ',';
    }
    yield separator === '{' ? '{}' : '}';
  }
}

function isPiecewise(value: unknown): value is PiecewiseSerializable {
  return typeof (value as Partial<PiecewiseSerializable> | null)?.toJsonPieces === 'function';
}

function isSplittable(value: unknown): boolean {
  return (
    isPiecewise(value) || (typeof value === 'object' && value !== null && !('toJSON' in value))
  );
}
