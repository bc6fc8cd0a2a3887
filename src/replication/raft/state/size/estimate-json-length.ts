import { VersionedMap } from '../../../collections/versioned-map.ts';

/** Assumed JSON length of a number, a boolean, or `null`, in characters. */
const PRIMITIVE_LENGTH = 8;

/** Characters that JSON adds for each property: two quotes, a colon, and a comma. */
const PROPERTY_OVERHEAD = 4;

/**
 * Number of elements that are measured individually. Beyond it, every second element is sampled,
 * then every fourth, and so on.
 */
const SAMPLING_THRESHOLD = 1000;

/**
 * Estimates the length of a value's JSON encoding, in characters. Large collections are sampled.
 */
export function estimateJsonLength(value: unknown): number {
  if (typeof value === 'string') return value.length + 2;
  if (typeof value !== 'object' || value === null) return PRIMITIVE_LENGTH;
  if (value instanceof VersionedMap) return estimateMapLength(value);
  let length = 2;
  let index = 0;
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) {
    for (const element of value) {
      const weight = getSampleWeight(index++);
      if (weight > 0) length += weight * (estimateJsonLength(element) + 1);
    }
  } else if (typeof (value as Partial<Jsonable>).toJSON === 'function') {
    return estimateJsonLength((value as Jsonable).toJSON());
  } else {
    for (const name in value) {
      const weight = getSampleWeight(index++);
      if (weight > 0) length += weight * estimatePropertyLength(name, value[name as never]);
    }
  }
  return length;
}

/**
 * Estimates the JSON length of a map. This is a separate function because V8 would otherwise
 * allocate the variables that the callback captures on every `estimateJsonLength` call.
 */
function estimateMapLength(map: VersionedMap<string | number, unknown>): number {
  let length = 2;
  let index = 0;
  map.forEach((element, key) => {
    const weight = getSampleWeight(index++);
    if (weight > 0) length += weight * estimatePropertyLength(key, element);
  });
  return length;
}

interface Jsonable {
  toJSON(): unknown;
}

/**
 * Returns the sampling weight of the element at `index`: the number of elements that it represents,
 * or 0 to skip it.
 */
function getSampleWeight(index: number): number {
  if (index < SAMPLING_THRESHOLD) return 1;
  const step = 2 ** (32 - Math.clz32(index / SAMPLING_THRESHOLD));
  return index % step === 0 ? step : 0;
}

const estimatePropertyLength = (name: string | number, element: unknown) =>
  String(name).length + PROPERTY_OVERHEAD + estimateJsonLength(element);

/**
 * Splits a list into batches of at most `maxCount` items and approximately `maxLength` JSON
 * characters. An oversized item gets its own batch. An empty list produces one empty batch.
 */
export function splitIntoBatches<T extends object>(
  list: readonly T[],
  maxCount: number,
  maxLength: number,
): T[][] {
  if (list.length <= 1) return [[...list]];
  let batch: T[] = [];
  const batches = [batch];
  let remainingLength = maxLength;
  for (const item of list) {
    const size = estimateJsonLength(item);
    if (batch.length === maxCount || (batch.length > 0 && size > remainingLength)) {
      batches.push((batch = []));
      remainingLength = maxLength;
    }
    batch.push(item);
    remainingLength -= size;
  }
  return batches;
}
