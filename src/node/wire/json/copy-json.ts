import { checkCollections } from './check-collections.ts';

/** Values nested deeper than this are copied with `JSON.stringify`, which detects cycles. */
const MAX_DEPTH = 100;

/** Deep-copies a value like `JSON.parse(JSON.stringify(value))`, but several times faster. */
export function copyJson<T>(value: T): T {
  return copy(value, '', MAX_DEPTH) as T;
}

/**
 * Copies the body of a message as its receiver would get it.
 *
 * @throws TypeError if the body contains a `Map` or `Set`.
 */
export function copyMessageBody<T extends object>(body: T): T {
  return copy(body, '', MAX_DEPTH, body) as T;
}

/**
 * Returns a value whose JSON stays as it is now. It shares the deeply frozen parts of the original,
 * and the parts that serialize themselves lazily for `jsonPieces`.
 */
export function copyUnfrozenJson<T>(value: T): T {
  return copyUnfrozen(value, MAX_DEPTH);
}

function copyUnfrozen<T>(value: T, depth: number): T {
  if (typeof value !== 'object' || value === null || 'toJsonPieces' in value) return value;
  const isArray = Array.isArray(value);
  const isPlain = isArray || Object.getPrototypeOf(value) === Object.prototype;
  if (!isPlain || hasToJson(value) || depth === 0) return copyJson(value);
  const source = value as Record<PropertyKey, unknown>;
  const clone = () => (isArray ? [...value] : { ...source }) as typeof source;
  let result = Object.isFrozen(source) ? source : clone();
  for (const key of isArray ? value.keys() : Object.keys(source)) {
    const item = result[key];
    const copied = copyUnfrozen(item, depth - 1);
    if (Object.is(copied, item)) continue;
    if (result === source) result = clone();
    result[key] = copied;
  }
  return result as T;
}

/** @param body The message body that contains the value, if there is one. */
function copy(value: unknown, key: string | number, depth: number, body?: object): unknown {
  if (typeof value === 'string' || typeof value === 'boolean') return value;
  // Adding 0 converts -0 to 0.
  if (typeof value === 'number') return Number.isFinite(value) ? value + 0 : null;
  if (typeof value !== 'object' || value === null) return copyViaStringify(value, body);
  if (hasToJson(value)) {
    const jsonValue = value.toJSON(String(key));
    return hasToJson(jsonValue) ? copyViaStringify(value, body) : copy(jsonValue, key, depth, body);
  }
  if (depth === 0) return copyViaStringify(value, body);
  if (Array.isArray(value)) return copyArray(value, depth, body);
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype
    ? copyObject(value, depth, body)
    : copyViaStringify(value, body);
}

function copyArray(array: readonly unknown[], depth: number, body?: object): unknown[] {
  const copied: unknown[] = [];
  for (let index = 0; index < array.length; index++) {
    const item = array[index];
    copied.push(typeof item === 'string' ? item : (copy(item, index, depth - 1, body) ?? null));
  }
  return copied;
}

function copyObject(object: object, depth: number, body?: object): object {
  const copied: Record<string, unknown> = {};
  for (const key in object) {
    if (!Object.prototype.hasOwnProperty.call(object, key)) continue;
    if (key === '__proto__') return copyViaStringify(object, body) as object;
    const item = copy((object as Record<string, unknown>)[key], key, depth - 1, body);
    if (item !== undefined) copied[key] = item;
  }
  return copied;
}

export function hasToJson(value: unknown): value is { toJSON(key?: string): unknown } {
  return typeof (value as { toJSON?: unknown } | null | undefined)?.toJSON === 'function';
}

function copyViaStringify(value: unknown, body?: object): unknown {
  const text = JSON.stringify(value);
  if (body) checkCollections(body, value, text);
  return text === undefined ? undefined : JSON.parse(text);
}
