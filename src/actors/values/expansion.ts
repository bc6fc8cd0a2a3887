import { getBuiltInTag, isObject } from './properties.ts';

/*
 * A packed value stores each string and object once, and stores no empty array slots. Its JSON form, or a loop over
 * it, can therefore be many orders of magnitude larger. This module measures that growth in approximate characters.
 */

/** How much an event or an input may grow when it is expanded, in characters. */
export const MAX_EVENT_GROWTH = 4_000_000;

/** How deeply an event or an input may nest. JSON requests have the same limit. */
export const MAX_EVENT_DEPTH = 500;

/** The size of one array element or property, not counting long strings. */
export const SLOT_SIZE = 16;

/**
 * Returns how much one occurrence of a value adds to the size of a response, not counting its members. The first
 * occurrence of a value is free, because it takes up space in the stored form too.
 *
 * @param seen the values that have occurred so far; this function adds to it
 */
export function measureGrowth(value: unknown, seen: Set<unknown>): number {
  const isRepeat = (part: unknown) => seen.size === seen.add(part).size;
  if (typeof value === 'string' || typeof value === 'bigint') {
    const { length } = typeof value === 'string' ? value : value.toString(16);
    return length > SLOT_SIZE && isRepeat(value) ? length : 0;
  }
  if (!isObject(value)) return 0;
  if (!isRepeat(value)) {
    return Array.isArray(value)
      ? SLOT_SIZE * Math.max(0, value.length - Object.keys(value).length)
      : 0;
  }
  if (value instanceof Map) return SLOT_SIZE * (1 + 3 * value.size);
  if (value instanceof Set) return SLOT_SIZE * (1 + value.size);
  if (/^(RegExp|URL|URLSearchParams)$/.test(getBuiltInTag(value)))
    return SLOT_SIZE + String(value).length;
  const keys = Object.keys(value);
  if (Array.isArray(value)) return SLOT_SIZE * (1 + Math.max(value.length, keys.length));
  return keys.reduce((size, key) => size + SLOT_SIZE + key.length, SLOT_SIZE);
}
