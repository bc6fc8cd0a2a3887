import type { Json } from 'maelstate';
import type { Register } from './register-blocks.ts';
import type { EntryRange } from './replicated-log.ts';
import { weighWrite } from './weights.ts';

/**
 * Each write takes a tick, so timestamps run ahead of the clock only above 100,000 writes per
 * second. A finer tick would need 16 digits, from which `parseJson` takes its slow path.
 */
export const TICKS_PER_MS = 100;

/** A log entry that contains all the writes of one transaction. */
export type TransactionWrites = {
  /** The transaction's timestamp. */
  time: number;
  /** The origin of the transaction, which breaks ties between equal timestamps. */
  by: string;
  /** The last value that the transaction wrote to each key. */
  writes: [key: Json, value: Json][];
};

/** A write in a map's log entry. A write without a value deletes its key. */
export type MapWrite = [key: Json, value: Json] | [key: Json];

/** A log entry of a map. Unlike a transaction in Maelstrom's format, it can delete keys. */
export type MapEntry = Omit<TransactionWrites, 'writes'> & { writes: MapWrite[] };

/** Returns the time of the oldest write in a map's ranges, or `Infinity` if there is none. */
export const getOldestMs = (ranges: readonly EntryRange[]): number =>
  Math.min(...ranges.map(({ values }) => (values[0] as MapEntry).time / TICKS_PER_MS));

/** Yields a register for each write, so that a long history's replaced writes needn't be held. */
export function* toRegisters(entries: readonly MapEntry[], hasWeights = true): Generator<Register> {
  for (const { time, by, writes } of entries) {
    for (const [key, value] of writes) {
      const weight = hasWeights ? weighWrite(key, value) : 0;
      yield { key: JSON.stringify(key), value, time, by, weight };
    }
  }
}

/** JSON would turn `[key, undefined]` into `[key, null]`. */
export function createWrite(key: Json, value: Json | undefined): MapWrite {
  return value === undefined ? [key] : [key, value];
}

/** Keeps the last write of each key. It allocates little, because an oversized change is rejected only later. */
export function keepLastWrites<W extends MapWrite>(writes: readonly W[]): W[] {
  const byKey = new Map<string, W>();
  for (const write of writes) byKey.set(JSON.stringify(write[0]), write);
  return [...byKey.values()];
}

export function isLater(a: Omit<MapEntry, 'writes'>, b: Omit<MapEntry, 'writes'>): boolean {
  return a.time > b.time || (a.time === b.time && a.by > b.by);
}
