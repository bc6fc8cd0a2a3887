import type { Renamed } from '../../api/machine-module.ts';
import type { MachineOutline } from '../outline/machine-outline.ts';
import { hasNamedElement, resolveName } from '../outline/names.ts';
import type { ParsedVersion } from './entry-scopes.ts';

/**
 * Returns a version's new entries with the real indexes in their keys. A key can use `invoke.0`
 * for any inline machine without an ID. A key that can mean several machines stays as it is.
 *
 * @param olds the outlines that the keys can describe, likeliest first
 */
export function resolveZeroIndexKeys(
  { added, renamed, outline }: ParsedVersion,
  olds: readonly MachineOutline[],
): Renamed {
  const getPrefix = (name: string | null) => resolveName(outline, name ?? '')?.prefix;
  const resolveKey = (key: string, value: string | null) => {
    for (const old of olds) {
      const spellings = listSpellings(old, key);
      const [name, ...others] = spellings.filter((other) => hasNamedElement(old, other));
      if (name === undefined) continue;
      // The entry can be left over from a sibling's rename, in a version that is no longer stored.
      const mayMeanSibling =
        spellings.length > 1 &&
        hasNamedElement(outline, name) &&
        getPrefix(value) !== getPrefix(name);
      return others.length > 0 || mayMeanSibling || Object.hasOwn(renamed, name) ? key : name;
    }
    return key;
  };
  return Object.fromEntries(Object.entries(added).map(([key, to]) => [resolveKey(key, to), to]));
}

/** Returns each way to replace the `invoke.0` parts of a key with the index of an inline machine. */
function listSpellings(outline: MachineOutline, key: string, prefix = ''): string[] {
  const [, list, rest = ''] = /^((?:[^.]*\.)*?invoke)\.0\.(.+)$/s.exec(key) ?? [];
  const siblings = list && resolveName(outline, prefix + list)?.siblings;
  if (!siblings) return [prefix + key];
  return siblings.flatMap(({ machine, name }, index) =>
    machine && (name ?? '0') === '0'
      ? listSpellings(outline, rest, `${prefix}${list}.${name ?? index}.`)
      : [],
  );
}
