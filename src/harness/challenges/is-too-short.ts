import { isClient } from '../cluster/network/network.ts';
import { NANOSECONDS_PER_SECOND } from '../cluster/time/clock.ts';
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

/**
 * Returns whether a test that needs replication had faults throughout, and no message that could
 * replicate data arrived while clients could observe it.
 */
export function isTooShort({ options, schedule, loadBeganAt, messages }: SavedRunRecord): boolean {
  const { nodeCount, timeLimit } = options;
  const { isShared, hasFinalOperations } = resolveTestWorkload(options);
  if (!isShared || nodeCount < 2 || !hasNoGap(schedule, timeLimit)) return false;
  const end = hasFinalOperations ? Infinity : loadBeganAt + timeLimit * NANOSECONDS_PER_SECOND;
  const canStoreData = (id: string) => !isClient(id) && id !== 'lin-tso';
  const ids = new Set<number>();
  for (const line of messages()) {
    if (line.time >= end) break;
    if (line.type === 'recv') {
      if (ids.has(line.id)) return false;
    } else if (line.time > loadBeganAt && line.src !== line.dest) {
      if (canStoreData(line.src) && canStoreData(line.dest)) ids.add(line.id);
    }
  }
  return true;
}
