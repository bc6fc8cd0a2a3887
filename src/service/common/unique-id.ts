/**
 * Random suffix, generated once because generating it adds about 10% to the cost of an event.
 * `crypto.randomUUID` is unavailable on pages served without HTTPS.
 */
let randomSuffix: string | undefined;
let count = 0;

/** Returns a globally unique ID. */
export function uniqueId(): string {
  randomSuffix ??= Array.from(crypto.getRandomValues(new Uint32Array(4)), (number) =>
    number.toString(16).padStart(8, '0'),
  ).join('');
  // The counter comes first because nodes sort IDs, and an early difference makes comparisons
  // faster.
  return `${(count++).toString(36)}${randomSuffix}`;
}

/** Starts a key that a client or a node generated for its own retries. No caller can send it again. */
export const GENERATED_KEY_PREFIX = 'maelstate.';

/** Returns an idempotency key for the retries of one call, which a service needs to retain only briefly. */
export const generateKey = (): string => GENERATED_KEY_PREFIX + uniqueId();
