import { getOldestMs } from '../crdts/map-entries.ts';
import type { MapLog } from '../crdts/replicated-values.ts';
import { eraseThrough, MAX_HISTORY_MS } from './map-storage.ts';
import { assignChanges, type Enqueue, getLinkId } from '../machine/context.ts';
import { applyUpdate } from '../machine/apply-update.ts';
import type { HistoryCheck, MapContext } from './map-context.ts';

/*
 * A deleted, replaced, or expired value remains in a map's entries, which a service therefore replaces
 * with the map's state within an hour.
 *
 * A node checks its map at intervals while the map holds a value that no read can return. One long
 * timer would miss old entries that arrive after a partition, and the time that a host was suspended.
 * An erasure drops the entries that the previous check saw, so that the peers have had time to get them.
 */

/** The entries may be overdue on arrival, so the first check comes soon. */
const FIRST_CHECK_MS = 5000;

/** This also limits the rate of snapshots if a wrong clock makes every entry look overdue. */
const CHECK_INTERVAL_MS = 2 * 60_000;

/** The age comes from timestamps, so that neither a restart nor a new node extends it. */
const hasOverdueEntries = (log: MapLog, nowMs: number) =>
  nowMs - getOldestMs(log.toJSON()) >= MAX_HISTORY_MS;

function scheduleCheck(
  log: MapLog,
  check: Pick<HistoryCheck, 'dueAt' | 'followsErasure'>,
  delay: number,
  enqueue: Enqueue,
): void {
  const { replaced } = log.values.weights;
  assignChanges(enqueue, { map: { nextCheck: { ...check, version: log.version(), replaced } } });
  enqueue.raise({ type: 'history.aged' }, { id: 'history.aged', delay });
}

const erasesHistory = ({ mode, map }: MapContext) => mode.erasesHistory && map.generations;

/** Starts the checks if an update leaves a service's map with something to erase. */
export function watchHistory(
  context: MapContext,
  changes: Partial<MapContext>,
  enqueue: Enqueue,
): void {
  if (context.map.nextCheck || !erasesHistory(context)) return;
  const { erasedWeight = context.map.erasedWeight ?? 0, staged } = changes.map ?? {};
  const log = changes.latestLog ?? context.latestLog;
  if (log.values.weights.replaced <= erasedWeight && !staged) return;
  const dueAt = context.now() + MAX_HISTORY_MS;
  scheduleCheck(log, { dueAt, followsErasure: false }, FIRST_CHECK_MS, enqueue);
}

/** Erases overdue values at the start, before any peer can get them. */
export function eraseRestoredHistory(context: MapContext, enqueue: Enqueue): void {
  if (!erasesHistory(context)) return;
  const { now, wallClock = now, latestLog: log } = context;
  const { replaced } = log.values.weights;
  if (replaced > 0 && hasOverdueEntries(log, wallClock()))
    applyUpdate(context, eraseThrough(context, log.version(), replaced), enqueue);
  else if (context.map.owesSnapshot) applyUpdate(context, eraseThrough(context, {}, 0), enqueue);
}

/** Handles the timer, and erases the history if that is due. */
export function checkHistory(context: MapContext, enqueue: Enqueue): void {
  const { now, wallClock = now, latestLog: log } = context;
  const { nextCheck: check, erasedWeight = 0, staged } = context.map;
  if (!check) return;
  // By now, the synced log has dropped the entries too, so no link takes a new backlog from them.
  if (check.followsErasure) {
    enqueue.assign({ sentLog: context.log });
    for (const { id } of context.peers)
      enqueue.sendTo(getLinkId(id), { type: 'log.changed', log: context.log, isErased: true });
  }
  const isAbandoned = staged?.entries && now() - staged.progressedAt >= CHECK_INTERVAL_MS;
  if (isAbandoned) assignChanges(enqueue, { map: { staged: undefined } });

  const isDue =
    check.replaced > erasedWeight && (now() >= check.dueAt || hasOverdueEntries(log, wallClock()));
  const dueAt = isDue ? now() + MAX_HISTORY_MS : check.dueAt;
  if (log.values.weights.replaced <= erasedWeight && !staged)
    assignChanges(enqueue, { map: { nextCheck: undefined } });
  else scheduleCheck(log, { dueAt, followsErasure: isDue }, CHECK_INTERVAL_MS, enqueue);
  if (isDue) applyUpdate(context, eraseThrough(context, check.version, check.replaced), enqueue);
}
