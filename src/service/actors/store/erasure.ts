import type { VersionedMap } from '../../../replication/collections/versioned-map.ts';
import { getKeyActorId, type KeyDigest } from './idempotency-keys.ts';

/*
 * A deleted actor's data remains in the Raft logs and in idempotency keys. Two erasure passes
 * remove it within 16 hours. The first pass rewrites the logs. The second removes the idempotency
 * keys, which deduplicate retries until then.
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

interface Erasable {
  actors: VersionedMap<string, object>;
  keys: VersionedMap<string, KeyDigest>;
  earlierKeys: VersionedMap<string, KeyDigest>;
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
export function applyErasure<S extends Erasable>(state: S, now: number, isFinal = false): S {
  const { actors, erasure } = state;
  let { keys, earlierKeys } = state;
  const isActorDeleted = (key: string) => !actors.has(getKeyActorId(key));
  const before = erasure?.keys ?? {};
  for (const [key, digest] of Object.entries(before)) {
    if (!isActorDeleted(key)) earlierKeys = earlierKeys.set(key, digest); // The actor ID was reused.
  }
  const deletedKeys: [string, KeyDigest][] = [];
  for (const [key, digest] of keys.entries()) {
    if (!isActorDeleted(key)) continue;
    keys = keys.delete(key);
    deletedKeys.push([key, digest]);
  }
  for (const [key, digest] of earlierKeys.entries()) {
    if (!isActorDeleted(key)) continue;
    earlierKeys = earlierKeys.delete(key);
    deletedKeys.push([key, digest]);
  }
  const left = isFinal ? 0 : Math.max(0, (erasure?.left ?? 0) - 1);
  return {
    ...state,
    keys,
    earlierKeys,
    erasure: {
      doneAt: Math.max(now, (erasure?.doneAt ?? 0) + 1),
      ...(left > 0 && { dueAt: now + INTERVAL_MS }),
      left,
      keys: isFinal ? {} : Object.fromEntries(deletedKeys),
    },
  };
}
