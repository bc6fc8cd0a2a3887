import { restoreNumbers } from './exact-json.ts';

/**
 * A value's JSON text with the members of its objects in order, so that equal values have equal
 * texts. Unlike RFC 8785 it takes every string that JSON can carry, lone surrogates included.
 *
 * @example
 * toCanonicalJson({ b: 1, a: 2 }) // '{"a":2,"b":1}'
 */
export function toCanonicalJson(value: unknown): string {
  return restoreNumbers(JSON.stringify(value, withSortedMembers));
}

/** Returns a key for maps and sets that is equal for equal JSON values. Numbers are their own keys, for speed. */
export function jsonKey(value: unknown): unknown {
  return typeof value === 'number' ? value : toCanonicalJson(value);
}

/** Whether two JSON values are equal. */
export function isSameJson(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== 'object' || typeof other !== 'object') return false;
  return toCanonicalJson(one) === toCanonicalJson(other);
}

function withSortedMembers(_key: string, part: unknown): unknown {
  if (typeof part !== 'object' || part === null || Array.isArray(part)) return part;
  if (Object.keys(part).every((name, at, all) => at === 0 || (all[at - 1] as string) < name))
    return part;
  return Object.fromEntries(Object.entries(part).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
