import type { Charts, ChartVersion } from '../../store/charts.ts';
import type { StateElement } from '../outline/machine-outline.ts';
import { isTargetLabel } from '../outline/stored-labels.ts';

export type Version = Omit<ChartVersion, 'after'>;

/**
 * Returns the earlier version that a new one repeats with other inline code. The store recognizes only
 * an exact rollback, but the text of a function depends on its compiler, and `plan` has its own.
 */
export function findRollbackTarget(
  { current, all }: Charts,
  version: Version,
): Version | undefined {
  const [running, stored] = [all[current], Object.values(all)];
  const structure = omitInlineCode(version.chart);
  const isSame = ({ chart }: Version) => omitInlineCode(chart) === structure;
  if (!running || isSame(running) || stored.some(({ chart }) => chart === version.chart))
    return undefined;
  // A module that keeps the entries of the running version continues from it.
  const kept = listEntries(version).filter((entry) => listEntries(running).includes(entry));
  const earlier = stored.findLast(
    (other) => isSame(other) && kept.every((entry) => listEntries(other).includes(entry)),
  );
  return earlier && { chart: earlier.chart, renamed: earlier.renamed };
}

const listEntries = ({ renamed }: Version) =>
  Object.entries(JSON.parse(renamed || '{}')).map((entry) => JSON.stringify(entry));

/** The labels of inline actions also come from the code. */
const omitInlineCode = (chart: string) =>
  JSON.stringify(JSON.parse(chart), (_, value: StateElement | null) =>
    typeof value?.code === 'string'
      ? { ...value, code: undefined, does: value.does.filter(isTargetLabel) }
      : value,
  );
