import { type RecordedValue, toSeconds } from '../../../harness/report/report-data.ts';
import { type Kill, listHoldingPeriods } from '../propagation/holding-periods.ts';

/**
 * Counts, over time, the (value, node) pairs for which the value was acknowledged but the node has
 * not received it yet, or has been killed since. A node that doesn't have to get the value isn't
 * counted.
 *
 * Each change produces two points with the same time, so the result plots as a step function. `end`
 * and the returned times are in seconds.
 */
export function countMissingOverTime(
  { list, kills }: { list: readonly RecordedValue[]; kills: readonly Kill[] },
  nodes: readonly string[],
  end: number,
): { times: number[]; missingCounts: number[] } {
  const changes = new Map<number, number>();
  const addChange = (at: number, by: number) => changes.set(at, (changes.get(at) ?? 0) + by);
  for (const value of list) {
    const { endedAt, outcome, owedTo } = value;
    if (outcome !== 'ok' || endedAt === null) continue;
    for (const node of nodes.entries()) {
      if (owedTo && !owedTo.includes(node[0])) continue;
      addChange(endedAt, 1);
      for (const { from, to } of listHoldingPeriods(value, node, kills)) {
        addChange(Math.max(from, endedAt), -1);
        addChange(Math.max(to, endedAt), 1);
      }
    }
  }
  let count = 0;
  const times = [0];
  const missingCounts = [0];
  for (const [time, delta] of [...changes].toSorted(([a], [b]) => a - b)) {
    if (time === Infinity || delta === 0) continue;
    times.push(toSeconds(time), toSeconds(time));
    missingCounts.push(count, (count += delta));
  }
  return { times: [...times, end], missingCounts: [...missingCounts, count] };
}
