import type { EndpointId } from 'maelstate';
import { hasDroppedSince, parseMapState, parseStreamedState } from '../crdts/map-state.ts';
import { covers } from '../crdts/replicated-log.ts';
import { type MapLog, raiseToClock } from '../crdts/replicated-values.ts';
import { assignChanges, type Enqueue, sendsRounds, type ValueRules } from '../machine/context.ts';
import type { StatePart } from '../protocol/messages.ts';
import { type Addition, NO_ADDITION } from '../storage/storage-state.ts';
import { checkPeerClocks } from './check-clocks.ts';
import { checkHistory, eraseRestoredHistory, watchHistory } from './erase-history.ts';
import type { MapContext } from './map-context.ts';
import { estimateMap, estimateMapGrowth } from './map-memory.ts';
import { appendMapState, appendToMap, atCurrentTime, restoreMap } from './map-storage.ts';
import { getMapStatus, stagePart } from './staged-state.ts';
import { expireKeys, watchExpiry } from './watch-expiry.ts';

const timers = { 'keys.expired': expireKeys, 'history.aged': checkHistory };

/** The rules of a `lastWriterWins` map: clocks, expiry, dropped history, and state transfers. */
export const mapRules: ValueRules<MapContext> = {
  restore: restoreMap,
  atCurrentTime,
  append: appendToMap,
  receivePart,
  estimateLog: estimateMap,
  estimateGrowth: estimateMapGrowth,
  start: eraseRestoredHistory,
  prepareWrite: ({ latestLog, now, wallClock = now }) => raiseToClock(latestLog, wallClock),
  checkRanges: checkPeerClocks,
  getStatus: getMapStatus,
  loadState(context, streamed) {
    const state = parseStreamedState(streamed);
    return state && appendMapState(context, state);
  },
  recordLog,
  updateTimers(context, changes, enqueue) {
    watchExpiry(context, changes.latestLog ?? context.latestLog, enqueue);
    watchHistory(context, changes, enqueue);
  },
  handleTimer: (context, { type }, enqueue) => timers[type](context, enqueue),
  // A partial state would make this node reject the state of its next hub for several seconds.
  changeMembers: ({ map }, members) =>
    map.staged?.entries && !members.has(map.staged.src)
      ? { map: { ...map, staged: undefined } }
      : {},
  hasExpiringKeys: ({ map }) => map.expiryTimerAt !== undefined,
  // Without peers, each write simply replaces the one before it, and the built-in value shows no
  // timestamp to a handler. The time also matters while a key will expire, or a value awaits erasure.
  hasTimedWrites: ({ map, nodeIds }) =>
    nodeIds.length > 1 || !map.generations || (map.expiryTimerAt ?? map.nextCheck) !== undefined,
};

/** After the last part, this merges the whole state in one step, so that no reader sees half of a change. */
function receivePart(node: MapContext, src: EndpointId, part: StatePart): Addition {
  const staged = stagePart(node, src, part);
  if (!staged) return NO_ADDITION;
  if (staged.entries.length < staged.total) return { ...NO_ADDITION, changes: { map: { staged } } };

  const state = parseMapState({ ...staged, entries: staged.entries.toJSON() });
  if (staged.entries.length > staged.total || !state) {
    const text = `Ignoring a damaged map from ${src}, which may send it again. If this repeats, restart ${src}.`;
    const emitted = [{ type: 'log', text, level: 'warning' } as const];
    return { ...NO_ADDITION, changes: { map: { staged: undefined } }, emitted, isDamaged: true };
  }
  const addition = appendMapState(node, state);
  const map = { staged: node.hasDisk ? { ...staged, entries: undefined } : undefined };
  return { ...addition, changes: { ...addition.changes, map } };
}

function recordLog(context: MapContext, log: MapLog, enqueue: Enqueue): boolean {
  const { staged, expiryClock } = context.map;
  const isSameSize = log.size === context.log.size;
  // `sentLog` would keep dropped entries in memory until a round, which may never come.
  const hasDropped = hasDroppedSince(log, context.log);
  if (hasDropped) enqueue.assign({ sentLog: log });
  // The staged state has been synced, or entries from elsewhere have made it obsolete.
  if (staged && covers(log, staged.version)) assignChanges(enqueue, { map: { staged: undefined } });
  if (!expiryClock || hasDropped || !isSameSize) return true;
  // Links aren't told about expiry, because each event restarts the timers with which they notice a
  // silent peer. They get the smaller map with their peer's next message.
  if (!context.hasUnsentEntries || !sendsRounds(context)) enqueue.assign({ sentLog: log });
  return false;
}
