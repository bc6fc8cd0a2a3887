import type { Json } from 'maelstate';
import { estimateBytes } from './estimate-bytes.ts';

/** The estimated memory of a map's writes, in bytes. Registers without a clock weigh nothing. */
export interface Weights {
  /** The writes that the registers hold. */
  current: number;
  /** All writes that have been replaced, or that lost on arrival. It only grows. */
  replaced: number;
  /**
   * All entries, including dropped ones. A map's state carries this number, so it survives a restart.
   */
  history: number;
}

export const NO_WEIGHTS: Weights = { current: 0, replaced: 0, history: 0 };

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
