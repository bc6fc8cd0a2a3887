import type {
  Microseconds,
  RecordedValue,
  ReportData,
} from '../../../harness/report/report-data.ts';

export type Kill = NonNullable<ReportData['values']>['kills'][number];

export const KILLED_NODE_HINT =
  'A killed node counts as missing each value until a message or a read shows that it has the value again.';

/** Returns the first kill of a node that erases what the node had at a time. */
export function findNextKill(
  kills: readonly Kill[],
  node: string,
  at: Microseconds,
): Kill | undefined {
  return kills.find((kill) => kill.node === node && kill.restartedAt > at);
}

/**
 * Returns the periods in which a node is known to have had a value, in order. Each period ends with
 * a kill, or at `Infinity`.
 */
export function listHoldingPeriods(
  { invokedAt, delays, regainedAt }: RecordedValue,
  [index, node]: readonly [number, string],
  kills: readonly Kill[],
): { from: Microseconds; to: Microseconds }[] {
  const delay = delays[index] ?? null;
  if (delay === null) return [];
  const periods = [];
  let lifeEnd = -Infinity;
  for (const from of [invokedAt + delay, ...(regainedAt?.[index] ?? [])]) {
    if (from < lifeEnd) continue;
    const kill = findNextKill(kills, node, from);
    periods.push({ from, to: Math.max(from, kill?.earliest ?? Infinity) });
    lifeEnd = kill?.restartedAt ?? Infinity;
  }
  return periods;
}
