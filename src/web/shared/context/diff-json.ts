import { countOmittedItems } from '../../../node/inspector/preview.ts';
import { getOwn } from '../../../node/wire/get-own.ts';

/** One difference between two JSON values. */
export interface JsonChange {
  /** The path of the changed property or array range, such as `log.term` or `departures[2…4]`. */
  path: string;
  /** The old value, or `undefined` if the property was added. */
  was: unknown;
  /** The new value, or `undefined` if the property was removed. */
  is: unknown;
}

type JsonObject = { [key: string]: unknown };

/**
 * Compares two JSON values recursively and returns each difference at the deepest possible path.
 */
export function diffJson(before: unknown, after: unknown, path = ''): JsonChange[] {
  if (Array.isArray(before) && Array.isArray(after)) return diffArrays(before, after, path);
  if (!isJsonObject(before) || !isJsonObject(after)) {
    return isJsonEqual(before, after) ? [] : [{ path, was: before, is: after }];
  }
  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...keys].flatMap((key) =>
    diffJson(getOwn(before, key), getOwn(after, key), path === '' ? key : `${path}.${key}`),
  );
}

/**
 * Compares two arrays by removing their common prefix and suffix and reporting the remaining range.
 * Previews that omit different numbers of items can't be aligned, so they are reported whole.
 */
function diffArrays(before: readonly unknown[], after: readonly unknown[], path: string) {
  const omittedCount = countOmittedItems(before);
  if (omittedCount !== countOmittedItems(after)) return [{ path, was: before, is: after }];
  const minLength = Math.min(before.length, after.length);
  let start = 0;
  while (start < minLength && isJsonEqual(before[start], after[start])) start++;
  let suffixLength = 0;
  while (
    suffixLength < minLength - start &&
    isJsonEqual(before.at(-1 - suffixLength), after.at(-1 - suffixLength))
  )
    suffixLength++;
  const [oldSlice, newSlice] = [before, after].map((list) =>
    list.slice(start, list.length - suffixLength),
  );
  const [removed, added] = [oldSlice as unknown[], newSlice as unknown[]];
  if (removed.length === 0 && added.length === 0) return [];
  const index = start + Math.max(0, omittedCount - 1);
  if (removed.length === 1 && added.length === 1)
    return diffJson(removed[0], added[0], `${path}[${index}]`);
  return [
    {
      path: `${path}${formatIndexRange(index, removed, added)}`,
      was: unwrapSlice(removed),
      is: unwrapSlice(added),
    },
  ];
}

/** Formats the index or index range of a change, such as `[2]` or `[2…4]`. */
function formatIndexRange(start: number, removed: unknown[], added: unknown[]): string {
  const last = start + Math.max(removed.length, added.length) - 1;
  return last === start ? `[${start}]` : `[${start}…${last}]`;
}

/**
 * Returns `undefined` for an empty array, the element of a one-element array, or else the array.
 */
function unwrapSlice(list: unknown[]): unknown {
  if (list.length === 0) return undefined;
  return list.length === 1 ? list[0] : list;
}

function isJsonEqual(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
