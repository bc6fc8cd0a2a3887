import {
  getSourceKind,
  hasEqualCode,
  hasSameBehavior,
  hasSameDefinedCode,
  hasSameName,
  hasSameStableParts,
  hasSameStructure,
  isDistinctive,
  type MatchPredicate,
  UNNAMED_ACTION,
} from './compare-elements.ts';
import { IS_MINIFIED, type StateElement } from './machine-outline.ts';
import { pairRenumbered, removeRenumberedGuesses } from './numbered-names.ts';

/** Matches the function name in an action's label if a minifier can have generated it. */
const SHORT_NAME = /(?<=\/ )[\w$]{1,3}$/;

const hasShortName = ({ does }: StateElement) => does.some((label) => SHORT_NAME.test(label));

/** Omits unnamed actions too, because a minifier can also remove a function's name. */
const listReadableLabels = ({ does }: StateElement) =>
  does.filter((label) => !SHORT_NAME.test(label) && !UNNAMED_ACTION.test(label)).join('\n');

/**
 * Returns whether a minified element can be an old element under new function names. After any edit,
 * a minifier can give one function the name that another had, so equal labels and even equal code
 * don't prove which element is which.
 */
const isMinifiedFormOf: MatchPredicate = (old, next) =>
  next[IS_MINIFIED] === true &&
  hasSameStableParts(old, next) &&
  listReadableLabels(old) === listReadableLabels(next);

const isMinifiedWithSameName: MatchPredicate = (old, next) =>
  hasSameName(old, next) && isMinifiedFormOf(old, next);

/**
 * Removes the matches that only minified names support, because another element fits equally well.
 *
 * @param isConfirmed whether a match has other evidence
 */
function removeAmbiguous(
  newElements: readonly StateElement[],
  pairs: Map<StateElement, StateElement>,
  isConfirmed: MatchPredicate,
): void {
  const confirmed = new Set(
    [...pairs].filter(([old, next]) => isConfirmed(old, next)).map(([, next]) => next),
  );
  for (const [old, next] of pairs) {
    const isRival = (other: StateElement) =>
      other !== next && !confirmed.has(other) && isMinifiedFormOf(old, other);
    if (!confirmed.has(next) && newElements.some(isRival)) pairs.delete(old);
  }
}

const isSameList = (oldElements: readonly StateElement[], newElements: readonly StateElement[]) =>
  oldElements.length === newElements.length &&
  oldElements.every((old, index) => hasSameStructure(old, newElements[index] as StateElement));

/**
 * Matches the remaining elements by position if the two lists have the same structure. The names
 * and source code of inline functions can change without an edit, because they depend on the bundler
 * and on the other code in the bundle.
 */
function pairByPosition(
  oldElements: readonly StateElement[],
  newElements: readonly StateElement[],
  pairs: Map<StateElement, StateElement>,
): void {
  if (!isSameList(oldElements, newElements)) return;
  new MatchGroup(oldElements, newElements, pairs).pairUnique(
    (old, next) => oldElements.indexOf(old) === newElements.indexOf(next),
  );
}

/**
 * Matches the invocations of a state to those in its next version. Invocations are grouped by
 * source. Within a group, they are matched by ID, then by transitions and code, and finally by
 * position.
 *
 * @param oldElements the old invocations, with their sources and targets already renamed
 */
export function matchInvocations(
  oldElements: readonly StateElement[],
  newElements: readonly StateElement[],
): Map<StateElement, StateElement> {
  const pairs = pairRenumbered(oldElements, newElements);
  const all = new MatchGroup(oldElements, newElements, pairs);
  all.pairUnique(isMinifiedWithSameName);
  for (const kind of new Set(oldElements.map(getSourceKind))) {
    const isInGroup = (candidate: StateElement) => getSourceKind(candidate) === kind;
    const group = new MatchGroup(
      oldElements.filter(isInGroup),
      newElements.filter(isInGroup),
      pairs,
    );
    const hasSource = !kind.startsWith('(');
    if (hasSource && group.unmatchedOld.length === 1 && group.unmatchedNew.length === 1) {
      group.pairUnique(() => true);
    }
    // An ID alone isn't enough for inline logic, because it may now belong to a different function.
    group.pairUnique((old, next) => {
      return (
        hasSameName(old, next) &&
        (hasSource || hasSameBehavior(old, next) || hasSameDefinedCode(old, next))
      );
    });
    group.pairSame();
    group.pairUnique((old, next) => hasSameBehavior(old, next) && isDistinctive(old));
    group.pairUnique(hasSameDefinedCode);
    const { elements } = group;
    if (hasSource && elements.old.length === elements.next.length) {
      group.pairUnique((old, next) => elements.old.indexOf(old) === elements.next.indexOf(next));
    }
  }
  // The first build without a minifier changes every short name.
  all.pairUnique(
    (old, next) => hasShortName(old) && hasSameName(old, next) && hasSameStructure(old, next),
  );
  pairByPosition(oldElements, newElements, pairs);
  const hasSamePosition: MatchPredicate = (old, next) =>
    oldElements.length === newElements.length &&
    oldElements.indexOf(old) === newElements.indexOf(next);
  removeAmbiguous(
    newElements,
    pairs,
    (old, next) => hasSameName(old, next) || hasSamePosition(old, next),
  );
  removeRenumberedGuesses(oldElements, newElements, pairs, hasSameName);
  return pairs;
}

/**
 * Matches the delayed transitions of a state to those in its next version. They are matched by
 * their targets and actions, then by delay, and finally by position.
 *
 * @param oldElements the old delayed transitions, with their targets already renamed
 */
export function matchTimers(
  oldElements: readonly StateElement[],
  newElements: readonly StateElement[],
): Map<StateElement, StateElement> {
  const pairs = pairRenumbered(oldElements, newElements);
  const all = new MatchGroup(oldElements, newElements, pairs);
  // If a delay was added, removed, or changed, one timer may have taken another's delay.
  const hasSameDelays = isSameList(oldElements, newElements);
  const hasMovedCode = (old: StateElement, next: StateElement) =>
    !hasEqualCode(old, next) && newElements.some((other) => hasSameDefinedCode(old, other));
  if (hasSameDelays)
    all.pairUnique((old, next) => isMinifiedWithSameName(old, next) && !hasMovedCode(old, next));
  for (const does of new Set(oldElements.map((candidate) => candidate.does.join('\n')))) {
    const isInGroup = (candidate: StateElement) => candidate.does.join('\n') === does;
    const group = new MatchGroup(
      oldElements.filter(isInGroup),
      newElements.filter(isInGroup),
      pairs,
    );
    group.pairSame();
    // Match by delay only if every old delay still exists. Otherwise, one timer may have taken
    // another's delay.
    if (
      group.unmatchedOld.every((old) => group.unmatchedNew.some((next) => hasSameName(old, next)))
    ) {
      group.pairUnique(hasSameName);
    }
    if (group.unmatchedOld.length === 1 && group.unmatchedNew.length === 1)
      group.pairUnique(isDistinctive);
  }
  // Match timers that have the same delay but gained or lost an action.
  all.pairUnique((old, next) => hasSameName(old, next) && isBehaviorSubset(old, next));
  pairByPosition(oldElements, newElements, pairs);
  removeAmbiguous(newElements, pairs, (old, next) => {
    const isUnchanged = hasSameBehavior(old, next) && hasEqualCode(old, next);
    return hasSameName(old, next) && (isUnchanged || (hasSameDelays && !hasMovedCode(old, next)));
  });
  // Unlike an ID, a delay can pass from one timer to another.
  removeRenumberedGuesses(oldElements, newElements, pairs, () => false);
  return pairs;
}

/** Returns whether the targets and actions of either element are a subset of the other's. */
function isBehaviorSubset({ does: first }: StateElement, { does: second }: StateElement): boolean {
  const [smaller, larger] = first.length < second.length ? [first, second] : [second, first];
  return smaller.every((label) => larger.includes(label));
}

/**
 * A group of old and new elements to match. The getters return the elements that are still
 * unmatched.
 */
class MatchGroup {
  readonly elements: { old: readonly StateElement[]; next: readonly StateElement[] };
  readonly #pairs: Map<StateElement, StateElement>;

  constructor(
    oldCandidates: readonly StateElement[],
    newCandidates: readonly StateElement[],
    pairs: Map<StateElement, StateElement>,
  ) {
    this.elements = { old: oldCandidates, next: newCandidates };
    this.#pairs = pairs;
  }

  get unmatchedOld(): StateElement[] {
    return this.elements.old.filter((old) => !this.#pairs.has(old));
  }

  get unmatchedNew(): StateElement[] {
    const matched = new Set(this.#pairs.values());
    return this.elements.next.filter((next) => !matched.has(next));
  }

  /**
   * Matches each pair of elements that satisfy the predicate with each other and with no other
   * element.
   */
  pairUnique(isMatch: MatchPredicate): void {
    const { unmatchedOld, unmatchedNew } = this;
    for (const old of unmatchedOld) {
      const [next, ...others] = unmatchedNew.filter((candidate) => isMatch(old, candidate));
      const rivals = next && unmatchedOld.filter((candidate) => isMatch(candidate, next));
      if (next && others.length === 0 && rivals?.length === 1) this.#pairs.set(old, next);
    }
  }

  /**
   * Matches elements with identical behavior, preferring equal names. Such elements are
   * interchangeable.
   */
  pairSame(): void {
    const isSame: MatchPredicate = (old, next) =>
      hasSameBehavior(old, next) && hasEqualCode(old, next);
    const isIdentical: MatchPredicate = (old, next) => isSame(old, next) && old.name === next.name;
    for (const isMatch of [isIdentical, isSame]) {
      for (const old of this.unmatchedOld) {
        const next = this.unmatchedNew.find((candidate) => isMatch(old, candidate));
        if (next) this.#pairs.set(old, next);
      }
    }
  }
}
