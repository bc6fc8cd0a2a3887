import { dateToJson } from './date-to-json.ts';
import type { Reducers } from './encoder.ts';
import { MAX_EVENT_DEPTH } from './expansion.ts';
import { isBasicData, isObject } from './properties.ts';

/** The numbers that `devalue` writes in place of an index. */
const SPECIAL_INDEXES = new Map<unknown, number>([
  [undefined, -1],
  [NaN, -3],
  [Infinity, -4],
  [-Infinity, -5],
]);
const NEGATIVE_ZERO = -6;

const UNSUPPORTED = Symbol('unsupported');

/**
 * Returns the text that `devalue` writes for an object, but validates and serializes in one walk.
 * Returns `undefined` for anything but the most common data. Without this, the row `100 KB map assign`
 * of the `contexts` benchmark takes about 7% more CPU time and 20% more memory.
 */
export function flattenCommonData(value: unknown, reducers: Reducers): string | undefined {
  const parts: unknown[] = [];
  const indexes = new Map<unknown, number>();
  const customTypes = Object.entries(reducers);
  const add = (part: unknown, depth: number): number => {
    if (Object.is(part, -0)) return NEGATIVE_ZERO;
    const isSpecial = typeof part === 'number' ? !Number.isFinite(part) : part === undefined;
    const known = (isSpecial ? SPECIAL_INDEXES : indexes).get(part);
    if (known !== undefined) return known;
    const index = parts.push(part) - 1;
    indexes.set(part, index);
    if (isObject(part) || typeof part === 'function') parts[index] = convert(part, depth + 1);
    else if (typeof part === 'bigint') parts[index] = ['BigInt', String(part)];
    else if (typeof part === 'symbol') throw UNSUPPORTED;
    return index;
  };
  const convert = (part: any, depth: number): unknown => {
    if (depth > MAX_EVENT_DEPTH) throw UNSUPPORTED;
    for (const [type, reduce] of customTypes) {
      const payload = reduce(part);
      if (payload) return [type, add(payload, depth)];
    }
    const prototype = Object.getPrototypeOf(part);
    if ((prototype === Map.prototype || prototype === Set.prototype) && !Object.keys(part).length) {
      const members: unknown[] = [part.constructor.name];
      for (const entry of part)
        if (prototype === Set.prototype) members.push(add(entry, depth));
        else members.push(add(entry[0], depth), add(entry[1], depth));
      return members;
    }
    if (!isBasicData(part) || Object.hasOwn(part, '__proto__')) throw UNSUPPORTED;
    if (Array.isArray(part)) return part.map((item) => add(item, depth));
    if (prototype !== Object.prototype) return ['Date', dateToJson(part) ?? ''];
    const record = { ...part };
    for (const key in record) record[key] = add(record[key], depth);
    return record;
  };
  try {
    if (add(value, 0) < 0) return undefined;
    // Searching for one character is many times faster than a regular expression.
    return JSON.stringify(parts)
      .replaceAll('<', '\\u003C')
      .replaceAll('\u2028', '\\u2028')
      .replaceAll('\u2029', '\\u2029');
  } catch {
    return undefined; // The value is unsupported, or a proxy threw.
  }
}
