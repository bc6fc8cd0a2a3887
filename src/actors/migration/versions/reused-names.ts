import type { Renamed } from '../../api/machine-module.ts';
import type { MachineOutline } from '../outline/machine-outline.ts';
import { applyRenames, hasNamedElement, hasStableName, subtract } from '../outline/names.ts';
import { isWithin } from './merged-states.ts';

/*
 * After `{ done: 'approved' }`, a version can give the name `done` to another state. From then on, a
 * deployment can mean either state by `done`, because it may be a rollback. It keeps the running meaning
 * only if it still has `approved`, or has an entry for `done`. Otherwise, the actors in `done` wait.
 */

/** Ends the likely new name of an element that needs an entry. No machine has such a name. */
export const UNCONFIRMED = '\0';

/** Like `UNCONFIRMED`, but ends the element's own name, because no other name is likely. */
export const RETAKEN = `\n${UNCONFIRMED}`;

/**
 * A name that an element once had, and its name in the running version, or `null` if it was removed.
 * The store discards unused versions, but never these. Only renames add to them.
 */
export type FormerName = [former: string, now: string | null];

/** A version and the version that the store puts before it. */
export interface Deployment {
  from: MachineOutline;
  to: MachineOutline;
  /** The entries of both modules, and those that apply in this deployment. */
  before: Renamed;
  renamed: Renamed;
  added: Renamed;
}

/** Returns an unconfirmed entry for each name that can have another meaning after a deployment. */
export function findAmbiguousNames(formerNames: readonly FormerName[], deployment: Deployment) {
  const { from, to, before, renamed, added } = deployment;
  const had = (name: string) => hasStableName(from, name);
  const has = (name: string) => hasStableName(to, name);
  const isUnmapped = (name: string) =>
    !Object.hasOwn(renamed, name) && applyRenames(added, name) === name;
  const listMeanings = (name: string) =>
    formerNames.flatMap(([former, now]) => (former === name ? [now] : []));
  const listReturning = (name: string) =>
    formerNames.flatMap(([former, now]) => (now === name && has(former) ? [former] : []));
  const makesRoom = (name: string) =>
    listReturning(name).some(
      (old) => !had(old) && isUnmapped(old) && !Object.values(added).includes(old),
    );
  const isSameMachine = JSON.stringify(from) === JSON.stringify(to);

  const isAmbiguous = (name: string, path: readonly string[] = []): boolean => {
    if (path.includes(name)) return true; // The names of a swap prove nothing.
    if (!isUnmapped(name) || (isSameMachine && !Object.hasOwn(before, name))) return false;
    return listMeanings(name).some((now) => {
      const next = now !== null && had(now) ? applyRenames(added, now) : null;
      if (next === null || next === name || !hasNamedElement(to, next)) return true;
      return makesRoom(name) || (next === now && isAmbiguous(next, [...path, name]));
    });
  };
  // An entry that comes back with an earlier module can describe a rename that has already happened.
  const isSpent = (name: string, next = added[name]) =>
    typeof next === 'string' &&
    next !== name &&
    listMeanings(name).some((now) => now === next || listMeanings(next).includes(now));

  const names = formerNames.flatMap(([former, now]) => {
    const isOpen = had(former) && (isSpent(former) || (has(former) && isAmbiguous(former)));
    // The element may return to its former name.
    const isBack = now && had(now) && isUnmapped(now) && has(former);
    const isDisplaced = isBack && (!has(now) || (isOpen && makesRoom(former)));
    return [...(isOpen ? [former] : []), ...(isDisplaced ? [now] : [])];
  });
  return Object.fromEntries(
    names.map((name) => {
      const likely = isSpent(name) ? undefined : listReturning(name).at(-1);
      return [name, likely === undefined ? name + RETAKEN : likely + UNCONFIRMED];
    }),
  );
}

/** Returns the names that a version's entries free for other elements, each with its entry's value. */
export function findFreedNames(added: Renamed): Map<string, string | null> {
  const entries = Object.entries(added);
  return new Map(
    entries.flatMap(([old, next]) => {
      // The entry for a parent also renames the place that this entry frees.
      const name = applyRenames(subtract(added, { [old]: next }), old);
      const keepsName = ([key, to]: (typeof entries)[number]) =>
        to !== null && name !== null && isWithin(key, old) && isWithin(to, name);
      return name === null || entries.some(keepsName) ? [] : [[name, next]];
    }),
  );
}
