import type { Json } from '../../node/wire/json/json-value.ts';
import { isActor } from './is-actor.ts';
import { dateToJson } from './date-to-json.ts';
import { MAX_DEPTH } from './encoder.ts';
import { measureGrowth } from './expansion.ts';
import { defineOwnProperty, getMessageOrName, isError, isIndexed, isObject } from './properties.ts';
import { encodedParts } from './serialization.ts';

/** How many characters repeated values, empty array slots, and binary data may add to one response. */
export const MAX_GROWTH = 8_000_000;

/** JSON values up to this size are returned without measuring or copying. The limit is lower in long responses. */
const MAX_UNMEASURED = 2_000_000;
const MAX_UNMEASURED_IN_LIST = 10_000;

/** The approximate size of a number, a key, or an element of binary data, in characters. */
const ITEM_SIZE = 8;

/** Limits the cost of the linear cycle check in `copyWithDates`. */
const MAX_COPY_DEPTH = 100;

const TOO_LARGE = '(too much to be shown)';

let sharedBudget: { left: number } | undefined;

/**
 * Runs a synchronous function that builds a response out of many values, such as a list of actors. All calls to
 * `toDisplayJson` within it share one size limit.
 */
export function withDisplayLimit<T>(build: () => T): T {
  const outer = sharedBudget;
  sharedBudget ??= { left: MAX_GROWTH };
  try {
    return build();
  } finally {
    sharedBudget = outer;
  }
}

/** Returns whether a value is JSON of at most `budget.left` characters. Cyclic values exceed the depth limit. */
function isSmallJson(value: unknown, budget: { left: number }, depth = 0): value is Json {
  budget.left -= typeof value === 'string' ? ITEM_SIZE + value.length : ITEM_SIZE;
  if (budget.left < 0) return false;
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return true;
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object' || depth >= MAX_DEPTH || 'toJSON' in value) return false;
  const known = encodedParts.get(value);
  if (known?.json === value && depth <= known.depth)
    return (budget.left -= known.length + ITEM_SIZE * known.count) >= 0;
  if (Array.isArray(value)) {
    for (const item of value) if (!isSmallJson(item, budget, depth + 1)) return false;
    return true;
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const name in value) {
    const member = (value as Record<string, unknown>)[name];
    budget.left -= name.length;
    if (member !== undefined && !isSmallJson(member, budget, depth + 1)) return false;
  }
  return true;
}

/** Copies a value that is small JSON except for its dates. Returns `undefined` for any other value. */
function copyWithDates(
  value: unknown,
  budget: { left: number },
  ancestors: object[] = [],
): Json | undefined {
  if (!isObject(value)) return isSmallJson(value, budget) ? value : undefined;
  if ((budget.left -= ITEM_SIZE) < 0 || ancestors.length >= MAX_COPY_DEPTH) return undefined;
  if ('toJSON' in value) {
    const isDate = value.toJSON === Date.prototype.toJSON && Object.keys(value).length === 0;
    return isDate ? copyWithDates(dateToJson(value as Date), budget, ancestors) : undefined;
  }
  if (ancestors.includes(value)) return undefined;
  ancestors.push(value);
  if (Array.isArray(value)) {
    const items: Json[] = [];
    for (const item of value) {
      const copy = copyWithDates(item, budget, ancestors);
      if (copy === undefined) return undefined;
      items.push(copy);
    }
    ancestors.pop();
    return items;
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return undefined;
  const properties: Record<string, Json> = {};
  for (const name of Object.keys(value)) {
    const member = (value as Record<string, unknown>)[name];
    budget.left -= ITEM_SIZE + name.length;
    if (member === undefined) continue;
    const copy = copyWithDates(member, budget, ancestors);
    if (copy === undefined || name === '__proto__') return undefined;
    properties[name] = copy;
  }
  ancestors.pop();
  return properties;
}

/**
 * Converts any value to JSON for display. Maps and sets become arrays, dates and errors become strings, and actors
 * become their IDs. Parts that are circular, too deep, or over the size limit are replaced with a placeholder.
 *
 * @param intercept converts each part instead. It can call `show` to get the usual result.
 */
export function toDisplayJson(
  value: unknown,
  intercept?: (part: unknown, show: (part: unknown) => Json) => Json,
): Json {
  const unmeasured = sharedBudget ? MAX_UNMEASURED_IN_LIST : MAX_UNMEASURED;
  try {
    if (!intercept && isSmallJson(value, { left: unmeasured })) return value;
    // `show` charges at most twice the size that this copy counts, so it would omit nothing.
    const copy = !intercept && !sharedBudget && copyWithDates(value, { left: MAX_GROWTH / 2 });
    if (copy) return copy;
  } catch {} // A getter threw. `show` replaces its owner with a placeholder.
  const budget = sharedBudget ?? { left: MAX_GROWTH };
  const seen = new Set<unknown>();
  const ancestors = new Set<object>();
  const spend = (size: number) => size <= budget.left && (budget.left -= size) >= 0;
  /** Measuring takes time too, so a value that didn't fit is not measured again. */
  const oversized = new Set<unknown>();

  const show = (part: unknown): Json => (intercept ? intercept(part, showPart) : showPart(part));

  const showPart = (part: unknown): Json => {
    if (ancestors.has(part as object)) return '(circular)';
    if (oversized.has(part)) return TOO_LARGE;
    if (!isObject(part)) {
      if (!spend(measureGrowth(part, seen))) return (oversized.add(part), TOO_LARGE);
      if (typeof part === 'bigint') return String(part);
      return ['undefined', 'function', 'symbol'].includes(typeof part) ? null : (part as Json);
    }
    if (ancestors.size >= MAX_DEPTH) return TOO_LARGE;
    ancestors.add(part);
    try {
      return showObject(part);
    } catch {
      return '(unreadable)';
    } finally {
      ancestors.delete(part);
    }
  };

  const showObject = (part: object): Json => {
    if (isError(part)) return show(getMessageOrName(part));
    if (isActor(part)) return { id: show(part.id) };
    const isFirst = !seen.has(part);
    const { length = 0 } = isIndexed(part) ? (part as { length?: number }) : {};
    if (!spend(isIndexed(part) ? 2 * ITEM_SIZE * length : measureGrowth(part, seen))) {
      oversized.add(part);
      // An array with too many empty slots is shown as an object with the remaining elements.
      return isFirst && Array.isArray(part) ? showProperties(part) : TOO_LARGE;
    }
    if (Array.isArray(part) || part instanceof Map || part instanceof Set) {
      const items: Json[] = [];
      for (const item of part) {
        items.push(show(item));
        if (oversized.has(item) && items.at(-1) === TOO_LARGE) break;
      }
      return items;
    }
    if ('toJSON' in part && typeof part.toJSON === 'function') return show(part.toJSON());
    if (!isIndexed(part)) return showProperties(part);
    const elements: Record<number, Json> = {};
    for (let index = 0; index < length; index++) elements[index] = show(Reflect.get(part, index));
    return elements;
  };

  const showProperties = (part: object): Json => {
    const properties: Record<string, Json> = {};
    for (const [key, member] of Object.entries(part)) {
      if (member === undefined || typeof member === 'function') continue;
      // Assignment is faster, but it would call an inherited setter such as `__proto__`.
      if (key in properties) defineOwnProperty(properties, key, show(member));
      else properties[key] = show(member);
    }
    return properties;
  };

  return show(value);
}
