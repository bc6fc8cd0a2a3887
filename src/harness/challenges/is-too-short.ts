import { isClient } from '../cluster/network/network.ts';
import type { Nanoseconds } from '../cluster/time/clock.ts';
import type { Fault } from '../faults/fault.ts';
import type { SavedRunRecord } from '../results/saved-run.ts';
import { resolveTestWorkload } from '../runner/test-options.ts';

/** Returns whether a fault is active at every moment until the time limit. */
export function hasNoGap(schedule: readonly Fault[], timeLimit: number): boolean {
  let end = 0;
  for (const fault of schedule.toSorted((a, b) => a.from - b.from)) {
    const cutsNothing = 'cuts' in fault && Object.values(fault.cuts).flat().length === 0;
    if (fault.from <= end && !cutsNothing) end = Math.max(end, fault.to);
  }
  return end >= timeLimit;
}

/** Returns when the faults started and ended. In real time, timers are a few milliseconds off. */
function findFaultSpan({ loadBeganAt, events }: SavedRunRecord): [Nanoseconds, Nanoseconds] {
  let [start, end] = [Infinity, 0];
  for (const { process, f, time } of events()) {
    if (process !== 'nemesis') continue;
    if (f.startsWith('start-')) start = Math.min(start, time);
    end = time;
  }
  return [loadBeganAt + start, loadBeganAt + end];
}

/**
 * Returns whether a test that needs replication had faults throughout, and no message that could
 * replicate data arrived while clients could observe it.
 */
export function isTooShort(run: SavedRunRecord): boolean {
  const { options, schedule, messages } = run;
  const { nodeCount, timeLimit } = options;
  const { isShared, hasFinalOperations } = resolveTestWorkload(options);
  if (!isShared || nodeCount < 2 || !hasNoGap(schedule, timeLimit)) return false;
  const [start, healedAt] = findFaultSpan(run);
  const end = hasFinalOperations ? Infinity : healedAt;
  const canStoreData = (id: string) => !isClient(id) && id !== 'lin-tso';
  const ids = new Set<number>();
  for (const line of messages()) {
    if (line.time >= end) break;
    if (line.type === 'recv') {
      if (ids.has(line.id)) return false;
    } else if (line.time > start && line.src !== line.dest) {
      if (canStoreData(line.src) && canStoreData(line.dest)) ids.add(line.id);
    }
  }
  return true;
}
