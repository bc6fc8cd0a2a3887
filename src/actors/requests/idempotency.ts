import { hash } from 'node:crypto';
import { RpcError } from '../../node/api/rpc-error.ts';
import { toCanonicalJson } from '../../node/wire/json/canonical-json.ts';
import type { ActorCommand } from './actor-requests.ts';
import type { PayloadFields } from '../values/serialization.ts';
import type { HostedActorsState } from '../state/stored-state.ts';
import {
  encodeStoredKey,
  encodeUnhandledDigest,
  GENERATIONS,
  isGeneratedKey,
  isOfEarlierActor,
  type KeyDigest,
  NEVER_EXPIRES,
  parseKeyDigest,
  parseStoredKey,
  toErasedKey,
} from '../store/idempotency-keys.ts';
import { memoize } from '../../node/wire/memoize.ts';
import { getKeyTime, KEY_TOLERANCE_MS } from '../../service/common/unique-id.ts';

/** How long an earlier attempt of a request is assumed to remain in flight. */
const MAX_IN_FLIGHT_MS = 60_000;

/**
 * Records a request that has an idempotency key. It is committed atomically with the request's
 * effect, or alone if a retry had no effect.
 */
export interface IdempotencyRecord {
  /** The actor ID and the client's idempotency key. See `encodeStoredKey`. */
  key: string;
  /** A digest of the request, used to detect reuse of the key for a different request. */
  asked: string;
  /** Makes a generated key last like a chosen one: another attempt can still arrive. Also marks a wrong time. */
  isRetry?: true;
}

/** Creates the idempotency record for a command, or returns `undefined` if the command has no key. */
export function createIdempotencyRecord(
  command: ActorCommand,
  now: number,
): IdempotencyRecord | undefined {
  const { type, id, key, repeated_after_ms: ageMs } = command;
  if (key === undefined) return undefined;
  const { event, input, packed } = command as PayloadFields;
  const text = toCanonicalJson([type, event, input, packed]);
  const asked = hash('sha256', text, 'base64url').slice(0, 12);
  const record = { key: encodeStoredKey(id, key), asked };
  const canEvict = ageMs === undefined && Math.abs(getKeyTime(key) - now) <= KEY_TOLERANCE_MS;
  return canEvict || !isGeneratedKey(record.key) ? record : { ...record, isRetry: true };
}

/** Returns whether a command stores its key even if it has no effect. See `markAsUnhandled`. */
export const mayArriveAgain = (command: { type: string; repeated_after_ms?: number }): boolean =>
  (command.type === 'send' || command.type === 'start') && command.repeated_after_ms !== undefined;

/**
 * Marks an idempotency record as belonging to a retried event that no transition handled, or to a
 * retried `start` that found its actor.
 *
 * The client was told that the request had no effect, so a delayed earlier attempt must not be
 * applied. If the caller chose the key, it can send the request again, so the record expires after one minute.
 */
export const markAsUnhandled = (
  { key, asked }: IdempotencyRecord,
  now: number,
): IdempotencyRecord => ({
  key,
  asked: encodeUnhandledDigest(asked, now + MAX_IN_FLIGHT_MS),
});

/**
 * Marks the digest of an event that wasn't taken, but whose step had effects. A retry must never
 * repeat them, so the record lasts as long as the record of a taken event.
 */
export const markAsIncidental = (digest: string): string =>
  encodeUnhandledDigest(digest, NEVER_EXPIRES);

/** Looking up a new string as a property makes V8 intern it, which is slow, so skip empty objects. */
const hasKeys = memoize((immutable: object) => Object.keys(immutable).length > 0);

function findRecord(key: string, state: HostedActorsState): KeyDigest | undefined {
  for (const name of GENERATIONS) {
    const digest = state[name]?.get(key);
    if (digest !== undefined) return digest;
  }
  const erased = state.erasure?.keys;
  return erased && hasKeys(erased) && Object.hasOwn(erased, key) ? erased[key] : undefined;
}

/**
 * Looks up the result of an earlier request with the same idempotency key. Returns whether that
 * request took effect (`taken`) and, if recorded, the creation time of its actor (`beganAt`).
 * `isProvisional` marks the result of `markAsUnhandled`. Returns `undefined` if the request is new.
 *
 * @throws RpcError if the key was used for a different request, unless a new actor has the ID by now.
 */
export function findPreviousResult(
  record: IdempotencyRecord | undefined,
  state: HostedActorsState,
  now: () => number,
): { taken: boolean; beganAt?: number; isProvisional?: true } | undefined {
  if (!record) return undefined;
  const { key: storedKey } = record;
  const storedDigest =
    findRecord(storedKey, state) ??
    (isGeneratedKey(storedKey) ? undefined : findRecord(toErasedKey(storedKey), state));
  if (storedDigest === undefined) return undefined;
  if (storedDigest === true) return { taken: true };
  const { digest, expiresAt, beganAt } = parseKeyDigest(storedDigest);
  const isSameRequest = digest === record.asked;
  const taken = expiresAt === undefined;
  if (!taken && expiresAt !== NEVER_EXPIRES) {
    const isInForce = isSameRequest && (now() < expiresAt || isGeneratedKey(storedKey));
    return isInForce ? { taken, isProvisional: true } : undefined;
  }
  if (isSameRequest) return { taken, ...(beganAt !== undefined && { beganAt }) };
  const [id, key] = parseStoredKey(storedKey);
  if (isOfEarlierActor(storedDigest, state.actors.get(id))) return undefined;
  const text = `Idempotency key "${key}" was already used for a different request to actor "${id}". Use a unique key for each request.`;
  throw new RpcError('key-already-exists', text);
}
