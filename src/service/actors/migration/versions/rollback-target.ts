import type { Renamed } from '../../api/machine-module.ts';
import type { Charts, ChartVersion } from '../../store/charts.ts';
import type { StateElement } from '../outline/machine-outline.ts';
import { hasNamedElement } from '../outline/names.ts';
import { isTargetLabel } from '../outline/stored-labels.ts';
import { RenameChain } from './renames.ts';
import { RETAKEN, UNCONFIRMED } from './reused-names.ts';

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

/**
 * The new entries of a rollback name elements of the running version, but the store puts a rollback
 * after the version that it repeats. Returns the entries in that version's names, if they differ. This
 * can't wait until an actor migrates, because the store may have removed the running version by then.
 */
export function rebaseEntries(charts: Charts, version: Version, earlier?: Version) {
  const copies = Object.entries(charts.all).filter(
    ([, { chart }]) => chart === (earlier ?? version).chart,
  );
  const exact = copies.findLast(([, { renamed }]) => renamed === (earlier ?? version).renamed);
  const [base] = exact ?? copies.at(-1) ?? [];
  if (!base || (exact && !earlier)) return undefined;
  const rollback = RenameChain.between(charts, charts.current, +base);
  const kept: Renamed = JSON.parse(charts.all[charts.current]?.renamed || '{}');
  const entries: Renamed = JSON.parse(version.renamed || '{}');
  const rebased: Renamed = {};
  for (const [name, to] of Object.entries(entries)) {
    const old = rollback.follow(name) ?? name;
    if (old === name || kept[name] === to) continue;
    if (old.includes(UNCONFIRMED) && !old.includes(RETAKEN)) continue;
    if (!Object.hasOwn(rebased, name)) rebased[name] = name;
    // An entry that disagrees with the reversal overrides it.
    if (old !== to && hasNamedElement(JSON.parse(version.chart), to ?? old.replace(RETAKEN, '')))
      rebased[old] = to;
  }
  return Object.keys(rebased).length > 0 ? JSON.stringify({ ...entries, ...rebased }) : undefined;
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
