import { parse, stringify } from 'devalue';
import { EXACT_NUMBER_PREFIX } from '../../node/wire/json/exact-json.ts';
import type { Json } from '../../node/wire/json/json-value.ts';
import { dateToJson } from './date-to-json.ts';
import { type EncodeOptions, Encoder, type Reducers, Tagged } from './encoder.ts';
import { type OnUnknownClass, restoreError } from './errors.ts';
import { MAX_EVENT_DEPTH } from './expansion.ts';
import { flattenCommonData } from './flatten.ts';
import {
  defineOwnProperty,
  isBasicData,
  isIndexed,
  isObject,
  padWithHoles,
  ValueError,
} from './properties.ts';

/*
 * Events and inputs are sent as JSON when JSON preserves them exactly. Values that contain dates,
 * sets, and similar types are "packed": `devalue` serializes the entire value to one string.
 */

/** Marks a string as tagged JSON. `JSON.parse` ignores it. */
export const TAGGED_JSON_PREFIX = ' ';

/**
 * Returns the format of a serialized actor, or of the serialized events of a history entry.
 *
 * - `json` is plain JSON, and starts with `{`.
 * - `tagged` is `TAGGED_JSON_PREFIX`, followed by the result of `encodeTaggedJson` as JSON.
 * - `packed` is the result of `pack`, and starts with `[`.
 */
export function getTextFormat(text: string): 'json' | 'tagged' | 'packed' {
  if (text.startsWith('{')) return 'json';
  return text.startsWith(TAGGED_JSON_PREFIX) ? 'tagged' : 'packed';
}

/**
 * Returns whether a value survives a JSON round trip unchanged, so that the slower `devalue` isn't
 * needed. That excludes `undefined` properties, sparse arrays, arrays with named properties, and
 * shared references.
 */
export const isPlainJson = (value: unknown): value is Json => encodeTaggedJson(value) === value;

/**
 * Prefix of a string that encodes a non-JSON value. It is an ASCII character, so V8 keeps using
 * compact one-byte strings.
 */
const TAG_PREFIX = '\u007F';
/** A string that starts with a lower character has no prefix that needs a tag. */
const TAG_CODE = 0x7f;

/**
 * Replaces `undefined`, dates, `-0`, and non-finite numbers with tagged strings, so that the value
 * can be written as JSON. Returns the same value if nothing needs a tag, or `undefined` if the
 * value requires `devalue`.
 *
 * @param trees parts that never change, and consist of ordinary objects that occur nowhere else
 */
export function encodeTaggedJson(value: unknown, trees?: ReadonlySet<unknown>): unknown {
  try {
    return encodeTaggedValue(value, { seen: new Set(), length: 0, count: 0, trees }, 0, false);
  } catch {
    return undefined; // A proxy threw. `pack` reports its path.
  }
}

/** JSON repeats equal strings and `devalue` does not, so values with more characters than this are packed. */
const MAX_JSON_LENGTH = 8_000_000;

/** The characters in strings and keys, and the number of values. */
type Size = { length: number; count: number };
type Walk = Size & { seen: Set<object>; trees: ReadonlySet<unknown> | undefined };

/** The results for the large parts of trees. Those never change, and most outlast the next step. */
export const encodedParts = new WeakMap<object, Size & { json: unknown; depth: number }>();
/** A part with fewer values costs less to encode again than to remember. */
const MIN_REMEMBERED_COUNT = 100;

function encodeTaggedValue(value: unknown, walk: Walk, depth: number, isInTree: boolean): unknown {
  walk.count++;
  if (typeof value === 'string') {
    walk.length += value.length;
    if (walk.length > MAX_JSON_LENGTH) return undefined;
    if (value === '' || value.charCodeAt(0) < TAG_CODE) return value;
    return value.startsWith(TAG_PREFIX) || value.startsWith(EXACT_NUMBER_PREFIX)
      ? `${TAG_PREFIX}s${value}`
      : value;
  }
  if (typeof value === 'number') {
    if (Object.is(value, -0)) return `${TAG_PREFIX}n-0`;
    return Number.isFinite(value) ? value : `${TAG_PREFIX}n${value}`;
  }
  if (typeof value === 'boolean' || value === null) return value;
  if (value === undefined) return `${TAG_PREFIX}u`;
  if (typeof value !== 'object' || depth >= MAX_EVENT_DEPTH) return undefined;
  if (!isInTree && !walk.trees?.has(value)) {
    const isNew = walk.seen.size < walk.seen.add(value).size;
    return isNew && isBasicData(value) ? encodeMembers(value, walk, depth, false) : undefined;
  }
  const known = encodedParts.get(value);
  if (known && depth <= known.depth && walk.length + known.length <= MAX_JSON_LENGTH) {
    walk.length += known.length;
    walk.count += known.count;
    return known.json;
  }
  const { length, count } = walk;
  const json = encodeMembers(value, walk, depth, true);
  if (!json || walk.count - count < MIN_REMEMBERED_COUNT) return json;
  encodedParts.set(value, { json, depth, length: walk.length - length, count: walk.count - count });
  return json;
}

function encodeMembers(value: object, walk: Walk, depth: number, isInTree: boolean): unknown {
  if (Array.isArray(value)) {
    let items: unknown[] | undefined;
    for (let index = 0; index < value.length; index++) {
      const encoded = encodeTaggedValue(value[index], walk, depth + 1, isInTree);
      if (encoded === undefined) return undefined;
      if (encoded !== value[index]) (items ??= [...value])[index] = encoded;
    }
    return items ?? value;
  }
  if (Object.getPrototypeOf(value) !== Object.prototype)
    return `${TAG_PREFIX}d${dateToJson(value as Date) ?? ''}`;
  let copy: Record<string, unknown> | undefined;
  for (const name in value) {
    const child = (value as Record<string, unknown>)[name];
    walk.length += name.length;
    const encoded = encodeTaggedValue(child, walk, depth + 1, isInTree);
    if (encoded === undefined) return undefined;
    if (encoded !== child) (copy ??= { ...value } as Record<string, unknown>)[name] = encoded;
  }
  return copy ?? value;
}

/** An invalid date is stored as an empty string. */
const parseDate = (text: string): unknown => new Date(text === '' ? NaN : text);

/** Reverses `encodeTaggedJson`. Modifies objects and arrays in place. */
export function decodeTaggedJson(value: unknown, decodeDate = parseDate): unknown {
  if (typeof value === 'string' && value.startsWith(TAG_PREFIX)) {
    const text = value.slice(2);
    if (value[1] === 'u') return undefined;
    if (value[1] === 'd') return decodeDate(text);
    return value[1] === 'n' ? Number(text) : text;
  }
  if (typeof value !== 'object' || value === null) return value;
  const properties = value as Record<string, unknown>;
  for (const name in properties) {
    const child = properties[name];
    if (typeof child === 'string' || typeof child === 'object')
      properties[name] = decodeTaggedJson(child, decodeDate);
  }
  return value;
}

/**
 * Serializes a value with `devalue`.
 *
 * Nodes that aren't upgraded yet read the result during a rolling upgrade, and they fail on unknown
 * type names. Put new information into the payload of an existing type, where those nodes ignore
 * it.
 *
 * @throws ValueError with the path of a part that cannot be serialized
 */
export function pack(
  value: unknown,
  reducers: Reducers = {},
  options: Omit<EncodeOptions, 'reducers'> = {},
): string {
  const text = flattenCommonData(value, reducers);
  if (text !== undefined) return text;
  const encoded = new Encoder({ ...options, reducers }).encode(value);
  const types = [...Object.keys(reducers), 'Error', 'Entries', 'Named'].map((type) => [
    type,
    (child: unknown) => child instanceof Tagged && child.type === type && child.payload,
  ]);
  return stringify(encoded, Object.fromEntries(types));
}

/**
 * Deserializes a string produced by `pack`.
 *
 * @param onUnknownClass Set if the text comes from a request. See `restoreError`.
 */
export function unpack(
  text: string,
  revivers: Record<string, (payload: any) => unknown> = {},
  onUnknownClass?: OnUnknownClass,
): any {
  // In a cycle, `devalue` calls a reviver several times, at first with an incomplete payload. So each payload gets
  // one blank object, which is filled in after parsing.
  const blanks = new Map<unknown, { blank: object; fill: (blank: any, payload: any) => void }>();
  const defer = <T extends object>(
    payload: unknown,
    create: () => T,
    fill: (blank: T, payload: any) => void,
  ) => {
    if (!blanks.has(payload)) blanks.set(payload, { blank: create(), fill });
    return blanks.get(payload)?.blank;
  };
  const fillError = (blank: Error, record: unknown) => restoreError(blank, record, onUnknownClass);
  const value = parse(text, {
    ...revivers,
    Error: (record) => defer(record, () => new Error(), fillError),
    Entries: (entries) => defer(entries, () => ({}), defineEntries),
    Named: (payload) => {
      const [base, properties, kind] = payload;
      if (kind === 'Buffer') {
        // `Buffer.from` would allocate any length that another object claims to have.
        if (!ArrayBuffer.isView(base)) throw new TypeError('Invalid buffer');
        return Buffer.from(base.buffer, base.byteOffset, base.byteLength);
      }
      if (base instanceof RegExp) return Object.assign(base, { lastIndex: properties.lastIndex });
      return defer(payload, (): unknown[] => [], defineElements);
    },
  });
  for (const [payload, { blank, fill }] of blanks) fill(blank, payload);
  return value;
}

function defineElements(target: unknown[], [items, named]: unknown[]): void {
  for (const source of [items, named]) {
    // `checkPackedSize` doesn't measure these as arrays.
    if (!isObject(source) || isIndexed(source) || source instanceof RegExp)
      throw new TypeError('Invalid array with named properties');
    defineEntries(target, Object.entries(source));
  }
  // Another object could claim any length.
  if (Array.isArray(items)) padWithHoles(target, items.length);
}

function defineEntries(target: object, entries: [unknown, unknown][]): void {
  // Many other iterables, such as boxed strings, could share one long value.
  if (!Array.isArray(entries) || !entries.every(Array.isArray))
    throw new TypeError('Invalid list of properties');
  for (const [key, propertyValue] of entries) {
    if (typeof key !== 'string') throw new TypeError('Invalid property name');
    defineOwnProperty(target, key, propertyValue);
  }
}

/**
 * Returns the request fields that carry an event or input: the value itself if it is plain JSON,
 * and otherwise `packed`.
 *
 * @throws TypeError if the value contains something that can't be serialized, such as a function.
 */
export function encodePayload(name: 'event' | 'input', value: unknown): object {
  if (value === undefined) return {};
  if (isPlainJson(value)) return { [name]: value };
  try {
    return { packed: pack(value) };
  } catch (error) {
    const { shortPath, message } = ValueError.at('', error);
    throw new TypeError(`Cannot serialize ${name}${shortPath}: ${message}`, { cause: error });
  }
}

/** The request fields that carry an event or input, either as JSON or packed. */
export interface PayloadFields {
  event?: unknown;
  input?: unknown;
  packed?: string;
}

/** Returns the event or input of a request, unpacking it if necessary. See `checkPackedValues` for its validation. */
export function decodePayload(
  body: PayloadFields,
  onUnknownClass: OnUnknownClass = () => {},
): unknown {
  return body.packed === undefined
    ? (body.event ?? body.input)
    : unpack(body.packed, {}, onUnknownClass);
}
