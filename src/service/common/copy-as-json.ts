import { checkCollections } from '../../node/wire/json/check-collections.ts';
import { EXACT_NUMBER_PREFIX, parseJson, stringifyExact } from '../../node/wire/json/exact-json.ts';
import type { Json } from '../../node/wire/json/json-value.ts';

/** Maximum nesting depth for `copyPlain`. Deeper values are copied through JSON. */
const MAX_DEPTH = 100;

/**
 * Copies a value as a JSON round trip would, so that the node and the application share no objects.
 *
 * @param sharesFrozen Whether deeply frozen JSON is shared instead, which needs no memory.
 */
export const copyAsJson = <T extends object>(value: T, sharesFrozen = false) =>
  (copyPlain(value, MAX_DEPTH, sharesFrozen) ?? copyViaJson(value)) as T;

function copyViaJson(body: object): unknown {
  const json = stringifyExact(body);
  checkCollections(body, body, json);
  return parseJson(json);
}

/**
 * Copies plain data about three times faster than a JSON round trip. Returns `undefined` if the
 * value needs JSON serialization.
 */
function copyPlain(value: unknown, depth: number, sharesFrozen: boolean): Json | undefined {
  if (typeof value === 'string') return value.startsWith(EXACT_NUMBER_PREFIX) ? undefined : value;
  if (typeof value === 'number') return Number.isFinite(value) ? value + 0 : undefined; // JSON has no -0
  if (typeof value === 'boolean' || value === null) return value;
  if (typeof value !== 'object' || depth === 0) return undefined;
  // Unlike a round trip, the copy shares the strings of a large set.
  if ('toJSON' in value && typeof value.toJSON === 'function')
    return copyPlain(value.toJSON(), depth - 1, sharesFrozen);
  let isShared = sharesFrozen && Object.isFrozen(value);
  if (Array.isArray(value)) {
    const copy: Json[] = [];
    for (const item of value) {
      const copied = copyPlain(item, depth - 1, sharesFrozen);
      if (copied === undefined) return undefined;
      isShared &&= Object.is(copied, item);
      copy.push(copied);
    }
    // A node can store the copy, and `push` leaves room for 16 more items.
    return isShared ? value : copy.slice();
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return undefined;
  const copy: { [name: string]: Json } = {};
  for (const name of Object.keys(value)) {
    const item = (value as Record<string, unknown>)[name];
    isShared &&= item !== undefined;
    if (item === undefined) continue;
    const copied = name === '__proto__' ? undefined : copyPlain(item, depth - 1, sharesFrozen);
    if (copied === undefined) return undefined;
    isShared &&= Object.is(copied, item);
    copy[name] = copied;
  }
  return isShared ? (value as Json) : copy;
}
