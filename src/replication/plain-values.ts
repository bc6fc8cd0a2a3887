/** The nesting limit of stored data. It leaves room around a request, which can have 500 levels. */
export const MAX_DEPTH = 1000;

/** The brand of a request's `ExactNumber`, whose digits messages and the disk preserve. */
export const EXACT_NUMBER = Symbol.for('maelstate.exactNumber');

/** The start of the string that stands for an `ExactNumber` in JSON. */
export const EXACT_NUMBER_PREFIX = '\uE000number:';

/** Accepts the objects of other realms too, such as those of a Jest test. */
export function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || !prototype || !Object.getPrototypeOf(prototype);
}

/** Describes a value for an error message, as in `an instance of Date`. */
export function describeValue(value: unknown): string {
  if (value === undefined || value === null || typeof value === 'number') return String(value);
  if (typeof value !== 'object') return `a ${typeof value}`;
  return `an instance of ${value.constructor?.name || 'a class'}`;
}
