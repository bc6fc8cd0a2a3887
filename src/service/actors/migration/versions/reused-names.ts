import { isDeepStrictEqual } from 'node:util';
import { applyRenames } from '../outline/names.ts';
import type { ParsedVersion } from './entry-scopes.ts';
import { findState, isWithin } from './merged-states.ts';

/*
 * A rollback to a discarded version looks like a new version that drops entries of `renamed`. After
 * `{ packing: 'picking', picking: 'boxing' }`, such a version can give `picking` either meaning.
 */

/** Ends the likely new name of an element that needs an entry. No machine has such a name. */
export const UNCONFIRMED = '\0';

/**
 * If a name may have regained an earlier meaning, returns the likely new name of each name involved.
 *
 * @param from the number of the actor's version
 */
export function findReusedNames(version: Omit<ParsedVersion, 'reused' | 'isMarker'>, from: number) {
  const { previous, outline, renamed, added } = version;
  // The store can remove the previous version if the one before it has the same entries. One such
  // version is enough for each test below, so that a removal never starts a wait.
  const earlier: ParsedVersion[] = [];
  for (let at = previous; at && isDeepStrictEqual(at.renamed, previous?.renamed); at = at.previous)
    if (earlier.at(-1)?.number !== from) earlier.push(at);
  const had = (name: string) => earlier.some((other) => findState(other.outline, name));
  const lacked = (name: string) => earlier.some((other) => !findState(other.outline, name));
  const has = (name: string) => findState(outline, name);
  const isUnmapped = (name: string) =>
    !Object.hasOwn(renamed, name) && applyRenames(added, name) === name;
  const dropped = new Map(
    Object.entries(previous?.renamed ?? {}).filter(([old, next]) => {
      const isTaken = Object.entries(added).some(([name, to]) => to === old && name !== next);
      if (next !== null && (isWithin(old, next) || isWithin(next, old))) return false;
      return has(old) && renamed[old] !== next && !isTaken;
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
    const isFirstBack = lacked(first) && chain.some(([, next]) => dropped.has(next) && had(next));
    return isCycle || isLastGone || isFirstBack ? chain : [];
  });
  const inverse = Object.fromEntries(undone.map(([old, next]) => [next, old]));
  const names = undone.flat().filter((name) => had(name) && isUnmapped(name));
  return new Map(names.some(has) ? names.map((name) => [name, applyRenames(inverse, name)]) : []);
}

/** Ends a name that a rollback can't translate, because it meant something else before. */
export const RETAKEN = `\n${UNCONFIRMED}`;

/** Returns the names that a version's entries free for other elements, each with its entry's value. */
export function findFreedNames({ added }: ParsedVersion): Map<string, string | null> {
  const entries = Object.entries(added);
  return new Map(
    entries.flatMap(([old, next]) => {
      // The entry for a parent also renames the place that this entry frees.
      const name = applyRenames(Object.fromEntries(entries.filter(([key]) => key !== old)), old);
      const keepsName = ([key, to]: (typeof entries)[number]) =>
        to !== null && name !== null && isWithin(key, old) && isWithin(to, name);
      return name === null || entries.some(keepsName) ? [] : [[name, next]];
    }),
  );
}
