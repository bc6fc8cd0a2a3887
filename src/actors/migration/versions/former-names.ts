import type { Renamed } from '../../api/machine-module.ts';
import type { Charts } from '../../store/charts.ts';
import { applyRenames, hasStableName } from '../outline/names.ts';
import { isWithin } from './merged-states.ts';
import type { RenameChain } from './renames.ts';
import { type Deployment, type FormerName, RETAKEN, UNCONFIRMED } from './reused-names.ts';

/** In format 1, `Charts.past` lists recent versions. `origins` maps their names to each element's first name. */
type StoredPast = [{ format: 2; names: FormerName[] }] | { origins: Renamed }[];

export const encodeFormerNames = (names: readonly FormerName[]): string =>
  JSON.stringify([{ format: 2, names }]);

export function readFormerNames({ past = '[]', all, current }: Charts): FormerName[] {
  const stored: StoredPast = JSON.parse(past);
  const last = stored.at(-1);
  if (last && 'format' in last) return last.names;
  const names = addFormerNames([], JSON.parse(all[current]?.renamed || '{}'));
  const running = last?.origins ?? {};
  for (const { origins } of stored as { origins: Record<string, string> }[]) {
    for (const [name, origin] of Object.entries(origins)) {
      const isOwner = (other: string) => applyRenames(running, other) === origin;
      const now = [origin, ...Object.keys(running)].find(isOwner) ?? null;
      // An origin with `#` stands for a freed name, which no element may have taken.
      if (!origin.includes('#')) names.push([name, now], [origin, now]);
    }
  }
  return normalize(names);
}

/** Returns the former names after the new entries of a deployment. */
export function addFormerNames(names: readonly FormerName[], added: Renamed): FormerName[] {
  // The content of a timer or invocation identifies it, so `null` doesn't free its name.
  const entries = Object.entries(added).filter(
    ([name, to]) => to !== null || !/(^|\.)(after|invoke)\./.test(name),
  );
  const moved = names.map(([former, now]): FormerName => [former, now && applyRenames(added, now)]);
  return normalize([...moved, ...entries]);
}

/** Returns the former names after a rollback to a stored version. */
export function revertFormerNames(names: readonly FormerName[], rollback: RenameChain) {
  const [moves, retaken]: [Renamed, FormerName[]] = [{}, []];
  for (const name of names.flat().filter((part) => part !== null)) {
    const to = rollback.follow(name);
    if (to?.includes(RETAKEN)) retaken.push([name, null]);
    else if (to && !to.includes(UNCONFIRMED) && names.some(([, now]) => now === name))
      moves[name] = to;
  }
  return normalize([...addFormerNames(names, moves), ...retaken]);
}

/** A name that returns as its entry and its successor go away belongs to the same element again. */
export function restoreFormerNames(names: readonly FormerName[], deployment: Deployment) {
  const { from, to, before, renamed } = deployment;
  const isBack = ([former, now]: FormerName) =>
    !hasStableName(from, former) &&
    hasStableName(to, former) &&
    !Object.hasOwn(renamed, former) &&
    (now === null ? before[former] === null : hasStableName(from, now) && !hasStableName(to, now));
  const moves = names.filter(isBack).flatMap(([former, now]) => (now ? [[now, former]] : []));
  const others = names.filter((name) => !isBack(name));
  return addFormerNames(others, Object.fromEntries(moves));
}

/** Removes duplicates, and the names that an element or its parent or child state still has. */
function normalize(names: readonly FormerName[]): FormerName[] {
  const changed = names.filter(([a, b]) => b === null || !(isWithin(a, b) || isWithin(b, a)));
  return [...new Map(changed.map((name) => [JSON.stringify(name), name])).values()];
}
