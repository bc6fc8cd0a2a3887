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

function computeEdits(before: string, after: string): TextChange[] {
  const changes: TextChange[] = [];
  let [beforeOffset, afterOffset] = [0, 0];
  for (;;) {
    const matchLength = measureCommonPrefix(before, beforeOffset, after, afterOffset);
    beforeOffset += matchLength;
    afterOffset += matchLength;
    if (beforeOffset === before.length && afterOffset === after.length) return changes;
    const isUnderEditLimit = changes.length < MAX_EDITS;
    const [deleteCount, insertCount] =
      (isUnderEditLimit && findNextMatch(before, beforeOffset, after, afterOffset)) ||
      findCommonSuffix(before, beforeOffset, after, afterOffset);
    changes.push([beforeOffset, deleteCount, after.slice(afterOffset, afterOffset + insertCount)]);
    beforeOffset += deleteCount;
    afterOffset += insertCount;
  }
}

/** Returns the length of the common prefix of the two strings, starting at the given offsets. */
function measureCommonPrefix(
  before: string,
  beforeOffset: number,
  after: string,
  afterOffset: number,
): number {
  const maxLength = Math.min(before.length - beforeOffset, after.length - afterOffset);
  const isSame = (offset: number, size: number) =>
    before.slice(beforeOffset + offset, beforeOffset + offset + size) ===
    after.slice(afterOffset + offset, afterOffset + offset + size);
  let matchLength = 0;
  while (matchLength < maxLength && isSame(matchLength, BLOCK_LENGTH)) matchLength += BLOCK_LENGTH;
  while (
    matchLength < maxLength &&
    before.charCodeAt(beforeOffset + matchLength) === after.charCodeAt(afterOffset + matchLength)
  )
    matchLength++;
  return Math.min(matchLength, maxLength);
}

/**
 * Returns how many characters to delete and insert before the strings match again, or `undefined`
 * if no match is found within the search window.
 */
function findNextMatch(
  before: string,
  beforeOffset: number,
  after: string,
  afterOffset: number,
): [cut: number, added: number] | undefined {
  const searchText = before.slice(beforeOffset, beforeOffset + SEARCH_WINDOW);
  for (
    let skip = 0;
    skip < SEARCH_WINDOW && afterOffset + skip + ANCHOR_LENGTH <= after.length;
    skip = 2 * skip + 8
  ) {
    let [deleteCount, insertCount] = [
      searchText.indexOf(after.slice(afterOffset + skip, afterOffset + skip + ANCHOR_LENGTH)),
      skip,
    ];
    if (deleteCount < 0) continue;
    while (
      deleteCount > 0 &&
      insertCount > 0 &&
      searchText[deleteCount - 1] === after[afterOffset + insertCount - 1]
    ) {
      deleteCount--;
      insertCount--;
    }
    return [deleteCount, insertCount];
  }
  return undefined;
}

/**
 * Returns how many characters to delete and insert to reach the common suffix of the two strings.
 */
function findCommonSuffix(
  before: string,
  beforeOffset: number,
  after: string,
  afterOffset: number,
): [number, number] {
  let [deleteCount, insertCount] = [before.length - beforeOffset, after.length - afterOffset];
  const isSame = () =>
    before.slice(beforeOffset + deleteCount - BLOCK_LENGTH, beforeOffset + deleteCount) ===
    after.slice(afterOffset + insertCount - BLOCK_LENGTH, afterOffset + insertCount);
  while (Math.min(deleteCount, insertCount) >= BLOCK_LENGTH && isSame()) {
    deleteCount -= BLOCK_LENGTH;
    insertCount -= BLOCK_LENGTH;
  }
  while (
    deleteCount > 0 &&
    insertCount > 0 &&
    before[beforeOffset + deleteCount - 1] === after[afterOffset + insertCount - 1]
  ) {
    deleteCount--;
    insertCount--;
  }
  return [deleteCount, insertCount];
}
