import type { TextChange } from '../store/apply-text-diff.ts';

/*
 * A greedy diff for serialized snapshots. It skips matching text, and after a mismatch it searches
 * nearby for a point where the strings match again. The edits aren't minimal, but applying them to
 * `before` always produces `after`.
 */

/** Strings shorter than this aren't worth diffing. */
const MIN_LENGTH = 1024;

/** Number of characters compared at a time when skipping matching text. */
const BLOCK_LENGTH = 4096;

/**
 * Length of the substring used to find where the strings match again. `SEARCH_WINDOW` limits how
 * far ahead to look.
 */
const ANCHOR_LENGTH = 32;
const SEARCH_WINDOW = 64 * 1024;

/** After this many edits, one final edit covers all remaining differences. */
const MAX_EDITS = 32;

/**
 * Returns the edits that turn `before` into `after`, or `undefined` if `after` is short or the
 * edits would insert at least half of it.
 */
export function diffText(before: string, after: string): TextChange[] | undefined {
  if (after.length < MIN_LENGTH) return undefined;
  const changes = computeEdits(before, after);
  const length = changes.reduce((sum, [, , text]) => sum + text.length, 0);
  return length < after.length / 2 ? changes : undefined;
}

function computeEdits(original: string, target: string): TextChange[] {
  const changes: TextChange[] = [];
  // What remains to be compared. V8 doesn't copy the text of a slice.
  let [before, after] = [original, target];
  for (;;) {
    const matchLength = measureCommonPrefix(before, after);
    [before, after] = [before.slice(matchLength), after.slice(matchLength)];
    if (before === '' && after === '') return changes;
    const [deleteCount, insertCount] =
      (changes.length < MAX_EDITS && findNextMatch(before, after)) ||
      omitCommonSuffix(before, after);
    changes.push([original.length - before.length, deleteCount, after.slice(0, insertCount)]);
    [before, after] = [before.slice(deleteCount), after.slice(insertCount)];
  }
}

function measureCommonPrefix(a: string, b: string): number {
  const maxLength = Math.min(a.length, b.length);
  const isSameBlock = (start: number) =>
    a.slice(start, start + BLOCK_LENGTH) === b.slice(start, start + BLOCK_LENGTH);
  let length = 0;
  while (length < maxLength && isSameBlock(length)) length += BLOCK_LENGTH;
  while (length < maxLength && a.charCodeAt(length) === b.charCodeAt(length)) length++;
  return Math.min(length, maxLength);
}

/**
 * Returns how many characters to delete and insert before the strings match again, or `undefined`
 * if no match is found within the search window.
 */
function findNextMatch(before: string, after: string): [number, number] | undefined {
  const window = before.slice(0, SEARCH_WINDOW);
  for (
    let skip = 0;
    skip < SEARCH_WINDOW && skip + ANCHOR_LENGTH <= after.length;
    skip = 2 * skip + 8
  ) {
    const index = window.indexOf(after.slice(skip, skip + ANCHOR_LENGTH));
    if (index >= 0) return omitCommonSuffix(before.slice(0, index), after.slice(0, skip));
  }
  return undefined;
}

/** Returns the lengths of two strings without their common suffix. */
function omitCommonSuffix(before: string, after: string): [number, number] {
  let [deleted, inserted] = [before.length, after.length];
  for (const size of [BLOCK_LENGTH, 1]) {
    const isSame = () =>
      before.slice(deleted - size, deleted) === after.slice(inserted - size, inserted);
    while (Math.min(deleted, inserted) >= size && isSame()) {
      deleted -= size;
      inserted -= size;
    }
  }
  return [deleted, inserted];
}
