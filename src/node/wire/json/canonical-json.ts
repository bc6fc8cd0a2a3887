import { restoreNumbers } from './exact-json.ts';

/**
 * Serializes a value as JSON with sorted object keys, so that equal values produce equal strings.
 * Unlike RFC 8785, it accepts every JSON string, including lone surrogates.
 *
 * @example
 * toCanonicalJson({ b: 1, a: 2 }) // '{"a":2,"b":1}'
 */
export function toCanonicalJson(value: unknown): string {
  // A replacer makes `JSON.stringify` several times slower.
  const replacer = typeof value === 'object' ? sortKeysReplacer : undefined;
  return restoreNumbers(JSON.stringify(value, replacer));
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

function sortKeysReplacer(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  if (
    Object.keys(value).every(
      (name, index, names) => index === 0 || (names[index - 1] as string) < name,
    )
  )
    return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
