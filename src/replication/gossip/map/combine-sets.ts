import type { Body, Json } from 'maelstate';
import { weighWrite } from '../crdts/weights.ts';
import { hasRoom } from '../storage/log-limit.ts';
import type { MapContext } from './map-context.ts';

/** The weight at which a combined write takes no more keys. An entry can't be split across messages. */
const MAX_BYTES = 100_000;

/** The field of a `set` request that holds the writes of several calls. No message can have it. */
export const COMBINED = Symbol.for('maelstate.combined');

export type CombinedSet = Body & { [COMBINED]?: [key: string, value: Json][] };

/**
 * Turns the `set` requests of one process into as few as possible, each of which becomes one transition
 * and one entry. The result of each request applies to its `count` calls.
 */
export function* combineSets(
  requests: readonly Body[],
  getContext: () => MapContext,
): Generator<{ body: Body; count: number }> {
  for (let next = 0; next < requests.length;) {
    const body = requests[next]!;
    const writes: [string, Json][] = [];
    let bytes = next + 1 < requests.length && canCombine(getContext()) ? 0 : Infinity;
    for (let index = next; index < requests.length; index++) {
      const { key, value } = requests[index] as Body & { key: unknown; value: Json };
      if (typeof key !== 'string' || (bytes += weighWrite(key, value)) > MAX_BYTES) break;
      writes.push([key, value]);
    }
    const count = Math.max(1, writes.length);
    yield { body: count > 1 ? { ...body, [COMBINED]: writes } : body, count };
    next += count;
  }
}

/**
 * The writes of an entry share one result and one timestamp. So the map must accept each of them, and no
 * key may have a timestamp from a clock that is ahead, which would spread to the other keys.
 */
function canCombine(context: MapContext): boolean {
  const { latestLog, now, wallClock = now } = context;
  return hasRoom(context, 2 * MAX_BYTES) && !latestLog.values.isAheadOf(wallClock());
}
