import { type MapEntry, TICKS_PER_MS } from '../crdts/map-entries.ts';
import type { Incoming } from '../protocol/messages.ts';
import { assignChanges, type Enqueue } from '../machine/context.ts';
import type { MapContext } from './map-context.ts';

const ADVICE = 'Synchronize the clocks of all nodes, and keep ttlMs far above their difference.';

/** Returns the lifetime in whole milliseconds, which is the resolution of the system clock. */
function getMaxErrorMs({ log }: MapContext): number {
  return Math.ceil(log.values.ttlMs ?? Infinity);
}

const formatSeconds = (ms: number) => `${Math.round(Math.abs(ms)) / 1000} s`;

/** Warns if the system clock of an expiring map has jumped by more than a lifetime. */
export function checkOwnClock(context: MapContext, enqueue: Enqueue): void {
  const { now, nodeId } = context;
  const { expiryClock, clockOffsetMs = 0 } = context.map;
  if (!expiryClock) return;
  const offsetMs = expiryClock() - now();
  const jumpMs = offsetMs - clockOffsetMs;
  if (Math.abs(jumpMs) <= getMaxErrorMs(context)) return;
  assignChanges(enqueue, { map: { clockOffsetMs: offsetMs } });
  const [direction, effect] = jumpMs > 0 ? ['ahead', 'early'] : ['back', 'late'];
  const text = `The system clock of ${nodeId} has jumped ${direction} by ${formatSeconds(jumpMs)}, which is more than ttlMs, so keys can expire ${effect}. ${ADVICE}`;
  enqueue.emit({ type: 'log', text, level: 'warning' });
}

/** Warns once for each writer whose entry, or write in a state, is more than a lifetime in the future. */
export function checkPeerClocks(
  context: MapContext,
  news: Incoming['body']['news'],
  enqueue: Enqueue,
): void {
  const { expiryClock, skewedOrigins = [] } = context.map;
  if (!expiryClock || !news) return;
  const [nowMs, maxErrorMs] = [expiryClock(), getMaxErrorMs(context)];
  for (const entry of news.flatMap(({ values, mapState }) => mapState?.entries ?? values)) {
    // The entries of a state aren't validated until the state is complete.
    const { time, by } = Object(entry) as MapEntry;
    const aheadMs = time / TICKS_PER_MS - nowMs;
    if (!(aheadMs > maxErrorMs) || skewedOrigins.includes(by)) continue;
    assignChanges(enqueue, { map: { skewedOrigins: [...skewedOrigins, by] } });
    const text = `A write by ${by} is ${formatSeconds(aheadMs)} ahead of the system clock of ${context.nodeId}, which is more than ttlMs, so nodes can lose keys or disagree about them. ${ADVICE}`;
    return enqueue.emit({ type: 'log', text, level: 'warning' });
  }
}
