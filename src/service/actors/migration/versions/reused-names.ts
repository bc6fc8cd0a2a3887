import { applyRenames } from '../outline/names.ts';
import type { ParsedVersion } from './entry-scopes.ts';
import { findState, isWithin } from './merged-states.ts';

/*
 * A rollback to a discarded version looks like a new version that drops entries of `renamed`. After
 * `{ packing: 'picking', picking: 'boxing' }`, such a version can give `picking` either meaning.
 */

/** Ends the likely new name of an element that needs an entry. No machine has such a name. */
export const UNCONFIRMED = '\0';

/** If a name may have regained an earlier meaning, returns the likely new name of each name involved. */
export function findReusedNames(version: Omit<ParsedVersion, 'reused' | 'isMarker'>) {
  const { previous, outline, renamed, added } = version;
  const had = (name: string) => previous && findState(previous.outline, name);
  const has = (name: string) => findState(outline, name);
  const isUnmapped = (name: string) =>
    !Object.hasOwn(renamed, name) && applyRenames(added, name) === name;
  const dropped = Object.entries(previous?.renamed ?? {}).flatMap(([old, next]) => {
    const isTaken = Object.entries(added).some(([name, to]) => to === old && name !== next);
    if (next === null || isWithin(old, next) || isWithin(next, old)) return [];
    return has(old) && renamed[old] !== next && !isTaken ? { old, next } : [];
  });
  // The old name is back, the new name is gone, or the entry continues a cycle or an undone entry.
  const isUndone = ({ old, next }: (typeof dropped)[number], seen: string[]): boolean =>
    !had(old) ||
    (had(next) && !has(next) && isUnmapped(next)) ||
    seen.includes(old) ||
    dropped.some((entry) => entry.next === old && isUndone(entry, [...seen, old]));
  const undone = dropped.filter((entry) => isUndone(entry, []));
  const inverse = Object.fromEntries(undone.map(({ old, next }) => [next, old]));
  const names = undone
    .flatMap(({ old, next }) => [old, next])
    .filter((name) => had(name) && isUnmapped(name));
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
