import type { Renamed } from '../../api/machine-module.ts';
import type { Charts, ChartVersion, Version } from '../../store/charts.ts';
import type { MachineOutline, StateElement } from '../outline/machine-outline.ts';
import { filterEntries, hasNamedElement, subtract } from '../outline/names.ts';
import { isRepurposedTimer } from '../outline/pair-elements.ts';
import {
  addFormerNames,
  encodeFormerNames,
  readFormerNames,
  restoreFormerNames,
  revertFormerNames,
} from './former-names.ts';
import { findState } from './merged-states.ts';
import { isMarker, RenameChain } from './renames.ts';
import { findAmbiguousNames, RETAKEN, UNCONFIRMED } from './reused-names.ts';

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
  const current = charts?.all[charts.current];
  if (!charts || !current) return [version];
  // A marker is current if the leader changed before it registered the marker's version.
  const isReviewed = isMarker(current.renamed) || current.renamed === version.renamed;
  if (current.chart === version.chart && isReviewed) return [version];
  const { entries, past } = reviewVersion(charts, version);
  const renamed = `${JSON.stringify({ ...parseEntries(version), ...entries })} `;
  const hasMarker = Object.keys(entries).length > 0 || needsMarker(charts, version);
  const own = { ...version, past };
  return hasMarker ? [{ ...own, renamed }, own] : [own];
}

const parseEntries = ({ renamed }: Version): Renamed => JSON.parse(renamed || '{}');

/**
 * Returns the entries that override a new version's entries, and the next value of `Charts.past`. This
 * can't wait until an actor migrates, because the store may have removed the running version by then.
 */
function reviewVersion(charts: Charts, version: Version) {
  const { all, current } = charts;
  const copies = Object.entries(all).filter(([, { chart }]) => chart === version.chart);
  const existing = copies.find(([, { renamed }]) => renamed === version.renamed);
  // The store returns to this version, or puts the new version after it.
  const [number, base] = existing ?? copies.at(-1) ?? [current, all[current] as ChartVersion];
  const rollback = RenameChain.between(charts, current, +number);
  const names = revertFormerNames(readFormerNames(charts), rollback);
  if (existing) return { entries: {}, past: encodeFormerNames(names) };

  const [before, own] = [parseEntries(base), parseEntries(version)];
  const to: MachineOutline = JSON.parse(version.chart);
  // An entry for an unconfirmed name describes an earlier version. See `parseVersions`.
  const isUnanswered = (name: string) =>
    !copies.some(([, copy]) => parseEntries(copy)[name]?.endsWith(UNCONFIRMED));
  const news = subtract(subtract(own, parseEntries(all[current] as ChartVersion)), before);
  const rebased = rebaseEntries(rollback, filterEntries(news, isUnanswered), to);
  const renamed = { ...own, ...rebased };
  const added = { ...subtract(own, before), ...rebased };
  const deployment = { from: JSON.parse(base.chart), to, before, renamed, added };
  const forward = { ...deployment, added: filterEntries(added, isUnanswered) };
  const pending = findAmbiguousNames(names, forward);
  const applied = filterEntries(added, (name) => !Object.hasOwn(pending, name));
  const next = restoreFormerNames(addFormerNames(names, applied), deployment);
  return { entries: { ...rebased, ...pending }, past: encodeFormerNames(next) };
}

/**
 * The new entries of a rollback name elements of the running version, but the store puts a rollback
 * after the version that it repeats. Returns the entries in that version's names, if they differ.
 */
function rebaseEntries(rollback: RenameChain, added: Renamed, next: MachineOutline): Renamed {
  const rebased: Renamed = {};
  for (const [name, to] of Object.entries(added)) {
    const old = rollback.follow(name) ?? name;
    const isUnknown = old.includes(UNCONFIRMED) && !old.includes(RETAKEN);
    if (old === name || (isUnknown && !hasNamedElement(next, name))) continue;
    if (!Object.hasOwn(rebased, name)) rebased[name] = name;
    // A key that the version doesn't have would be a late entry for a timer or invocation.
    const isValid = findState(next, to ?? '') || hasNamedElement(next, old.replace(RETAKEN, ''));
    // An entry overrides a reversal with another result.
    if (old !== to && !isUnknown && isValid) rebased[old] = to;
  }
  return rebased;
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
