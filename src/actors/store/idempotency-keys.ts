// oxlint-disable-next-line no-restricted-imports -- A digest is deterministic.
import { hash } from 'node:crypto';
import type { VersionedMap } from '../../replication/collections/versioned-map.ts';
import { GENERATED_KEY_PREFIX } from '../../service/common/unique-id.ts';

/*
 * The stored form of an idempotency record. Its key is `[actorId, clientKey]` as JSON, which is
 * unambiguous even though both strings can contain any character. Its value has one of four forms:
 *
 * | Value                | Since store version | Meaning                                       |
 * | -------------------- | ------------------- | --------------------------------------------- |
 * | `true`               | 1                   | A request took effect                         |
 * | `DIGEST`             | 2                   | The request with this digest took effect      |
 * | `!EXPIRES_AT DIGEST` | 3                   | This retried event or `start` had no effect   |
 * | `DIGEST BEGAN_AT`    | 4                   | Like `DIGEST`, plus the actor's creation time |
 *
 * If an event wasn't taken but its step had effects, `EXPIRES_AT` is `NEVER_EXPIRES`, and `BEGAN_AT`
 * follows the digest.
 *
 * Since store version 7, an erasure moves a deleted actor's record to the key `["", DIGEST_OF_KEY]`.
 *
 * Times are in milliseconds since the Unix epoch. The SQL in `postgres/tables/key-table.ts` also
 * recognizes the form of an unhandled event.
 */

/** The value of an idempotency record, in any of its forms. */
export type KeyDigest = string | true;

/** The parts of a `KeyDigest` other than `true`. */
export interface ParsedDigest {
  digest: string;
  /** Set only if no transition handled the event. */
  expiresAt?: number;
  beganAt?: number;
}

/** The idempotency records in the store. Each pair of maps is two generations, and drops the earlier one whole. */
export interface KeysState {
  /** The keys that callers chose or that a retry stored, and all keys from before store version 6. */
  keys: VersionedMap<string, KeyDigest>;
  earlierKeys: VersionedMap<string, KeyDigest>;
  /** Since version 6: the time at which `keys` began. */
  keysSince?: number;
  /** Since version 6: the other keys that start with `GENERATED_KEY_PREFIX`. */
  generatedKeys?: VersionedMap<string, KeyDigest>;
  earlierGeneratedKeys?: VersionedMap<string, KeyDigest>;
  /** The time at which `generatedKeys` began, unless it is the first generation. */
  generatedSince?: number;
  /** No generated key that was stored after this time has been dropped. */
  evictedUntil?: number;
  /** Since version 6: when `forget` last dropped the keys of deleted actors. */
  keysErasedAt?: number | undefined;
}

/** If a key is in several of these maps, the first has its newest record. */
export const GENERATIONS = [
  'generatedKeys',
  'earlierGeneratedKeys',
  'keys',
  'earlierKeys',
] as const;

/**
 * The size at which a generation of keys is full, so the store remembers at least this many
 * generated keys. That is sized to outlast client retries.
 */
export const KEYS_PER_GENERATION = 50_000;

/** Only a stored key whose second element has the prefix contains this, because JSON escapes quotes. */
const GENERATED_KEY_MARK = `,"${GENERATED_KEY_PREFIX}`;

export const isGeneratedKey = (storedKey: string): boolean =>
  storedKey.includes(GENERATED_KEY_MARK);

export const NEVER_EXPIRES = Number.MAX_SAFE_INTEGER;

const UNHANDLED_PREFIX = '!';

export const encodeStoredKey = (actorId: string, clientKey: string): string =>
  JSON.stringify([actorId, clientKey]);

export const parseStoredKey = (key: string): [actorId: string, clientKey: string] =>
  JSON.parse(key);

export const getKeyActorId = (key: string): string => parseStoredKey(key)[0];

/** Stands for the actor in an erased key. No actor has this ID. */
export const ERASED_ID = '';

/** Returns the form of a stored key that reveals neither the actor's ID nor the caller's key. */
export const toErasedKey = (key: string): string =>
  encodeStoredKey(ERASED_ID, hash('sha256', key, 'base64url').slice(0, 22));

/** Returns whether an erasure must retain a record. The time in a generated key exposes a late retry. */
export const outlastsErasure = (key: string, digest: KeyDigest): boolean =>
  !isGeneratedKey(key) &&
  (digest === true || (parseKeyDigest(digest).expiresAt ?? NEVER_EXPIRES) === NEVER_EXPIRES);

/** Returns whether a record belongs to an earlier actor with the same ID. */
export function isOfEarlierActor(digest: KeyDigest, actor: { beganAt?: number | undefined } = {}) {
  const { beganAt } = digest === true ? {} : parseKeyDigest(digest);
  return beganAt !== undefined && actor.beganAt !== undefined && beganAt !== actor.beganAt;
}

/** Returns the prefix of all stored keys of an actor. A comma follows. */
export const getActorKeyPrefix = (actorId: string): string => `[${JSON.stringify(actorId)}`;

/** @param beganAt the actor's creation time, which distinguishes actors that have had the same ID */
export const encodeAppliedDigest = (digest: string, beganAt: number | undefined): string =>
  beganAt === undefined ? digest : `${digest} ${beganAt}`;

export const encodeUnhandledDigest = (digest: string, expiresAt: number): string =>
  `${UNHANDLED_PREFIX}${expiresAt} ${digest}`;

/** Reverses `encodeAppliedDigest` and `encodeUnhandledDigest`. */
export function parseKeyDigest(stored: string): ParsedDigest {
  if (stored.startsWith(UNHANDLED_PREFIX)) {
    const [expiresAt, ...rest] = stored.slice(UNHANDLED_PREFIX.length).split(' ');
    return { ...parseKeyDigest(rest.join(' ')), expiresAt: Number(expiresAt) };
  }
  const [digest = '', beganAt] = stored.split(' ');
  return beganAt === undefined ? { digest } : { digest, beganAt: Number(beganAt) };
}
