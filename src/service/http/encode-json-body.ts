import { constants } from 'node:buffer';
import { isBoxedPrimitive } from 'node:util/types';
import { checkCollections } from '../../node/wire/json/check-collections.ts';
import { hasToJson } from '../../node/wire/json/copy-json.ts';
import { restoreNumbers } from '../../node/wire/json/exact-json.ts';

/** The number of characters to collect before moving them out of the heap. */
const CHUNK_LENGTH = 64 * 1024;

/**
 * Objects and arrays are split into their members until the body has about this many parts. Each
 * part costs a call of `JSON.stringify`.
 */
const ENOUGH_PARTS = 64;

/**
 * Returns the output of `stringifyExact` and a newline. A large body is serialized in parts and
 * returned as bytes, because one string would take several times its size on the heap.
 *
 * @throws The errors of `JSON.stringify`, and a `TypeError` for a `Map` or `Set`.
 */
export function encodeJsonBody(body: object): string | Buffer<ArrayBuffer> {
  const chunks: Buffer[] = [];
  let text = '';
  let length = 0;

  const append = (part: string) => {
    text += part;
    if (text.length < CHUNK_LENGTH) return;
    length += text.length;
    if (length > constants.MAX_STRING_LENGTH) throw new RangeError('Invalid string length');
    chunks.push(Buffer.from(restoreNumbers(text)));
    text = '';
  };

  /**
   * Appends the prefix and a member's value, or returns `false` if JSON omits the value.
   *
   * @param parts The product of the sizes of the enclosing containers, each plus one. It grows at
   *   every level, so a cycle ends in `JSON.stringify`, which reports it.
   */
  const write = (prefix: string, key: string | number, member: unknown, parts: number): boolean => {
    const isCustom = hasToJson(member);
    const value = isCustom ? member.toJSON(String(key)) : member;
    if (parts >= ENOUGH_PARTS || !isWorthSplitting(value)) {
      // The wrapper prevents a second call of `toJSON`.
      const json: string | undefined = JSON.stringify(isCustom ? { toJSON: () => value } : value);
      checkCollections(body, value, json);
      if (json !== undefined) append(prefix + json);
      return json !== undefined;
    }
    if (Array.isArray(value)) writeArray(prefix, value, parts);
    else writeObject(prefix, value, parts);
    return true;
  };

  const writeArray = (prefix: string, array: unknown[], parts: number) => {
    append(`${prefix}[`);
    for (let index = 0, comma = ''; index < array.length; index++, comma = ',')
      if (!write(comma, index, array[index], parts * (array.length + 1))) append(`${comma}null`);
    append(']');
  };

  const writeObject = (prefix: string, object: Record<string, unknown>, parts: number) => {
    const names = Object.keys(object);
    append(`${prefix}{`);
    let comma = '';
    for (const name of names) {
      const label = `${comma}${JSON.stringify(name)}:`;
      if (write(label, name, object[name], parts * (names.length + 1))) comma = ',';
    }
    append('}');
  };

  write('', '', body, 1);
  const rest = `${restoreNumbers(text)}\n`;
  return chunks.length === 0 ? rest : Buffer.concat([...chunks, Buffer.from(rest)]);
}

/** Node.js 20 has no `JSON.rawJSON()`. */
const { isRawJSON } = JSON as { isRawJSON?(this: void, value: unknown): boolean };

/** Returns whether a value's JSON consists of its members, and one of them can be long. */
function isWorthSplitting(value: unknown): value is Record<string, unknown> {
  if (Array.isArray(value)) return value.some((item) => typeof item !== 'number');
  if (typeof value !== 'object' || value === null) return false;
  return !(Symbol.toStringTag in value) && !isBoxedPrimitive(value) && !isRawJSON?.(value);
}
