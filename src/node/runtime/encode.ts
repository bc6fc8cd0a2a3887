import { checkCollections } from '../wire/json/check-collections.ts';
import { stringifyExact, stringifyLossless } from '../wire/json/exact-json.ts';
import { memoizeByName } from '../wire/memoize-by-name.ts';
import type { Message } from '../wire/message.ts';

/** A value that provides its own JSON string, so it doesn't have to be serialized again. */
interface Encoded {
  toJsonText(): string;
}

/**
 * Serializes a message as one line of JSON, without a trailing newline. For small messages, which
 * are the common case, concatenating properties is faster than `JSON.stringify`.
 *
 * @param msgId If set, overrides the body's `msg_id`.
 * @throws TypeError if the body contains a `bigint`, a cycle, a `Map`, or a `Set`.
 */
export function encodeMessage(message: Message, msgId?: number): string {
  return encode(message, msgId, stringifyExact);
}

/**
 * Like `encodeMessage`, for a node of a service. Only a reply converts stored numbers and rejects a
 * `Map` or `Set`, because other messages replicate state that the service has already accepted.
 */
export function encodeServiceMessage(message: Message, msgId?: number): string {
  const isReply = message.body.in_reply_to !== undefined;
  return encode(message, msgId, isReply ? stringifyExact : stringifyLossless);
}

type Stringify = (value: unknown) => string;

function encode(
  { src, dest, body }: Message,
  msgId: number | undefined,
  stringify: Stringify,
): string {
  let line = encodeEnvelope(src)(dest);
  let encodeKey = encodeFirstKey;
  for (const key in body) {
    if (!Object.prototype.hasOwnProperty.call(body, key)) continue;
    if (key === 'msg_id' && msgId !== undefined) continue;
    const value = body[key];
    const text =
      key === 'type' && typeof value === 'string'
        ? encodeType(value)
        : encodeValue(value, stringify);
    if (text === undefined) continue; // omit the property, as `JSON.stringify` does
    // An encoded value checks its own items, because its text can be long and is often sent again.
    if (typeof value === 'object' && stringify === stringifyExact && !isEncoded(value))
      checkCollections(body, value, text);
    line += encodeKey(key) + text;
    encodeKey = encodeNextKey;
  }
  return msgId === undefined ? `${line}}}` : `${line}${encodeKey('msg_id')}${msgId}}}`;
}

// These parts repeat in almost every message. `join` returns a flat string, which is faster to copy
// than the result of a concatenation.
const encodeEnvelope = memoizeByName((src) =>
  memoizeByName((dest) =>
    ['{"src":', JSON.stringify(src), ',"dest":', JSON.stringify(dest), ',"body":{'].join(''),
  ),
);
const encodeFirstKey = memoizeByName((key) => [JSON.stringify(key), ':'].join(''));
const encodeNextKey = memoizeByName((key) => [',', JSON.stringify(key), ':'].join(''));
const encodeType = memoizeByName((type) => JSON.stringify(type));

function encodeValue(value: unknown, stringify: Stringify): string | undefined {
  if (typeof value === 'string') return quoteString(value);
  if (typeof value === 'number' && Number.isFinite(value)) return `${value}`;
  return isEncoded(value) ? value.toJsonText() : stringify(value);
}

/** Matches strings that need no JSON escaping. */
const NEEDS_NO_ESCAPING = /^[\w .:-]*$/;

/** Longer strings go directly to `JSON.stringify`. */
const MAX_TESTED_LENGTH = 32;

function quoteString(text: string): string {
  return text.length <= MAX_TESTED_LENGTH && NEEDS_NO_ESCAPING.test(text)
    ? `"${text}"`
    : JSON.stringify(text);
}

function isEncoded(value: unknown): value is Encoded {
  return typeof (value as Partial<Encoded> | null)?.toJsonText === 'function';
}
