import { stringifyExact } from '../../../node/wire/json/exact-json.ts';
import type { Body } from '../../../node/wire/message.ts';
import type { ByteCounts } from '../../checkers/checker.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';

/** Maximum number of message types that are counted separately. */
const MAX_TYPES = 100;
/** The entry for further types, and for bodies whose `type` isn't a string. */
const OTHER_TYPES = '(other)';

/** Adds up the sizes of message bodies, in total and by type. */
export class ByteCounter {
  readonly #byType = new Map<string, ByteCounts['by-type'][string]>();

  add(body: Body): void {
    const { type }: { type?: unknown } = body;
    const hasOwnEntry =
      typeof type === 'string' && (this.#byType.size < MAX_TYPES || this.#byType.has(type));
    const counts = getOrAdd(this.#byType, hasOwnEntry ? type : OTHER_TYPES, createCounts);
    counts['msg-count']++;
    counts.bytes += measureJson(body);
  }

  result(): ByteCounts {
    const entries = [...this.#byType].map(([type, counts]) => [type, { ...counts }] as const);
    return {
      bytes: entries.reduce((sum, [, { bytes }]) => sum + bytes, 0),
      'by-type': Object.fromEntries(entries.toSorted(([, a], [, b]) => b.bytes - a.bytes)),
    };
  }
}

const createCounts = () => ({ 'msg-count': 0, bytes: 0 });

/** Deeper values are serialized, so that the walk can't overflow the stack. */
const MAX_DEPTH = 100;

/** Matches a character that doesn't take exactly one byte in a JSON string. */
const WIDE_CHARACTER = /[^ !#-[\]-~]/;

/**
 * Returns the length of a value's compact JSON in UTF-8 bytes, or 0 if JSON omits the value. It runs
 * for every message, so it serializes only the parts that it can't simply count.
 */
function measureJson(value: unknown, depth = MAX_DEPTH): number {
  if (typeof value === 'number' && value >= 0 && Number.isSafeInteger(value)) {
    let digits = 1;
    for (let limit = 10; value >= limit; limit *= 10) digits++;
    return digits;
  }
  if (typeof value === 'string' && !WIDE_CHARACTER.test(value)) return value.length + 2;
  if (typeof value === 'object' && value !== null && depth > 0) {
    if (Array.isArray(value)) return measureArray(value, depth - 1);
    if (!('toJSON' in value)) return measureObject(value as Record<string, unknown>, depth - 1);
  }
  return Buffer.byteLength(stringifyExact(value) ?? '');
}

/** Each item is followed by a comma or by the closing bracket. */
function measureArray(items: readonly unknown[], depth: number): number {
  let bytes = 1;
  for (let index = 0; index < items.length; index++)
    bytes += (measureJson(items[index], depth) || 'null'.length) + 1;
  return Math.max(bytes, '[]'.length);
}

/** Each property has a colon, and is followed by a comma or by the closing brace. */
function measureObject(object: Record<string, unknown>, depth: number): number {
  let bytes = 1;
  for (const key of Object.keys(object)) {
    const valueBytes = measureJson(object[key], depth);
    if (valueBytes > 0) bytes += measureKey(key) + valueBytes + 2;
  }
  return Math.max(bytes, '{}'.length);
}

const measureKey = (key: string) =>
  WIDE_CHARACTER.test(key) ? Buffer.byteLength(JSON.stringify(key)) : key.length + 2;
