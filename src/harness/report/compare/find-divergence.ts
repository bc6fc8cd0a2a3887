import { isSameJson } from '../../../node/wire/json/canonical-json.ts';
import { parseExact } from '../../../node/wire/json/exact-json.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import type { JournalLine } from '../../results/read-journal.ts';
import { readLines } from '../../results/read-lines.ts';

/** The point at which two message journals diverge. */
export interface JournalDivergence {
  /** Number of lines in the common prefix. */
  common: number;
  /** The next line of each journal, or `undefined` for a journal that has no more lines. */
  next: readonly (JournalLine | undefined)[];
}

/**
 * Finds the first line that differs between two message journals. Returns `undefined` if they are
 * identical.
 *
 * @throws UsageError if a journal cannot be read.
 */
export function findDivergence(files: readonly [string, string]): JournalDivergence | undefined {
  const journals = files.map((file) => readLines(file, (text) => text));
  try {
    for (let common = 0; ; common++) {
      const texts = journals.map((journal) => journal.next().value as string | undefined);
      if (texts[0] === texts[1]) {
        if (texts[0] === undefined) return undefined;
        continue;
      }
      const next = texts.map(
        (text, side) => text && parseLine(text, `${files[side]}, line ${common + 1}`),
      );
      // Lines that differ only in property order are equal.
      if (!isSameJson(next[0], next[1])) return { common, next: next as JournalDivergence['next'] };
    }
  } finally {
    for (const journal of journals) journal.return(undefined); // Closes the file.
  }
}

function parseLine(text: string, location: string): unknown {
  try {
    return parseExact(text);
  } catch (error) {
    throw new UsageError(`${location}: ${(error as Error).message}`);
  }
}
