import { quote } from '../../../node/wire/quote.ts';
import { errorCodes } from '../../../node/wire/error-codes.ts';
import type { Body, EndpointId } from '../../../node/wire/message.ts';
import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import { keyNotFoundReply, type MaelstromService } from './service.ts';

/** Wraps the value of an existing key, to distinguish a `null` value from a missing key. */
export interface StoredKvValue {
  value: unknown;
}

/** The reply to a key-value request, and the key's new value if the request changes it. */
interface KvResult {
  reply: Body;
  change?: StoredKvValue;
}

const REQUEST_TYPES = new Set(['read', 'write', 'cas']);

/**
 * Creates the `serve` function of a key-value service. It handles `read`, `write`, and `cas`, and
 * doesn't reply to other requests.
 *
 * @param serve Handles one request. Its `key` argument is canonicalized for use as a `Map` key.
 */
export function createKvHandler(
  serve: (src: EndpointId, request: Body, key: unknown) => Body,
): MaelstromService['serve'] {
  return (src, request) =>
    REQUEST_TYPES.has(request.type) ? serve(src, request, jsonKey(request.key ?? null)) : undefined;
}

/**
 * Evaluates a `read`, `write`, or `cas` request against a key's current value, without applying the
 * change. Values are compared structurally, and missing request fields default to `null`.
 */
export function evaluateKvRequest(current: StoredKvValue | undefined, request: Body): KvResult {
  const {
    type,
    value = null,
    from = null,
    to = null,
    create_if_not_exists: shouldCreate,
  } = request;
  if (type === 'write') return { reply: { type: 'write_ok' }, ...computeChange(current, value) };
  if (type === 'read')
    return { reply: current ? { type: 'read_ok', value: current.value } : keyNotFoundReply };
  if (!current && (shouldCreate ?? false) === false) return { reply: keyNotFoundReply };
  if (current && jsonKey(current.value) !== jsonKey(from)) {
    const text = `current value ${quote(current.value)} is not ${quote(from)}`;
    return { reply: { type: 'error', code: errorCodes['precondition-failed'], text } };
  }
  return { reply: { type: 'cas_ok' }, ...computeChange(current, to) };
}

function computeChange(
  current: StoredKvValue | undefined,
  value: unknown,
): { change?: StoredKvValue } {
  return current && jsonKey(current.value) === jsonKey(value) ? {} : { change: { value } };
}
