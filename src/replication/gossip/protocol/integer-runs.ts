/* A list of ascending integers as text, in which `3..6,9` stands for 3, 4, 5, 6, and 9. */

/** The longest list. Without a limit, a short text could fill the memory. */
export const MAX_RUN_INTEGERS = 100_000;

const RUN = /^(\d{1,15})(?:\.\.(\d{1,15}))?$/;

/** Returns whether a value can be part of such a list. */
export const fitsRun = (value: unknown): value is number =>
  typeof value === 'number' && value % 1 === 0 && value >= 0 && value < 1e15;

export function formatRuns(integers: readonly number[]): string {
  let text = '';
  integers.forEach((integer, index) => {
    if (integers[index - 1] !== integer - 1) text += `${text && ','}${integer}`;
    else if (integers[index + 1] !== integer + 1) text += `..${integer}`;
  });
  return text;
}

/** Returns the integers, or `undefined` if the text isn't such a list or has no run. */
export function parseRuns(text: string): number[] | undefined {
  if (!text.includes('..')) return undefined;
  const integers: number[] = [];
  for (const run of text.split(',', MAX_RUN_INTEGERS + 1)) {
    const match = RUN.exec(run);
    if (!match) return undefined;
    const first = +match[1]!;
    const last = +(match[2] ?? first);
    if (last < first || integers.length + last - first >= MAX_RUN_INTEGERS) return undefined;
    for (let integer = first; integer <= last; integer++) integers.push(integer);
  }
  return integers;
}
