import type { TextChange } from '../store/apply-text-diff.ts';

/*
 * A greedy diff for serialized snapshots. It skips matching text, and after a mismatch it searches
 * nearby for a point where the strings match again. The edits aren't minimal, but applying them to
 * the original always produces the target.
 */

/** Strings shorter than this aren't worth diffing. */
const MIN_LENGTH = 1024;

/** Numbers of characters compared at a time when skipping matching text. */
const BLOCK_LENGTHS = [16_384, 1024, 32, 1];

/**
 * Length of the substring used to find where the strings match again. `SEARCH_WINDOW` limits how
 * far ahead to look.
 */
const ANCHOR_LENGTH = 32;
const SEARCH_WINDOW = 64 * 1024;

/** After this many edits, one final edit covers all remaining differences. */
const MAX_EDITS = 32;

/**
 * Returns the edits that turn `original` into `target`, or `undefined` if `target` is short or the
 * edits would insert at least half of it.
 */
export function diffText(original: string, target: string): TextChange[] | undefined {
  if (target.length < MIN_LENGTH) return undefined;
  const changes: TextChange[] = [];
  // What remains to be compared. V8 doesn't copy the text of a slice.
  let [before, after] = [original, target];
  for (let insertedLength = 0; ;) {
    const matchLength = measureMatch(before, after, 'prefix');
    [before, after] = [before.slice(matchLength), after.slice(matchLength)];
    if (before === '' && after === '') return changes;
    const [deleteCount, insertCount] =
      (changes.length < MAX_EDITS && findNextMatch(before, after)) ||
      omitCommonSuffix(before, after);
    insertedLength += insertCount;
    if (insertedLength >= target.length / 2) return undefined;
    // Concatenation copies the text. A slice would keep all of `target` in memory as long as the log.
    const inserted = ` ${after.slice(0, insertCount)}`.slice(1);
    changes.push([original.length - before.length, deleteCount, inserted]);
    [before, after] = [before.slice(deleteCount), after.slice(insertCount)];
  }
}

/** Returns the length of the common prefix of two strings, or of their common suffix. */
function measureMatch(a: string, b: string, side: 'prefix' | 'suffix'): number {
  const maxLength = Math.min(a.length, b.length);
  let length = 0;
  const getBlock = (text: string, size: number) => {
    const start = side === 'prefix' ? length : text.length - length - size;
    return text.slice(start, start + size);
  };
  for (const size of BLOCK_LENGTHS)
    while (length + size <= maxLength && getBlock(a, size) === getBlock(b, size)) length += size;
  return length;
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
  const length = measureMatch(before, after, 'suffix');
  return [before.length - length, after.length - length];
}
