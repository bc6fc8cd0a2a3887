import { hasToJson } from './copy-json.ts';
import { restoreNumbers } from './exact-json.ts';

/**
 * Serializes a value as JSON with sorted object keys, so that equal values produce equal strings.
 * Unlike RFC 8785, it accepts every JSON string, including lone surrogates.
 *
 * @example
 * toCanonicalJson({ b: 1, a: 2 }) // '{"a":2,"b":1}'
 */
export function toCanonicalJson(value: unknown): string {
  return restoreNumbers(JSON.stringify(sortKeys(value)));
}

/**
 * Returns a `Map` or `Set` key that is the same for deeply equal JSON values. Numbers are returned
 * unchanged for speed.
 */
export function jsonKey(value: unknown): unknown {
  return typeof value === 'number' ? value : toCanonicalJson(value);
}

/** Returns whether two JSON values are deeply equal, ignoring key order. */
export function isSameJson(left: unknown, right: unknown): boolean {
  if (left === right) return true;
  if (typeof left !== 'object' || typeof right !== 'object') return false;
  return toCanonicalJson(left) === toCanonicalJson(right);
}

/**
 * Returns a deep copy with sorted object keys. This is faster than passing a replacer to
 * `JSON.stringify`.
 */
function sortKeys(input: unknown): unknown {
  const value = hasToJson(input) ? input.toJSON() : input;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(sortKeys);
  const keys = Object.keys(value);
  if (keys.length === 0) return value;
  // Assigning `__proto__` to an ordinary object would set its prototype.
  const sorted = keys.includes('__proto__') ? Object.create(null) : {};
  for (const key of keys.toSorted()) sorted[key] = sortKeys(value[key as never]);
  return sorted;
}
