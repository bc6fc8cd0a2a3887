import { clip } from '../../node/wire/quote.ts';

/** Helpers for reading and copying the properties of arbitrary JavaScript values. */

export const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null;

/** Returns the built-in type of an object, such as `Date` or `Map`. */
export const getBuiltInTag = (value: object): string =>
  Object.prototype.toString.call(value).slice(8, -1);

/** Returns whether a value is an error, including errors from another realm such as `node:vm`. */
export const isError = (value: unknown): value is Error =>
  isObject(value) &&
  (value instanceof Error || ['Error', 'DOMException'].includes(getBuiltInTag(value)));

/**
 * Returns an error's message, or its name if the message is empty, which would look like no error. A
 * system error's code is more specific than its name: if no address of a host accepts a connection, the error
 * is an `AggregateError` with the code `ECONNREFUSED`.
 */
export function getMessageOrName(error: Error): string {
  if (error.message) return error.message;
  const { code } = error as { code?: unknown };
  return typeof code === 'string' && /^E[A-Z]+$/.test(code) ? code : error.name || 'Error';
}

/** Returns whether a value is an object literal from any realm, or has no prototype. */
export function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (!isObject(value) || getBuiltInTag(value) !== 'Object') return false;
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null || prototype === Object.prototype) return true;
  return Object.getPrototypeOf(prototype) === null && prototype.constructor?.name === 'Object';
}

/** Returns whether an object exposes each of its bytes or characters as a property. */
export const isIndexed = (value: object): boolean =>
  ArrayBuffer.isView(value) || getBuiltInTag(value) === 'String';

export const isArrayIndex = (key: string): boolean =>
  /^(0|[1-9]\d*)$/.test(key) && Number(key) < 2 ** 32 - 1;

/** Returns whether an array has neither holes nor named properties. */
export function isDenseArray(array: unknown[]): boolean {
  // Listing the keys would create a string for each element.
  if (!array.includes(undefined)) return Object.values(array).length === array.length;
  const keys = Object.keys(array);
  return keys.length === array.length && isArrayIndex(keys.at(-1) as string);
}

const lookupGetter = Reflect.get(Object.prototype, '__lookupGetter__') as (key: unknown) => unknown;

/** Returns whether a property has a getter. Unlike a property descriptor, this allocates nothing. */
export const hasGetter = (owner: object, key: string): boolean =>
  lookupGetter.call(owner, key) !== undefined;

/** Returns whether an object is a dense array, a date, or an object literal, with only data properties. */
export function isBasicData(value: any): boolean {
  if (Object.getOwnPropertySymbols(value).length > 0) return false;
  const prototype = Object.getPrototypeOf(value);
  if (Array.isArray(value)) return isDenseArray(value) && prototype?.constructor?.name === 'Array';
  if (prototype !== Object.prototype)
    return prototype?.constructor?.name === 'Date' && Object.keys(value).length === 0;
  for (const key in value) {
    if (hasGetter(value, key)) return false;
    if (value[key] === undefined && Object.getOwnPropertyDescriptor(value, key)?.set) return false;
  }
  return true;
}

/** Defines an own property. Unlike assignment, this bypasses setters such as `__proto__`. */
export function defineOwnProperty(
  target: object,
  key: PropertyKey,
  value: unknown,
  enumerable = true,
): void {
  Object.defineProperty(target, key, { value, enumerable, writable: true, configurable: true });
}

/** Extends an array to `length` without allocating memory for the empty slots. */
export function padWithHoles(array: unknown[], length: number): void {
  if (array.length >= length) return;
  // Assigning to `length` can preallocate every slot. Assigning to a distant index does not.
  array[length - 1] = undefined;
  delete array[length - 1];
}

/** Formats one step of a path: `.name`, `["first name"]`, or `[0]`. */
export function formatKey(owner: object, key: string): string {
  if (Array.isArray(owner) && isArrayIndex(key)) return `[${key}]`;
  return /^[a-z_$][\w$]*$/i.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
}

/** Formats the step of a path that leads to the value of a map entry. */
export function formatMapKey(key: unknown): string {
  if (typeof key === 'string') return `.get(${JSON.stringify(key)})`;
  return typeof key === 'number' ? `.get(${key})` : '.get(...)';
}

const MAX_PATH_LENGTH = 300;

/** Reports a value that cannot be serialized or that exceeds a limit. */
export class ValueError extends TypeError {
  /** The location of `value` within the outermost value, such as `.items[0].add`. */
  path = '';
  readonly value: unknown;

  constructor(reason: string, value: unknown) {
    super(reason);
    this.value = value;
  }

  /** The path, truncated for use in messages. */
  get shortPath(): string {
    return clip(this.path, MAX_PATH_LENGTH);
  }

  /** Prepends a step to the path of a caught error. Other errors come from getters or proxies. */
  static at(step: string, error: unknown): ValueError {
    const reason = `reading it threw${isError(error) ? ` "${getMessageOrName(error)}"` : ''}`;
    const located = error instanceof ValueError ? error : new ValueError(reason, undefined);
    located.path = step + located.path;
    return located;
  }
}
