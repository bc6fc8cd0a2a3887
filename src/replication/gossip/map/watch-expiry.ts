import type { MapLog } from '../crdts/replicated-values.ts';
import { checkOwnClock } from './check-clocks.ts';
import { assignChanges, type Enqueue, sendsRounds } from '../machine/context.ts';
import { applyUpdate } from '../machine/apply-update.ts';
import { trackLogMemory } from '../storage/log-memory.ts';
import type { MapContext } from './map-context.ts';
import { forgetExpiredKeys } from './map-storage.ts';

const EXPIRY_TIMER_ID = 'keys.expired';

/** The timer fires only at multiples of this time, so that keys with similar ages share one event. */
const EXPIRY_INTERVAL_MS = 50;

/** Starts the timer for the oldest key of an expiring map, unless it already fires in time. */
export function watchExpiry(context: MapContext, log: MapLog, enqueue: Enqueue): void {
  const { expiryClock, expiryTimerAt } = context.map;
  if (!expiryClock) return;
  checkOwnClock(context, enqueue);
  const dueMs = Math.ceil(log.values.nextExpiryMs / EXPIRY_INTERVAL_MS) * EXPIRY_INTERVAL_MS;
  if (dueMs === Infinity) return;
  const delay = Math.max(0, Math.ceil(dueMs - expiryClock()));
  // Timers use the monotonic clock, so this also notices that the system clock has jumped ahead.
  const firesAt = context.now() + delay;
  if (expiryTimerAt !== undefined) {
    if (expiryTimerAt < firesAt + EXPIRY_INTERVAL_MS / 2) return;
    enqueue.cancel(EXPIRY_TIMER_ID);
  }
  assignChanges(enqueue, { map: { expiryTimerAt: firesAt } });
  enqueue.raise({ type: 'keys.expired' }, { id: EXPIRY_TIMER_ID, delay });
}

/** Handles the timer. */
export function expireKeys(before: MapContext, enqueue: Enqueue): void {
  const context = { ...before, map: { ...before.map, expiryTimerAt: undefined } };
  enqueue.assign({ map: context.map });
  const update = forgetExpiredKeys(context, sendsRounds(context) ? context.sentLog : context.log);
  applyUpdate(context, trackLogMemory(context, update, []), enqueue);
}
