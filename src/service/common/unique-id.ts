import { isRpcError, type RpcError } from '../../node/api/rpc-error.ts';
import { getDetailsField } from '../../node/wire/error-details.ts';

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
 * Returns an idempotency key for the attempts of one call. It ends with the service's time, so the
 * service can drop it early, and still recognize an attempt that comes too late.
 */
export const generateKey = (now = Date.now()): string =>
  `${GENERATED_KEY_PREFIX}${uniqueId()}.${Math.floor(now)}`;

/** Returns the time in a result of `generateKey`, or `NaN` for any other key. */
export const getKeyTime = (key = ''): number =>
  Number(/^maelstate\.\w{33,}\.(\d+)$/.exec(key)?.[1]);

/** How far a key's time can be from the owner's clock when the first attempt arrives. */
export const KEY_TOLERANCE_MS = 10_000;

const MAX_REPLACED_KEYS = 3;

/** Ends the text of a rejection. The last release reads only this text, and sends and forwards no `details`. */
export const formatRejection = (key: unknown, now: number | ''): string =>
  `Key ${key} was rejected at ${now}`;

/**
 * Returns the owner's time if the error rejects this key for its time, or else `NaN`. No machine's
 * error can be mistaken for a rejection, because a machine doesn't know the key.
 */
export function getRejectionTime(key: unknown, error: unknown): number {
  if (!isRpcError(error)) return NaN;
  const { details } = getDetailsField(error);
  if (details) return details['rejected_key'] === key ? Number(details['now']) : NaN;
  return parseInt(error.message.split(formatRejection(key, ''))[1] ?? '');
}

/** Gives generated keys the service's time, which it learns from the owner's rejections. */
export class KeyClock {
  #offsetMs = 0;

  generateKey(): string {
    return generateKey(Date.now() + this.#offsetMs);
  }

  /** Calls `send`, and calls it again with a new key in `body` if no attempt with a rejected key can apply. */
  async run<T>(body: { type: string; key?: unknown }, send: () => Promise<T>): Promise<T> {
    if (this.#offsetMs !== 0 && getKeyTime(`${body.key}`) >= 0) body.key = this.generateKey();
    for (let replaced = 0; ; replaced++) {
      const [date, tick] = [Date.now(), performance.now()];
      try {
        return await send();
      } catch (error) {
        const now = getRejectionTime(body.key, error);
        if (Number.isNaN(now)) throw error;
        this.#offsetMs = now - Date.now();
        // One clock can be set back, the other can miss a suspension, and a test can freeze both.
        const elapsedMs = Math.max(Date.now() - date, performance.now() - tick) || Infinity;
        // A rejected retry is final too if its key was already too old when the first attempt left.
        const wasNeverValid = getKeyTime(`${body.key}`) + KEY_TOLERANCE_MS < now - elapsedMs;
        if (replaced === MAX_REPLACED_KEYS || !((error as RpcError).isDefinite || wasNeverValid))
          throw error;
        body.key = generateKey(now);
      }
    }
  }
}
