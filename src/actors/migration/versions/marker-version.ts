import type { Charts, Version } from '../../store/charts.ts';
import type { StateElement } from '../outline/machine-outline.ts';
import { isRepurposedTimer } from '../outline/pair-elements.ts';
import { reviewVersion } from './rollback-target.ts';

/*
 * In data written before 0.1.0, a timer can continue with both a new delay and its first target. An idle
 * actor can still depend on that, so such an edit blocks an actor only if a marker lies between the
 * actor's version and the current one.
 *
 * A marker is a copy of a new version that is registered just before that version, with a space after
 * its `renamed` text. The store keeps it while an actor needs it. Its entries apply in place of the
 * version's own, so it can also hold the result of `reviewVersion`.
 */

type Timer = StateElement & { path: string };

/** Returns the versions to register, in order, to make `version` current. */
export function listVersionsToRegister(charts: Charts | undefined, version: Version): Version[] {
  if (!charts) return [version];
  const { earlier, entries, past } = reviewVersion(charts, version);
  const renamed = `${JSON.stringify({ ...JSON.parse(version.renamed || '{}'), ...entries })} `;
  const hasMarker = Object.keys(entries).length > 0 || needsMarker(charts, version);
  const own = { ...version, past };
  return [earlier ?? [], hasMarker ? { ...own, renamed } : [], own].flat();
}

/** The store retains the version after each marker, so most deployments must do without one. */
function needsMarker({ current, all }: Charts, { chart, renamed }: Version): boolean {
  const copies = Object.values(all).filter((other) => other.chart === chart);
  const previous = copies.at(-1) ?? all[current];
  if (!previous || copies.some((copy) => copy.renamed === renamed)) return false;
  const before = new Set(
    listTimers(JSON.parse(previous.chart)).map((timer) => JSON.stringify(timer)),
  );
  const edited = listTimers(JSON.parse(chart)).filter(
    (timer) => !before.has(JSON.stringify(timer)),
  );
  // States can be renamed and deployments rolled back, so compare with all timers, in both directions.
  const mayMatch = (a: StateElement, b: StateElement) =>
    (isRepurposedTimer(a, b) || isRepurposedTimer(b, a)) &&
    a.does.some((label) => b.does.includes(label));
  return Object.values(all)
    .flatMap((other) => listTimers(JSON.parse(other.chart)))
    .some((old) => edited.some((next) => mayMatch(old, next)));
}

/** Returns the timers in part of an outline and in its child machines, without their code. */
function listTimers(value: unknown, path = ''): Timer[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, child]): Timer[] =>
    key === 'after' && Array.isArray(child)
      ? child.map(({ name, does }) => ({ path, name, does }))
      : listTimers(child, `${path}.${key}`),
  );
}
