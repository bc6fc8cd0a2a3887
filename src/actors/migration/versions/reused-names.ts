import type { Renamed } from '../../api/machine-module.ts';
import type { MachineOutline } from '../outline/machine-outline.ts';
import { applyRenames, hasStableName, subtract } from '../outline/names.ts';
import { isWithin } from './merged-states.ts';

/*
 * A revert with other edits repeats no past version, and only drops entries of `renamed`. After
 * `{ packing: 'picking', picking: 'boxing' }`, such a version can give `picking` either meaning.
 */

/** Ends the likely new name of an element that needs an entry. No machine has such a name. */
export const UNCONFIRMED = '\0';

/** Returns an unconfirmed entry for each name involved, if dropped entries may give one its earlier meaning. */
export function findUndoneEntries(
  before: Renamed,
  renamed: Renamed,
  from: MachineOutline,
  outline: MachineOutline,
): Renamed {
  const added = subtract(renamed, before);
  const had = (name: string) => hasStableName(from, name);
  const has = (name: string) => hasStableName(outline, name);
  const isUnmapped = (name: string) =>
    !Object.hasOwn(renamed, name) && applyRenames(added, name) === name;
  const dropped = new Map(
    Object.entries(subtract(before, renamed)).filter(([old, next]) => {
      const isTaken = Object.entries(added).some(([name, to]) => to === old && name !== next);
      if (next !== null && (isWithin(old, next) || isWithin(next, old))) return false;
      return has(old) && !isTaken;
    }),
  );
  const undone = [...dropped.keys()].flatMap((first) => {
    const chain: [old: string, next: string][] = [];
    let last = first;
    for (let next; (next = dropped.get(last)) && chain.length < dropped.size; last = next)
      chain.push([last, next]);
    const isCycle = chain.some(([, next]) => next === first);
    const isLastGone = had(last) && !has(last) && isUnmapped(last);
    // A name that returns is just a new element, unless its successor had to make room for it.
    const isFirstBack = !had(first) && chain.some(([, next]) => dropped.has(next) && had(next));
    return isCycle || isLastGone || isFirstBack ? chain : [];
  });
  const inverse = Object.fromEntries(undone.map(([old, next]) => [next, old]));
  const names = undone.flat().filter((name) => had(name) && isUnmapped(name));
  const entries = names.map((name) => [name, applyRenames(inverse, name) + UNCONFIRMED]);
  return names.some(has) ? Object.fromEntries(entries) : {};
}

/** Ends a name that a rollback can't translate, because it meant something else before. */
export const RETAKEN = `\n${UNCONFIRMED}`;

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
