import {
  INLINE_ACTIONS,
  isRenumbered,
  ONLY_REPEATS,
  PORTABLE_CODE,
  REINDENTED,
  type StateElement,
} from './machine-outline.ts';
import { hasUnminifiedActionName, isTargetLabel } from './stored-labels.ts';

/*
 * An element without a match blocks its actor, which loses nothing. So every match needs evidence,
 * and conflicting evidence counts as none.
 *
 * Old elements come from storage. They have only a digest of their code, and their labels don't say
 * which actions are inline. Lookalikes are elements whose code is equal apart from generated names.
 *
 * These examples follow the numbered rules in `pairElements`. `f` and `g` are different inline
 * promises, and `h` is `g` after an edit.
 *
 *   Rule  Old elements          New elements             Result
 *   1     after 1000: remind    after 2000: remind       The action's name identifies the timer.
 *   2     invoke [f, g]         invoke [g, f]            Each invocation follows its code.
 *   3     invoke [f, g]         invoke [f, h]            `g` continues as `h`, by position.
 *   4     after 5000: a or b    after 5000: a, 9000: a   The timer keeps its delay and loses target `b`.
 *   None  invoke [f, g]         two edited promises      They may also be reordered, so the actor is blocked.
 *   None  invoke [g]            invoke [f, h]            Either could be `g`, so the actor is blocked.
 */

export type ElementKind = 'invoke' | 'after';
/** The elements of a `config` list are inline actions or inline actor logic. */
type ListKind = ElementKind | 'config';
type Elements = readonly StateElement[];
type Pair = readonly [old: StateElement, next: StateElement];

/**
 * Finds the new element that continues each old one. `isByPosition` means that its code differs, and
 * that only its position identifies it.
 *
 * @param allOld the old elements, whose sources and targets already have their new names
 * @param mayDropBranch whether a timer with the same delay can lose some of its targets
 */
export function pairElements<Old extends StateElement, New extends StateElement>(
  kind: ListKind,
  allOld: readonly Old[],
  allNew: readonly New[],
  mayDropBranch = true,
): Map<Old, { next: New; isByPosition: boolean }> {
  const sameName = allNew
    .flatMap(listNames)
    .flatMap((name) => findOnly(allOld, allNew, (other) => listNames(other).includes(name)));
  const evidence = [...sameName, ...findSameCode(allOld, allNew)];
  const isTrimmed = (pair: Pair) => mayDropBranch && kind === 'after' && dropsBranch(pair);
  const isAllowed = ([old, next]: Pair) =>
    evidence.every(([first, second]) => (first === old) === (second === next)) &&
    !hasMovedCode(kind, [old, next], allOld, allNew) &&
    (kind !== 'after' || keepsTargets([old, next], sameName) || isTrimmed([old, next]));
  const isInPlace = (pair: Pair) =>
    hasSameKey(pair) &&
    (canExtend(pair) || canReduce(pair)) &&
    isAllowed(pair) &&
    !hasMovedLabel(pair, allNew);

  const pairs = new Map();
  let [olds, news]: [Elements, Elements] = [allOld, allNew];
  const listPairs = () => olds.flatMap((old) => news.map((next): Pair => [old, next]));
  const accept = (found: readonly Pair[], isByPlace = false) => {
    for (const [old, next] of found) {
      if (!olds.includes(old) || !news.includes(next) || !isAllowed([old, next])) continue;
      pairs.set(old, { next, isByPosition: isByPlace && !hasSameCode(old, next) });
      olds = olds.filter((other) => other !== old);
      news = news.filter((other) => other !== next);
    }
  };
  const acceptSameList = (before: Elements, after: Elements) => {
    const found = before.map((old, index): Pair => [old, after[index] as StateElement]);
    if (before.length !== after.length || !found.every(isInPlace)) return;
    // Changed code may have come from another place: from a lookalike, other edited code, or a copy.
    const isEdited = (pair: Pair) => !hasSameCode(...pair) && !isRenumbered(...pair);
    const isRival = ([old, next]: Pair, [other, sibling]: Pair) =>
      isRenumbered(other, next) ||
      (looksLike(sibling, next) && looksLike(next, sibling)) ||
      (isEdited([old, next]) && (isEdited([other, sibling]) || isCopy(old, other)));
    const hasRival = (pair: Pair) =>
      found.some((it) => it !== pair && hasSameKey([pair[0], it[0]]) && isRival(pair, it));
    if (found.every((pair) => hasSameCode(...pair) || !hasRival(pair))) accept(found, true);
  };

  // 1. The only element with one of its names.
  accept(sameName.filter((pair) => hasSameKey(pair) || canExtend(pair)));

  // 2. The only element with its code. Equal elements without functions are interchangeable.
  const copies = listPairs().filter(([old, next]) => !next[PORTABLE_CODE] && isCopy(old, next));
  accept([...copies.filter(hasSameKey), ...copies]);
  // An old sibling whose code is gone may have been a lookalike. If the bundler has reassigned
  // names, `next` may be that sibling even though it has the code of `old`.
  const edited = olds.filter((old) => !news.some((next) => hasSameCode(old, next)));
  const isCertain = ([old, next]: Pair) =>
    !next[PORTABLE_CODE] ||
    !edited.some((sibling) => canExtend([sibling, next])) ||
    (kind === 'after' && isInPlace([old, next]));
  // The code of a timer can be only a guard, which unrelated timers share.
  const sameCode = findSameCode(olds, news).filter((pair) => kind !== 'after' || canExtend(pair));
  accept(sameCode.filter(isCertain));

  // 3. The element in its place in an unchanged list, either of lookalikes or of the remaining elements.
  for (const next of news) {
    const group = news.filter((other) => looksLike(other, next) || looksLike(next, other));
    const before = olds.filter((old) => group.some((other) => hasSameCode(old, other)));
    if (before.every((old, index) => hasSameCode(old, group[index]) && isCertain([old, next])))
      acceptSameList(before, group);
  }
  acceptSameList(olds, news);
  const plausible = news.filter((next) => olds.some((old) => canExtend([old, next])));
  acceptSameList(olds, plausible);

  // 4. The timer with its delay and some of its targets.
  accept(listPairs().filter(isTrimmed), true);
  return pairs;
}

/** Ranks the unmatched new elements as successors of `old`. A leading `undefined` suggests none. */
export function suggestPair<T extends StateElement>(old: StateElement, olds: Elements, news: T[]) {
  const pairs = new Map<StateElement, T>();
  const staysPut = (pair: Pair) =>
    olds.length !== news.length && isCopy(...pair) && hasSameKey(pair);
  const hasTarget = ([lost, next]: Pair) => getTargets(lost).some((to) => next.does.includes(to));
  const keepsName = (pair: Pair) => hasSameKey(pair) && Number.isNaN(Number(pair[0].name ?? 0));
  const isSame = (pair: Pair) => isCopy(...pair);
  const tests = [keepsName, staysPut, isSame, hasTarget, hasSameKey, () => true];
  for (const test of tests) {
    for (const lost of olds) {
      const next = news.find(
        (other) => ![...pairs.values()].includes(other) && test([lost, other]),
      );
      if (next && !pairs.has(lost)) pairs.set(lost, next);
    }
  }
  return [...new Set([pairs.get(old), ...news])];
}

/** Returns the pair that passes a test, if no other element of either version passes it. */
function findOnly(olds: Elements, news: Elements, test: (other: StateElement) => boolean): Pair[] {
  const [[old, ...otherOld], [next, ...otherNew]] = [olds.filter(test), news.filter(test)];
  return old && next && otherOld.length + otherNew.length === 0 ? [[old, next]] : [];
}

const findSameCode = (olds: Elements, news: Elements) =>
  news.flatMap((next) => findOnly(olds, news, (other) => looksLike(other, next)));

/** Returns the names that the user chose. A number is a delay, which can pass to another timer. */
function listNames(element: StateElement): string[] {
  const { name, src, machine, does, [INLINE_ACTIONS]: inline } = element;
  return [
    ...(name && Number.isNaN(Number(name)) ? [`name ${name}`] : []),
    ...(src || machine ? [`actor ${src ?? machine?.id}`] : []),
    ...does.filter((label) => !inline?.includes(label)),
  ].map((label) => `${getSource(element)} ${label}`);
}

/**
 * Returns whether the code of `old` moved to an element other than `next`. A bundler can shift code
 * between lookalikes, but if they only exchanged it, the user may have reordered them.
 */
function hasMovedCode(kind: ListKind, [old, next]: Pair, olds: Elements, news: Elements) {
  const hasCode = (other: StateElement) => getCode(old) !== '' && hasSameCode(old, other);
  const owners = news.filter(hasCode);
  if (hasCode(next) || owners.length < Math.max(1, olds.filter(hasCode).length)) return false;
  const lookalikes = news.filter((other) => looksLike(other, next) && looksLike(next, other));
  if (!owners.some((owner) => lookalikes.includes(owner))) return true;
  const isExchange = lookalikes.every((other) => olds.some((was) => hasSameCode(was, other)));
  const fits = ({ does, name }: StateElement) =>
    `${does}` === `${old.does}` && (kind !== 'invoke' || name === old.name);
  return isExchange && (!fits(next) || owners.some(fits));
}

/** Returns whether `next` has another action instead of one that now belongs to other code. */
function hasMovedLabel([old, next]: Pair, news: Elements): boolean {
  const listOwn = ({ does }: StateElement, other: StateElement) =>
    does.filter((label) => hasUnminifiedActionName(label) && !other.does.includes(label));
  if (hasSameCode(old, next) || listOwn(next, old).length === 0) return false;
  const others = news.filter((other) => !looksLike(other, next));
  return listOwn(old, next).some((label) => others.some(({ does }) => does.includes(label)));
}

const getSource = ({ src, machine }: StateElement) => src ?? (machine ? '(machine)' : '(function)');
const getCode = (element: StateElement, code = element.code ?? '') =>
  code + (JSON.stringify(element.machine) ?? '');
const getTargets = ({ does }: StateElement) => does.filter(isTargetLabel);

/** Compares delays or IDs. Two invocations without IDs have the same key. */
const hasSameKey = ([old, next]: Pair) => old.name === next.name;

const hasSameCode = (old: StateElement, next: StateElement | undefined) =>
  next !== undefined &&
  getSource(old) === getSource(next) &&
  [next.code, ...(next[REINDENTED] ?? [])].some((code) => getCode(old) === getCode(next, code));

/** Returns whether two elements differ at most in their delays or IDs. */
export const isCopy = (old: StateElement, next: StateElement | undefined) =>
  hasSameCode(old, next) && `${old.does}` === `${next?.does}`;

/** Returns whether an element has the code of `next`, that code in another bundle, or that and more. */
function looksLike(element: StateElement, next: StateElement): boolean {
  const code = getSource(element) === getSource(next) && !next.machine && next[PORTABLE_CODE];
  if (code && element[PORTABLE_CODE]?.includes(code)) return true;
  return getCode(next) !== '' && hasSameCode(element, next);
}

/** A timer can gain targets, but it can gain its first one only if a name identifies it. */
function keepsTargets([old, next]: Pair, sameName: readonly Pair[]): boolean {
  const targets = getTargets(old);
  if (targets.length > 0) return targets.every((target) => next.does.includes(target));
  return getTargets(next).length === 0 || sameName.some(([named]) => named === old);
}

/** Returns whether a timer has both a new delay and its first target, as if a reminder became an expiry. */
export const isRepurposedTimer = (old: StateElement, next: StateElement) =>
  !hasSameKey([old, next]) && getTargets(old).length === 0 && getTargets(next).length > 0;

/** Returns whether a timer gained nothing but its own state as a target, so that it is still a reminder. */
export const startsToRepeat = (old: StateElement, next: StateElement) =>
  next[ONLY_REPEATS] === true &&
  next.does.length === old.does.length + 1 &&
  // Inline actions can share a label, so only their code shows that none was added.
  (!next[INLINE_ACTIONS] || hasSameCode(old, next));

/** Returns whether a timer has its old delay, and some but not all of its old targets. */
function dropsBranch([old, next]: Pair): boolean {
  const [before, after] = [getTargets(old), getTargets(next)];
  const isSubset = after.length < before.length && after.every((to) => before.includes(to));
  return hasSameKey([old, next]) && after.length > 0 && isSubset;
}

/** Returns whether `next` has the actor name of `old`, or all of its targets and named actions. */
function canExtend([old, next]: Pair): boolean {
  // Any old action can be an inline action of `next`, because those labels come from the code.
  const labels = old.code && next[INLINE_ACTIONS] ? getTargets(old) : old.does;
  if (getSource(old) !== getSource(next)) return false;
  return next.src !== undefined || labels.every((label) => next.does.includes(label));
}

/** Returns whether `next` has a subset of the targets and actions of `old`, as after a rollback. */
const canReduce = ([old, next]: Pair) =>
  getSource(old) === getSource(next) && next.does.every((label) => old.does.includes(label));
