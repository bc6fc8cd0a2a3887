import { type RecordedValue, toSeconds } from '../../../harness/report/report-data.ts';

/**
 * Counts, over time, the (value, node) pairs for which the value was acknowledged but the node has
 * not received it yet. A node that doesn't have to get the value isn't counted.
 *
 * Each change produces two points with the same time, so the result plots as a step function. `end`
 * and the returned times are in seconds.
 */
export function countMissingOverTime(
  values: readonly RecordedValue[],
  end: number,
): { times: number[]; missingCounts: number[] } {
  const changes = values.flatMap(({ invokedAt, endedAt, outcome, delays, owedTo }) => {
    if (outcome !== 'ok' || endedAt === null) return [];
    return (owedTo?.map((node) => delays[node] ?? null) ?? delays).flatMap((delay) => {
      const receivedAt = delay === null ? Infinity : invokedAt + delay;
      return receivedAt <= endedAt
        ? []
        : [
            { at: endedAt, by: 1 },
            { at: receivedAt, by: -1 },
          ];
    });
  });
  let count = 0;
  const times = [0];
  const missingCounts = [0];
  for (const { at: time, by: delta } of changes.toSorted((a, b) => a.at - b.at)) {
    if (time === Infinity) break;
    times.push(toSeconds(time), toSeconds(time));
    missingCounts.push(count, (count += delta));
  }
  return { times: [...times, end], missingCounts: [...missingCounts, count] };
}
