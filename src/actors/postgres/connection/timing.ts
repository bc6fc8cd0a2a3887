import { setTimeout as delay } from 'node:timers/promises';
import { TransientError } from './database-error.ts';
import { waitAtMost } from '../../../service/common/sleep.ts';

/** Resolves after a time, or as soon as the signal is aborted. */
export const sleep = (ms: number, signal: AbortSignal): Promise<void> =>
  delay(ms, undefined, { signal }).catch(() => {});

/** Lets one idle loop sleep until it has work. A `wake` call while the loop is busy has no effect. */
export class IdleTimer {
  wake = (): void => {};

  sleep(maxMs: number): Promise<void> {
    return waitAtMost(new Promise<void>((resolve) => (this.wake = resolve)), maxMs, () => {});
  }
}

export class TimeoutError extends TransientError {}

/** @throws TimeoutError if the promise doesn't settle in time. The work behind it continues. */
export function withTimeout<T>(promise: Promise<T>, timeoutMs: number): Promise<T> {
  return new Promise((resolve, reject) => {
    // After a blocked event loop, `setImmediate` lets a response that has already arrived win.
    const expire = () =>
      setImmediate(() => reject(new TimeoutError(`timed out after ${Math.round(timeoutMs)} ms`)));
    const timer = setTimeout(expire, timeoutMs);
    promise.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
