import { type DevalueError, parse, stringify } from 'devalue';
import { MARK } from '../../node/wire/exact-json.ts';
import type { Json } from '../../node/wire/json-value.ts';

/*
 * Events and inputs travel as JSON if that preserves them. Those with dates, sets and the like are packed: `devalue`
 * writes the whole value as one string.
 */

/**
 * Whether JSON gives a value back as it was, which is faster than `devalue`: no member is `undefined`, no array has empty
 * places or members with names, and no object is in two places.
 */
export const isPlain = (value: unknown): value is Json => marked(value) === value;

/** Begins a text that stands for a value which JSON lacks. As it is ASCII, texts with it stay as short and fast. */
const SIGN = '\u007F';

/**
 * A value in which texts stand for those parts that JSON lacks, such as `undefined` and dates; `undefined` if only `devalue`
 * can write it. It is the same value if JSON has all parts.
 */
export function marked(value: unknown, seen = new Set<object>()): unknown {
  if (typeof value === 'string') {
    return value.startsWith(SIGN) || value.startsWith(MARK) ? `${SIGN}s${value}` : value;
  }
  if (typeof value === 'number') {
    if (Object.is(value, -0)) return `${SIGN}n-0`;
    return Number.isFinite(value) ? value : `${SIGN}n${value}`;
  }
  if (typeof value === 'boolean' || value === null) return value;
  if (value === undefined) return `${SIGN}u`;
  if (typeof value !== 'object' || seen.has(value)) return undefined;
  seen.add(value);
  if (Array.isArray(value)) {
    if (!isOwnKind(value) || Object.keys(value).length !== value.length) return undefined;
  } else if (Object.getPrototypeOf(value) !== Object.prototype) {
    const isDate = Object.prototype.toString.call(value) === '[object Date]';
    return isDate ? `${SIGN}d${(value as Date).toJSON() ?? ''}` : undefined;
  } else if (Object.getOwnPropertySymbols(value).length > 0) return undefined;
  let copy: Record<string, unknown> | undefined;
  for (const name in value) {
    const part = (value as Record<string, unknown>)[name];
    const text = marked(part, seen);
    if (text === undefined) return undefined;
    if (text === part) continue;
    copy ??= (Array.isArray(value) ? [...value] : { ...value }) as Record<string, unknown>;
    copy[name] = text;
  }
  return copy ?? value;
}

/** The value that was marked: texts in it become what they stand for. */
export function unmarked(value: unknown): unknown {
  if (typeof value === 'string' && value.startsWith(SIGN)) {
    const text = value.slice(2);
    if (value[1] === 'u') return undefined;
    if (value[1] === 'd') return new Date(text === '' ? NaN : text);
    return value[1] === 'n' ? Number(text) : text;
  }
  if (typeof value !== 'object' || value === null) return value;
  const parts = value as Record<string, unknown>;
  for (const name in parts) {
    const part = parts[name];
    if (typeof part === 'string' || typeof part === 'object') parts[name] = unmarked(part);
  }
  return value;
}

/** Whether an array, map or set is of no class that extends these. */
const isOwnKind = (value: object) =>
  Object.getPrototypeOf(value) === Array.prototype ||
  ['Array', 'Map', 'Set'].includes(Object.getPrototypeOf(value)?.constructor?.name);

/** Functions by which `devalue` writes further kinds of values. */
type Reducers = Record<string, (part: unknown) => unknown>;

/**
 * Serialises a value by `devalue`.
 *
 * @throws DevalueError with the place of what cannot be serialised
 */
export function pack(value: unknown, reducers: Reducers = {}): string {
  const all = {
    ...reducers,
    Error: (part: unknown) => part instanceof Error && partsOf(part),
    /** `devalue` refuses a member that is called `__proto__`, which JSON may bring. */
    Entries: (part: unknown) => hasProtoMember(part) && Object.entries(part),
    /** Such as the result of `text.match(…)`. */
    Named: (part: unknown) => Array.isArray(part) && partsOfNamed(part),
  };
  try {
    return stringify(value, all, { operations: { tagOf } });
  } catch (error) {
    if (error instanceof RangeError) error.message = 'it is nested too deeply';
    throw error;
  }
}

/** The kind by which `devalue` writes an object. It refuses other objects than plain ones. */
function tagOf(value: object): string {
  const tag = Object.prototype.toString.call(value).slice(8, -1);
  return ['Array', 'Map', 'Set'].includes(tag) && !isOwnKind(value) ? 'Object' : tag;
}

/** The members of an error that can be serialised. Others may be a request with its socket, say. */
function partsOf(error: Error): object {
  const { name, message, cause } = error;
  const parts = Object.entries({ ...error, name, message, cause });
  return Object.fromEntries(parts.filter(([, part]) => part !== undefined && canPack(part)));
}

function canPack(value: unknown): boolean {
  try {
    return isPlain(value) || pack(value) !== '';
  } catch {
    return false;
  }
}

const hasProtoMember = (part: unknown): part is object =>
  typeof part === 'object' &&
  part !== null &&
  Object.hasOwn(part, '__proto__') &&
  Object.getPrototypeOf(part) === Object.prototype;

function partsOfNamed(value: unknown[]): [unknown[], object] | undefined {
  const last = Object.keys(value).at(-1);
  if (last === undefined || /^\d+$/.test(last)) return undefined;
  const items = value.slice();
  return [items, Object.fromEntries(Object.entries(value).filter(([name]) => !(name in items)))];
}

/** Errors of JavaScript's own by their names. */
const errors = new Map<string, ErrorConstructor>(
  [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError].map((one) => [
    one.name,
    one,
  ]),
);

/** Reads what `pack` has written. */
export function unpack(text: string, revivers: Record<string, (parts: any) => unknown> = {}): any {
  return parse(text, {
    ...revivers,
    Error: ({ message, ...others }: Error) =>
      Object.assign(new (errors.get(others.name) ?? Error)(message), others),
    Entries: (entries: [string, unknown][]) => Object.fromEntries(entries),
    Named: ([items, names]: [unknown[], object]) => Object.assign(items, names),
  });
}

/**
 * The part of a request that carries an event or an input.
 *
 * @throws TypeError when a part of the value cannot be sent, such as a function
 */
export function withValue(name: 'event' | 'input', value: unknown): object {
  if (value === undefined) return {};
  if (isPlain(value)) return { [name]: value };
  try {
    return { packed: pack(value) };
  } catch (error) {
    const { path = '', message } = error as DevalueError;
    throw new TypeError(`${name}${path} cannot be sent: ${message}`, { cause: error });
  }
}

/** A request with an event or an input, packed or not. */
export interface Valued {
  event?: unknown;
  input?: unknown;
  packed?: string;
}

/** The event or input of a request. */
export function valueIn(body: Valued): unknown {
  return body.packed === undefined ? (body.event ?? body.input) : unpack(body.packed);
}
