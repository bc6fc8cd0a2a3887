import {
  getSourceKind,
  hasEqualCode,
  hasSameBehavior,
  hasSameName,
  hasSameStableParts,
  hasSameStructure,
  type MatchPredicate,
} from './compare-elements.ts';
import { type StateElement, UNNUMBERED_CODE } from './machine-outline.ts';

/*
 * If several modules declare `save`, a bundler names them `save`, `save$1`, and so on. The numbers
 * depend on the rest of the bundle, so one element's old code can equal another element's new code.
 * Elements whose code differs only in these numbers are called lookalikes.
 */

type Elements = readonly StateElement[];

/** Compares elements by their delay or ID, or by their position if they have neither. */
const comparePlaces =
  (oldElements: Elements, newElements: Elements): MatchPredicate =>
  (old, next) =>
    old.name === undefined
      ? oldElements.length === newElements.length &&
        oldElements.indexOf(old) === newElements.indexOf(next)
      : hasSameName(old, next);

/** Returns an element and its lookalikes, or nothing if it has none. */
function getLookalikes(next: StateElement, newElements: Elements): Elements {
  const code = next[UNNUMBERED_CODE];
  const group = newElements.filter((other) => code && other[UNNUMBERED_CODE] === code);
  return group.some((other) => !hasEqualCode(other, next)) ? group : [];
}

/** Returns the new lookalikes whose code doesn't occur in the same order among the old elements. */
function findRenumbered(oldElements: Elements, newElements: Elements): Elements {
  return newElements.filter((next) => {
    const codes = getLookalikes(next, newElements).map(({ code }) => code);
    const oldCodes = oldElements.map(({ code }) => code).filter((code) => codes.includes(code));
    return codes.join() !== oldCodes.join();
  });
}

/**
 * Matches renumbered elements by their delay, ID, or position, provided that every old element is
 * still in its place. Lookalikes that only exchanged their code count as moved, because reordering
 * the elements and reordering the imports look the same.
 */
export function pairRenumbered(
  oldElements: Elements,
  newElements: Elements,
): Map<StateElement, StateElement> {
  const isOldCode = ({ code }: StateElement) => oldElements.some((old) => old.code === code);
  const hasMoved: MatchPredicate = (old, next) =>
    !hasEqualCode(old, next) && [next, ...getLookalikes(next, newElements)].every(isOldCode);
  const hasSamePlace = comparePlaces(oldElements, newElements);
  const renumbered = findRenumbered(oldElements, newElements);
  const pairs = new Map<StateElement, StateElement>();
  for (const old of oldElements) {
    const next = newElements.find((candidate) => hasSamePlace(old, candidate));
    if (!next || !hasSameStructure(old, next) || hasMoved(old, next)) return new Map();
    if (renumbered.includes(next)) pairs.set(old, next);
  }
  return pairs;
}

/**
 * Removes the matches that renumbering can have caused, so that they block the actor instead of
 * running another element's code.
 *
 * @param isConfirmed whether a match has other evidence
 */
export function removeRenumberedGuesses(
  oldElements: Elements,
  newElements: Elements,
  pairs: Map<StateElement, StateElement>,
  isConfirmed: MatchPredicate,
): void {
  const inPlace = pairRenumbered(oldElements, newElements);
  const renumbered = findRenumbered(oldElements, newElements);
  const hasSamePlace = comparePlaces(oldElements, newElements);
  const isAccountedFor = (old: StateElement) => {
    const next = pairs.get(old);
    return next !== undefined && (hasEqualCode(old, next) || hasSamePlace(old, next));
  };
  const hasNewRival: MatchPredicate = (old, next) =>
    renumbered.includes(next) &&
    getLookalikes(next, newElements).some(
      (other) => other !== next && hasSameStableParts(old, other),
    );
  // Only a digest of the old code remains, so any element whose code is gone can have been a lookalike.
  const hasOldRival: MatchPredicate = (old, next) =>
    !hasSamePlace(old, next) &&
    oldElements.some(
      (other) =>
        other !== old &&
        !isAccountedFor(other) &&
        getSourceKind(other) === getSourceKind(next) &&
        hasSameBehavior(other, next),
    );
  const isGuess: MatchPredicate = (old, next) =>
    next[UNNUMBERED_CODE] !== undefined &&
    !inPlace.has(old) &&
    !isConfirmed(old, next) &&
    (hasNewRival(old, next) || hasOldRival(old, next));
  // Removing one match can make its old element a rival in another.
  for (;;) {
    const guesses = [...pairs].filter(([old, next]) => isGuess(old, next));
    if (guesses.length === 0) return;
    for (const [old] of guesses) pairs.delete(old);
  }
}
