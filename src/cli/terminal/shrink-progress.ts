import { formatCountedNoun } from '../../harness/utils/format.ts';

const FIRST_LINE_AFTER_MS = 500;
const LINE_EVERY_MS = 5000;

/** The start of each line of progress. */
export const SHRINK_PROGRESS_PREFIX = 'Shrinking the failure: ';

/**
 * Prints the progress of shrinking to stderr, at a limited rate. It can't use a timer, because
 * replaying a scenario blocks the event loop.
 */
export class ShrinkProgress {
  #nextLineAt = performance.now() + FIRST_LINE_AFTER_MS;

  show(size: string): void {
    if (performance.now() < this.#nextLineAt) return;
    this.#nextLineAt = performance.now() + LINE_EVERY_MS;
    process.stderr.write(`${SHRINK_PROGRESS_PREFIX}${size}\n`);
  }

  readonly showSteps = (count: number | undefined): void => {
    if (performance.now() < this.#nextLineAt) return;
    this.show(count === undefined ? 'replaying it step by step' : formatCountedNoun(count, 'step'));
  };
}
