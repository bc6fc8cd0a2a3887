import { isRpcError } from '../../node/api/rpc-error.ts';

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

/**
 * Returns an idempotency key for the attempts of one call. It ends with the time, so a service can
 * drop it early, and still recognize an attempt that comes too late.
 */
export const generateKey = (now = Date.now()): string =>
  `${GENERATED_KEY_PREFIX}${uniqueId()}.${Math.floor(now)}`;

/** Returns the time in a result of `generateKey`, or `NaN` for any other key. */
export const getKeyTime = (key = ''): number =>
  Number(/^maelstate\.\w{33,}\.(\d+)$/.exec(key)?.[1]);

/**
 * Gives a request a key without a time if the owner refused its generated key as too old, as it does
 * if this process's clock is hours behind. No attempt of the request may be in flight.
 */
export function replaceRefusedKey(body: { type: string; key?: unknown }, error: unknown): boolean {
  const isRefused = isRpcError(error, 'key-already-exists') && getKeyTime(`${body.key}`) >= 0;
  if (isRefused) body.key = uniqueId();
  return isRefused;
}
