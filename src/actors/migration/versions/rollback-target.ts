import type { Renamed } from '../../api/machine-module.ts';
import type { Charts, Version } from '../../store/charts.ts';
import type { MachineOutline } from '../outline/machine-outline.ts';
import {
  applyRenames,
  filterEntries,
  hasNamedElement,
  hasStableName,
  subtract,
} from '../outline/names.ts';
import { findState } from './merged-states.ts';
import {
  addPastVersion,
  describeVersion,
  findName,
  getOrigin,
  isFreedOrigin,
  moveOrigins,
  type PastVersion,
  retainOrigins,
} from './past-versions.ts';
import { isMarker, RenameChain } from './renames.ts';
import { findUndoneEntries, RETAKEN, UNCONFIRMED } from './reused-names.ts';

type OutlinedVersion = PastVersion & { outline: MachineOutline };

const intersect = (a: Renamed, b: Renamed) => subtract(a, subtract(a, b));
const includesAll = (all: Renamed, part: Renamed) => Object.keys(subtract(part, all)).length === 0;

/** Returns whether `own` can be a rollback to `other`, with other inline code or more entries. */
const repeats = (own: PastVersion, other: PastVersion, running: PastVersion) =>
  own.structure === other.structure &&
  own.structure !== running.structure &&
  // A module that keeps the entries of the running version continues from it.
  includesAll(other.renamed, intersect(own.renamed, running.renamed));

/**
 * Decides how a version follows the stored ones.
 *
 * - `earlier` is the stored version that it repeats with other inline code. The store recognizes only
 *   an exact rollback, but the text of a function depends on its compiler, and `plan` uses another.
 * - `entries` override the version's entries. This can't wait until an actor migrates, because the
 *   store may have removed the running version by then.
 * - `past` is the next value of `Charts.past`.
 */
export function reviewVersion(charts: Charts, version: Version) {
  const own = describeVersion(version);
  const stored = Object.entries(charts.all).map(([number, { chart, renamed }]) => {
    return { number: +number, source: { chart, renamed }, ...describeVersion({ chart, renamed }) };
  });
  const current = stored.find(({ number }) => number === charts.current) as (typeof stored)[0];
  const copies = stored.filter(({ source }) => source.chart === version.chart);
  const earlier = copies[0] ? undefined : stored.findLast((other) => repeats(own, other, current));
  // The store puts the new version after this one.
  const base = copies.find(({ id }) => id === own.id) ?? copies.at(-1) ?? earlier ?? current;

  let past: PastVersion[] = JSON.parse(charts.past ?? '[]');
  // A marker is current if the leader changed before it registered the marker's version.
  const marker = isMarker(current.source.renamed) ? current : undefined;
  const findRecord = ({ id }: PastVersion) =>
    id === marker?.id ? past.at(-1) : past.find((record) => record.id === id);
  // Origins are comparable only along recorded deployments, so a gap discards the records.
  if (!findRecord(current) || !findRecord(base)) past = [describeVersion(base.source)];
  if (base.id === own.id)
    return { entries: {}, past: addPastVersion(past, findRecord(own) ?? own) };
  const [before, running] = [base, current].map((other) => {
    return { ...(findRecord(other) ?? other), outline: JSON.parse(other.source.chart) };
  }) as [OutlinedVersion, OutlinedVersion];
  const outline: MachineOutline = JSON.parse(version.chart);
  const similar = past.filter(
    (other) =>
      repeats(own, other, running) && !contradicts(own.renamed, running, { ...other, outline }),
  );
  const record =
    findRecord(own) ??
    similar.findLast(({ renamed }) => includesAll(own.renamed, renamed)) ??
    similar.at(-1);
  const target = record && { ...record, outline };

  const spent = target ? intersect(own.renamed, findSpentEntries(before, target)) : {};
  // An entry for an unconfirmed name describes an earlier version. See `parseVersions`.
  const added = filterEntries(
    subtract(subtract(own.renamed, running.renamed), spent),
    (name) => !copies.some(({ renamed }) => renamed[name]?.endsWith(UNCONFIRMED)),
  );
  const rollback = RenameChain.between(charts, current.number, base.number);
  const rebased = rebaseEntries(rollback, subtract(added, base.renamed), outline);
  const applied = { ...subtract(subtract(own.renamed, base.renamed), spent), ...rebased };
  const pending = {
    ...findUndoneEntries(base.renamed, { ...own.renamed, ...rebased }, before.outline, outline),
    ...(target && findChangedNames(before, target, applied)),
  };

  const origins = target?.origins ?? retainOrigins(before, added, pending, own.id);
  own.origins = { ...origins, ...moveOrigins(running, running.outline, added) };
  const canceled = Object.fromEntries(Object.keys(spent).map((name) => [name, name]));
  const entries = { ...canceled, ...rebased, ...pending };
  return { earlier: earlier?.source, entries, past: addPastVersion(past, own) };
}

/** Returns whether a new entry gives a returning name to an element that `target` has under another. */
const contradicts = (renamed: Renamed, running: OutlinedVersion, target: OutlinedVersion) =>
  Object.entries(subtract(renamed, target.renamed)).some(([name, to]) => {
    if (to === null || hasNamedElement(running.outline, to)) return false;
    return (findName(target, target.outline, getOrigin(running, name)) ?? to) !== to;
  });

/** Returns the entries that come back with a rollback, but describe the versions before its target. */
const findSpentEntries = (before: OutlinedVersion, target: OutlinedVersion) =>
  filterEntries(subtract(target.renamed, before.renamed), (name, to) => {
    const owner = to && findName(before, before.outline, getOrigin(target, to));
    const isTaken = owner || (to && hasNamedElement(before.outline, to));
    return owner !== name && (isTaken || hasNamedElement(target.outline, name));
  });

/** Returns an unconfirmed entry for each name that has another meaning in the target of a rollback. */
function findChangedNames(before: OutlinedVersion, target: OutlinedVersion, applied: Renamed) {
  // Without a change to the structure, the entries for timers and invocations were late entries.
  const had = before.structure === target.structure ? findState : hasStableName;
  const isSameMachine = JSON.stringify(before.outline) === JSON.stringify(target.outline);
  const changed: Renamed = {};
  for (const name of Object.keys({ ...before.origins, ...target.origins })) {
    const [origin, to] = [getOrigin(before, name), applyRenames(applied, name)];
    if (!had(before.outline, name) || Object.hasOwn(applied, name)) continue;
    if (to === null || origin === getOrigin(target, to)) continue;
    const likely = findName(target, target.outline, origin);
    // The record of a deployment that omitted an entry doesn't show where the new name came from.
    const wasUnmapped = isSameMachine && !isFreedOrigin(origin);
    if (likely) changed[name] = likely + UNCONFIRMED;
    else if (hasNamedElement(target.outline, to) && !wasUnmapped) changed[name] = name + RETAKEN;
  }
  return changed;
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
