import { EXACT_NUMBER_PREFIX, parseJson, stringifyExact } from '../../node/wire/json/exact-json.ts';
import type { Json } from '../../node/wire/json/json-value.ts';

/** Maximum nesting depth for `copyPlain`. Deeper values are copied through JSON. */
const MAX_DEPTH = 100;

/**
 * Copies a value as a JSON round trip would, so that the node and the application share no objects.
 */
export const copyAsJson = <T extends object>(value: T) =>
  (copyPlain(value, MAX_DEPTH) ?? parseJson(stringifyExact(value))) as T;

/**
 * Copies plain data about three times faster than a JSON round trip. Returns `undefined` if the
 * value needs JSON serialization.
 */
function copyPlain(value: unknown, depth: number): Json | undefined {
  if (typeof value === 'string') return value.startsWith(EXACT_NUMBER_PREFIX) ? undefined : value;
  if (typeof value === 'number') return Number.isFinite(value) ? value + 0 : undefined; // JSON has no -0
  if (typeof value === 'boolean' || value === null) return value;
  if (typeof value !== 'object' || depth === 0 || 'toJSON' in value) return undefined;
  if (Array.isArray(value)) {
    const copy: Json[] = [];
    for (const item of value) {
      const copied = copyPlain(item, depth - 1);
      if (copied === undefined) return undefined;
      copy.push(copied);
    }
    return copy.slice(); // A node can store the copy, and `push` leaves room for 16 more items.
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return undefined;
  const copy: { [name: string]: Json } = {};
  for (const name of Object.keys(value)) {
    const item = (value as Record<string, unknown>)[name];
    if (item === undefined) continue;
    const copied = name === '__proto__' ? undefined : copyPlain(item, depth - 1);
    if (copied === undefined) return undefined;
    copy[name] = copied;
  }
  return copy;
}
