import type { Json } from 'maelstate';
import {
  describeValue,
  EXACT_NUMBER,
  EXACT_NUMBER_PREFIX,
  isPlainObject,
  MAX_DEPTH,
} from '../../plain-values.ts';

/*
 * Peers and the disk get an entry as JSON, so the node that writes it must hold exactly that JSON, and
 * no handler may modify it later.
 */

/**
 * Returns the value that a JSON round trip would give. It shares no object with the handler.
 *
 * @param isExact Whether `undefined`, and anything else that wouldn't be read back, is an error too.
 * @throws TypeError if the round trip would lose anything else but the sign of 0.
 */
export function copyEntry(value: unknown, isExact = false, depth = 0): Json {
  if (isExact && typeof value === 'string' && value.startsWith(EXACT_NUMBER_PREFIX))
    throw new TypeError('A string cannot start with "\\uE000number:", which encodes a number.');
  if (typeof value === 'string' || typeof value === 'boolean') return value;
  if (Number.isFinite(value)) return (value as number) + 0;
  if (value === null || (value === undefined && !isExact)) return null;
  if (depth === MAX_DEPTH)
    throw new TypeError(
      `A change must be JSON, but it has a cycle or more than ${MAX_DEPTH} levels. Store IDs instead of links.`,
    );
  if (isExact && (Array.isArray(value) || isPlainObject(value))) checkProperties(value);
  // Only `Array.prototype` is an array itself, unlike the prototype of a subclass.
  if (Array.isArray(value) && (!isExact || Array.isArray(Object.getPrototypeOf(value)))) {
    // oxlint-disable-next-line no-new-array -- `push` would leave room for more items
    const items = new Array<Json>(value.length);
    for (let index = 0; index < items.length; index++)
      items[index] = copyEntry(value[index], isExact, depth + 1);
    return items;
  }
  if (isPlainObject(value)) {
    const copy: Record<string, Json> = {};
    for (const name of Object.keys(value)) {
      const child = value[name];
      if (child === undefined) continue;
      // Without an own property, assigning to `__proto__` would set the prototype.
      if (name === '__proto__')
        Object.defineProperty(copy, name, { writable: true, enumerable: true, configurable: true });
      copy[name] = copyEntry(child, isExact, depth + 1);
    }
    return copy;
  }
  if (EXACT_NUMBER in Object(value)) return value as Json;
  throw new TypeError(
    `A change must be JSON, but it contains ${describeValue(value)}. Convert that to a string, a finite number, an array, or a plain object.`,
  );
}

/** @throws TypeError if JSON would omit an enumerable property */
function checkProperties(value: unknown[] | Record<string, unknown>): void {
  const properties: Record<PropertyKey, unknown> = { ...(value as object) };
  const isArray = Array.isArray(value);
  // An array's indexes come first.
  for (const name of Reflect.ownKeys(properties).slice(isArray ? value.length : 0)) {
    const isUndefined = properties[name] === undefined;
    if (!isArray && !isUndefined && typeof name === 'string') continue;
    throw new TypeError(
      `JSON would omit the property "${String(name)}"${isUndefined ? ', which is undefined. Use null, or remove it' : '. Remove it'}.`,
    );
  }
}

/** Compares two JSON values, ignoring the order of properties. */
export function isSameJson(stored: unknown, copy: unknown): boolean {
  if (stored === copy) return true;
  const isComparable = Array.isArray(stored)
    ? Array.isArray(copy) && copy.length === stored.length
    : isPlainObject(stored) && isPlainObject(copy);
  if (!isComparable) return false;
  const [a, b] = [stored, copy] as [Record<string, unknown>, Record<string, unknown>];
  const names = Object.keys(a);
  return (
    names.length === Object.keys(b).length && names.every((name) => isSameJson(a[name], b[name]))
  );
}

/** Freezes plain objects and arrays at every depth. */
export function freezeJson<T>(value: T): T {
  if (Array.isArray(value)) for (const item of value) freezeJson(item);
  else if (isPlainObject(value)) for (const name of Object.keys(value)) freezeJson(value[name]);
  else return value;
  return Object.freeze(value);
}

/** @throws TypeError unless a map's change is a plain object. `Object.keys` finds nothing in a `Map`. */
export function listChangedKeys(change: object): string[] {
  if (isPlainObject(change)) return Object.keys(change);
  throw new TypeError(
    `A change of a map must be an object such as { [key]: value }, but it is ${describeValue(change)}`,
  );
}
