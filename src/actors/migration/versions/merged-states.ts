import type { Renamed } from '../../api/machine-module.ts';
import type { MachineOutline, StateOutline } from '../outline/machine-outline.ts';
import { applyRenames, filterEntries, getStateOutline, resolveName } from '../outline/names.ts';
import type { ParsedVersion } from './entry-scopes.ts';

/*
 * `{ review: 'packing' }` is a merge if the previous version already has the state `packing`. A
 * rollback must not undo it, because that would move every actor in `packing` to `review`. The
 * same applies to the names in `setup({ actors })`, and to event types.
 */

/**
 * Returns the inverted entries of a version that lead back into a state that it merged into another.
 *
 * @param survives whether a state of the previous version exists at the end of the rollback
 */
export function findMergeEntries(
  inverted: Renamed,
  { previous, outline, added }: ParsedVersion,
  survives: (state: string) => boolean,
): Renamed {
  const merges = (Object.entries(inverted) as [string, string][]).filter(([name, old]) => {
    // The state that `name` leads back to without this entry. Its parent can have been renamed.
    const others = filterEntries(inverted, (key) => key !== name);
    const existing = applyRenames(others, name) as string;
    if (isWithin(old, existing) || applyRenames(added, existing) !== name) return false;
    // A final state needs no entry to give up its name, so the types must agree.
    const before = previous && findState(previous.outline, existing);
    const after = findState(outline, name);
    return before && after && before.type === after.type && survives(existing);
  });
  return filterEntries(inverted, (_, old) => merges.some(([, state]) => isWithin(`${old}`, state)));
}

export const isWithin = (name: string, state: string) => `${name}.`.startsWith(`${state}.`);

/** Finds a state. The name of an actor or an event counts as a state without a type. */
export function findState(outline: MachineOutline, name: string): StateOutline | undefined {
  const found = resolveName(outline, name);
  if (!found || found.siblings) return undefined;
  const { machine, path } = found;
  const isEvent = path[0] === 'events' && machine.events?.includes(path.slice(1).join('.'));
  return path.length === 0 || isEvent ? {} : getStateOutline(machine, path);
}
