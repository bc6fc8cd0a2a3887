import type { Renamed } from '../../api/machine-module.ts';
import { type MachineOutline, PORTABLE_CODE } from '../outline/machine-outline.ts';
import { applyRenames, resolveName } from '../outline/names.ts';
import { type ElementKind, isCopy, pairElements } from '../outline/pair-elements.ts';

/*
 * A key such as `open.after.7000` can name different timers in different versions. For example:
 *
 *   Version 1 has two timers with similar inline code, at 3000 and 7000 ms.
 *   Version 2 moves them to 7000 and 14000 ms, which blocks the actors of version 1.
 *   Version 3 only adds entries to `renamed` that map 3000 to 7000, and 7000 to 14000.
 *
 * An entry usually describes the previous version, but here that would turn the first timer of
 * version 2 into the second timer. The timers of version 2 match without entries, and the timers of
 * version 1 don't, so rule 1 below limits the scope of both entries to version 1.
 *
 * The first matching case determines the scope:
 *
 *   Rule  Case                                                  The entry applies to
 *   1     The deployment moves or removes the element, or       The previous version, and the
 *         edits it and maps it to `null`                        versions of the next case
 *   1     An earlier version's element moved or has no match    Actors that such a version last wrote
 *   2     The state's new entries are all `null`, or exchange   All existing actors
 *         lookalikes
 *   2     The machine's second version                          All existing actors
 *   3     Otherwise                                             Versions in which the state had
 *                                                               other elements
 */

/** A registered machine version. `added` has the entries of `renamed` that are new in it. */
export interface ParsedVersion {
  number: number;
  previous: ParsedVersion | undefined;
  outline: MachineOutline;
  renamed: Renamed;
  added: Renamed;
  isMarker: boolean;
  /** The entries of a marker that end in `UNCONFIRMED`. */
  pending: Renamed;
  /** Whether the next version has entries for unconfirmed names, which don't apply to this one. */
  skipsEntries?: true;
}

/**
 * Returns the versions that a new entry for a timer or invocation describes, or `undefined` for the
 * usual case: the previous version. A late entry, which unblocks actors after a deployment, describes
 * earlier versions. For actors created since, the same delay or index can be another element.
 */
export function findEntryScope(name: string, version: ParsedVersion, all: ParsedVersion[]) {
  const { number, previous, outline, renamed, added } = version;
  const [list, kind] = /^(?:.*\.)?(after|invoke)(?=\.)/.exec(name) ?? [];
  if (!list || !previous || Object.hasOwn(version.pending, name)) return undefined;
  const entries = Object.entries(added).filter(([key]) => key.startsWith(`${list}.`));
  const resolve = (key: string | null) => resolveName(outline, key ?? '');
  const { siblings = [] } = resolve(list) ?? resolve(applyRenames(renamed, list)) ?? {};
  // A stored outline doesn't say which code has functions, so assume that all of it does.
  const news = siblings.map((element) => ({ ...element, [PORTABLE_CODE]: element.code ?? '' }));
  const older = all.filter((other) => other.number < number);

  // 1. The versions whose actors would not otherwise keep these elements where they are.
  const affected = older.filter((other) =>
    entries.some(([key, target]) => {
      const { element: old, siblings: olds = [] } = resolveName(other.outline, key) ?? {};
      if (!old) return false;
      // A stored entry can be meant only for the actors whose timer lost a branch, so a dropped
      // branch doesn't count as a match here.
      const { next } = pairElements(kind as ElementKind, olds, news, false).get(old) ?? {};
      const hasMoved = old.name ? next?.name !== old.name : next !== news[olds.indexOf(old)];
      return !next || hasMoved || (other === previous && target === null && !isCopy(old, next));
    }),
  );
  const isNewKey = previous.renamed[name] === undefined;
  if (affected.includes(previous) || (affected.length > 0 && isNewKey)) return affected;

  // 2. The previous version, if these can be edits that no outline shows, or if no other ever ran.
  const isHiddenEdit = entries.every(([key, target]) => {
    const old = resolve(key)?.element;
    return old && (target === null || (target in added && isCopy(old, resolve(target)?.element)));
  });
  if (isHiddenEdit || number === 2) return undefined;

  // 3. The versions with another list. The store may have removed all of them.
  const text = JSON.stringify(siblings);
  return older.filter(
    (other) => JSON.stringify(resolveName(other.outline, list)?.siblings) !== text,
  );
}
