import type { Moment, VersionedMap } from 'maelstate/raft';
import {
  ERASED_ID,
  GENERATIONS,
  getActorKeyPrefix,
  getKeyActorId,
  isOfEarlierActor,
  type KeyDigest,
  type KeysState,
  outlastsErasure,
  toErasedKey,
} from './idempotency-keys.ts';
import { SINCE_VERSION } from './store-versions.ts';

/*
 * A deleted actor's data remains in the Raft logs and in idempotency keys. Two erasure passes
 * remove it within 16 hours. The first pass rewrites the logs, and replaces each key that a caller
 * chose with a digest. The second removes the other keys, which deduplicate retries until then.
 */

/**
 * Minimum time between scheduled erasures, which are expensive because they rewrite all data.
 * `forget` ignores it.
 */
export const INTERVAL_MS = 8 * 3600 * 1000;

/** Delay of the first erasure after a deletion, in milliseconds, so that it covers several deletions. */
const FIRST_PASS_DELAY_MS = 1000;

/** The schedule of erasures, which remove deleted actors from the disks. */
export interface Erasure {
  /** Time of the last erasure in milliseconds since the Unix epoch, or 0 if none has run. */
  doneAt: number;
  dueAt?: number | undefined;
  /** Number of passes that remain. */
  left: number;
  /** Idempotency keys of deleted actors, retained until the next erasure, with the digests of their requests. */
  keys: Record<string, KeyDigest>;
}

export const noErasure: Erasure = { doneAt: 0, left: 0, keys: {} };

interface Erasable extends KeysState {
  actors: VersionedMap<string, object>;
  erasure?: Erasure;
}

/** Schedules two erasure passes after a deletion. An already scheduled pass counts as the first. */
export function scheduleErasure(before = noErasure, now: number): Erasure {
  const { doneAt, dueAt, keys } = before;
  return {
    doneAt,
    dueAt: dueAt ?? Math.max(now + FIRST_PASS_DELAY_MS, doneAt + INTERVAL_MS),
    left: 2,
    keys,
  };
}

/**
 * Applies one erasure pass to the state.
 *
 * @param isFinal Whether to discard the keys of deleted actors now, instead of in the next pass.
 */
export function applyErasure<S extends Erasable>(
  state: S,
  { now, version }: Moment,
  isFinal = false,
): S {
  const { actors, erasure = noErasure } = state;
  const next = { ...state };
  const keepsNewest = version >= SINCE_VERSION.newestRecord;
  // The keys of an actor are adjacent, so only its first key is parsed.
  let last: { prefix: string; actor: object | undefined } | undefined;
  const findActor = (key: string) => {
    if (last && key.startsWith(last.prefix)) return last.actor;
    const id = getKeyActorId(key);
    last = { prefix: getActorKeyPrefix(id), actor: id === ERASED_ID ? {} : actors.get(id) };
    return last.actor;
  };
  const needsDigest = (key: string, digest: KeyDigest) =>
    version >= SINCE_VERSION.erasedKeys &&
    outlastsErasure(key, digest) &&
    (!findActor(key) || isOfEarlierActor(digest, findActor(key)));
  for (const [key, digest] of Object.entries(erasure.keys)) {
    if (!findActor(key) && !needsDigest(key, digest)) continue;
    // The actor ID was reused, or an earlier store version set the key aside.
    if (!keepsNewest) next.earlierKeys = next.earlierKeys.set(key, digest);
    else if (!GENERATIONS.some((name) => state[name]?.has(key)))
      next.keys = next.keys.set(key, digest);
  }
  const deletedKeys = new Map<string, KeyDigest>();
  for (const name of GENERATIONS) {
    next[name]?.forEach((digest, key) => {
      const isRetained = needsDigest(key, digest);
      if (findActor(key) && !isRetained) return;
      next[name] = next[name]?.delete(key) as S['keys'];
      if (isRetained) next[name] = next[name].set(toErasedKey(key), digest);
      else if (!(keepsNewest && deletedKeys.has(key))) deletedKeys.set(key, digest);
    });
  }
  if (isFinal && erasure.left > 0 && version >= SINCE_VERSION.keyRetention) next.keysErasedAt = now;
  const left = isFinal ? 0 : Math.max(0, erasure.left - 1);
  next.erasure = {
    doneAt: Math.max(now, erasure.doneAt + 1),
    ...(left > 0 && { dueAt: now + INTERVAL_MS }),
    left,
    keys: isFinal ? {} : Object.fromEntries(deletedKeys),
  };
  return next;
}
