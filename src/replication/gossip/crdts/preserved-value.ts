import type { Json } from 'maelstate';

/** An object's JSON. A long text is stored as UTF-8 outside of the heap, whose room is for the log. */
export type PreservedValue = string | Uint8Array;

/** The approximate memory that a `Uint8Array` takes in the heap. */
const TYPED_ARRAY_BYTES = 200;

/** Preserves an object that a handler can modify in place. Returns `undefined` for any other value. */
export function preserveValue(value: Json | undefined): PreservedValue | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  try {
    const text = JSON.stringify(value);
    return text.length > TYPED_ARRAY_BYTES ? new TextEncoder().encode(text) : text;
  } catch {
    return undefined; // A node without a disk or peers can hold values that aren't JSON.
  }
}

export const restoreValue = (preserved: PreservedValue): Json =>
  JSON.parse(typeof preserved === 'string' ? preserved : new TextDecoder().decode(preserved));
