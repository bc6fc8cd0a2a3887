import type { Level } from '../../../node/api/log.ts';
import type { HostEnvironment } from './host-environment.ts';
import { memoize } from '../../../node/wire/memoize.ts';

const MAX_LINES_PER_WINDOW = 10;
const WINDOW_MS = 3600 * 1000;
/** Keys can contain data, so the oldest window is forgotten beyond this number. */
const MAX_WINDOWS = 1000;

/** The current rate-limit window for each key, tracked separately for each logger. */
const getWindows = memoize(
  (_logger: object) => new Map<string, { since: number; times: number }>(),
);

/**
 * Logs a message about an actor, at most 10 times per hour for each distinct `key`. One bug can
 * trigger the same message in thousands of actors.
 */
export function logRateLimited(
  { logActor, now }: Pick<HostEnvironment, 'logActor' | 'now'>,
  actorId: string,
  message: string,
  level: Level,
  key = message,
): void {
  const windows = getWindows(logActor);
  let window = windows.get(key);
  if (!window || now() - window.since > WINDOW_MS) window = { since: now(), times: 0 };
  const times = ++window.times;
  const [oldest = key] = windows.set(key, window).keys();
  if (windows.size > MAX_WINDOWS) windows.delete(oldest);
  if (times <= MAX_LINES_PER_WINDOW) logActor(actorId, message, level);
  else if (times === MAX_LINES_PER_WINDOW + 1)
    logActor(`${actorId} and others`, `${message} (suppressing repeats for up to 1 hour)`, level);
}
