import { INLINE_ACTIONS, type StateElement } from './machine-outline.ts';

/** Compares an old element with a new element by one criterion. */
type MatchPredicate = (old: StateElement, next: StateElement) => boolean;

const hasSameName: MatchPredicate = (old, next) => old.name !== undefined && old.name === next.name;
const hasSameBehavior: MatchPredicate = ({ does }, next) =>
  does.join('\n') === next.does.join('\n');
const hasEqualCode: MatchPredicate = ({ code }, next) => code === next.code;
const hasSameDefinedCode: MatchPredicate = ({ code }, next) =>
  code !== undefined && code === next.code;

/** Matches the generic labels that an outline uses for unnamed actions. */
const UNNAMED_ACTION = /^\w*\/ (action|assign|raise|enqueueActions|sendTo|emit|log)?\s*$/;

/** Returns whether an element has a target or a named action that can identify it. */
const isDistinctive = ({ does }: StateElement) => does.some((label) => !UNNAMED_ACTION.test(label));

/** Returns whether two elements differ at most in their guards, parameters, and inline functions. */
const hasSameStructure: MatchPredicate = (old, next) => {
  const inlineActions = next[INLINE_ACTIONS] ?? [];
  const stableLabels = next.does.filter((label) => !inlineActions.includes(label));
  const otherLabels = old.does.filter((label) => !stableLabels.includes(label));
  return (
    old.name === next.name &&
    getSourceKind(old) === getSourceKind(next) &&
    stableLabels.every((label) => old.does.includes(label)) &&
    otherLabels.every((label) => inlineActions.length > 0 && ACTION_LABEL.test(label))
  );
};

const ACTION_LABEL = /^\w*\/ /;

const getSourceKind = ({ src = '', machine }: StateElement) =>
  src || (machine ? '(machine)' : '(function)');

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
  const isSameList =
    oldElements.length === newElements.length &&
    oldElements.every((old, index) => hasSameStructure(old, newElements[index] as StateElement));
  if (!isSameList) return;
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
  const pairs = new Map<StateElement, StateElement>();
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
  pairByPosition(oldElements, newElements, pairs);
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
  const pairs = new Map<StateElement, StateElement>();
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
  const remaining = new MatchGroup(oldElements, newElements, pairs);
  remaining.pairUnique((old, next) => hasSameName(old, next) && isBehaviorSubset(old, next));
  pairByPosition(oldElements, newElements, pairs);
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
