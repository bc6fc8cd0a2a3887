import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import type { Log } from '../../node/api/log.ts';

/* An application's tests can fake the global timers. That doesn't affect `node:timers/promises`. */

/** Like `setImmediate`. With fake timers, it runs when they advance or the event loop turns. */
export function soon(callback: () => void): void {
  let hasRun = false;
  const run = () => {
    if (hasRun) return;
    hasRun = true;
    callback();
  };
  setImmediate(run);
  void nextTurn().then(run);
}

/** An XState clock that fake timers don't stop. */
export const realClock = {
  setTimeout(callback: () => void, ms: number): AbortController {
    const timer = new AbortController();
    delay(ms, undefined, timer).then(callback, () => {});
    return timer;
  },
  clearTimeout: (timer: AbortController) => timer.abort(),
};

/**
 * Warns if no global timer fires within a second. Call it for a service that can't work without them.
 *
 * @param closing Ends the check, so that it leaves no timer, and doesn't log after the test has ended.
 */
export async function warnIfTimersAreStopped(log: Log, closing: AbortSignal): Promise<void> {
  let hasFired = false;
  const timer = setTimeout(() => (hasFired = true));
  closing.addEventListener('abort', clearTimeout.bind(null, timer));
  await delay(1000, undefined, { ref: false });
  if (hasFired || closing.aborted) return;
  log(
    'Requests wait for timers that are faked and have not advanced. Advance them while you await a request, as with vi.useFakeTimers({ shouldAdvanceTime: true }) or jest.useFakeTimers({ advanceTimers: true }).',
    'warning',
  );
}
