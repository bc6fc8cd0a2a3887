import type { Json } from 'maelstate';

/** The estimated memory of a map's writes, in bytes. Registers without a clock weigh nothing. */
export interface Weights {
  /** The writes that the registers hold. */
  current: number;
  /** All writes that have been replaced, or that lost on arrival. It only grows. */
  replaced: number;
  /** All entries, including dropped ones. A state carries this and the next field. */
  history: number;
  /** Set permanently once a map that fits in half of its memory limit has had many overwrites. */
  isOftenOverwritten: boolean;
}

/** The weights that survive a restart, as a map's state carries them. */
export interface StoredWeights {
  historyBytes?: number | undefined;
  /** Absent in the states of `27832e39`, which only an often overwritten map produced. */
  isOftenOverwritten?: boolean | undefined;
}

export const toStoredWeights = ({ history, isOftenOverwritten }: Weights) => ({
  historyBytes: history,
  isOftenOverwritten,
});

export const addStoredWeights = (weights: Weights, stored: StoredWeights): Weights => ({
  ...weights,
  history: Math.max(weights.history, stored.historyBytes ?? 0),
  isOftenOverwritten: weights.isOftenOverwritten || stored.isOftenOverwritten !== false,
});

export const NO_WEIGHTS: Weights = {
  current: 0,
  replaced: 0,
  history: 0,
  isOftenOverwritten: false,
};

/** The approximate memory of a register and its log entry, apart from the key and the value. */
const WRITE_BYTES = 440;

/** `history` counts that memory in two parts, because several writes can share an entry. */
export const HISTORY_BYTES = { entry: 320, write: 284 };

/** Each string counts twice, because a read serializes it. */
export function weighWrite(key: Json, value: Json | undefined): number {
  return WRITE_BYTES + estimateBytes(key, 2) + estimateBytes(value, 2);
}

/** Converts the total weight of some writes to their share of `history`, without their entries. */
export const toHistoryBytes = (weight: number, writeCount: number): number =>
  weight - writeCount * (WRITE_BYTES - HISTORY_BYTES.write);

/** Approximate sizes in V8's heap. */
const BYTES = { object: 64, primitive: 24, shortPrimitive: 12 };

/**
 * Estimates the memory of a JSON value.
 *
 * @param copies How often the heap holds each string.
 */
export function estimateBytes(value: unknown, copies: number): number {
  if (typeof value === 'string')
    return BYTES.primitive + copies * value.length * (isTwoByte(value) ? 2 : 1);
  // In a frozen array, even a short fraction is a separate object.
  if (typeof value === 'number' && (value > 9999 || value < -999 || !Number.isInteger(value)))
    return BYTES.primitive;
  if (typeof value !== 'object' || value === null) return BYTES.shortPrimitive;
  let bytes = BYTES.object;
  if (Array.isArray(value)) for (const item of value) bytes += estimateBytes(item, copies);
  else
    for (const name of Object.keys(value))
      bytes += estimateBytes(name, copies) + estimateBytes(value[name as never], copies);
  return bytes;
}

/** For names and keys, a loop is faster than a regular expression. */
function isTwoByte(text: string): boolean {
  if (text.length > 16) return /[\u0100-\uffff]/.test(text);
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) > 0xff) return true;
  return false;
}
