import { toPrintableText } from '../../utils/format.ts';
import { plainScreen, type Screen } from './screen.ts';

/**
 * A labeled row of a summary. The kinds `bad` and `doubt` color the row as an error or a warning. A
 * `copy` row is never wrapped, so that users can copy it. A `code` row is preformatted, and isn't
 * wrapped either.
 */
export type Row = [
  name: string,
  text: string,
  kind?: 'bad' | 'doubt' | 'copy' | 'code' | undefined,
];

/** The minimum width of the label column. */
const MIN_LABEL_WIDTH = 10;
/** The space between the label column and the text column. */
const GAP = '  ';
/** Below this terminal width, wrapping is left to the terminal. */
const MIN_WRAP_WIDTH = 40;

/**
 * Formats rows as two columns, wrapped to the screen width. A blank line separates errors and
 * warnings from the rows that follow.
 */
export function formatSummaryRows(rows: readonly Row[], screen: Screen = plainScreen): string {
  const nameWidth = Math.max(MIN_LABEL_WIDTH, ...rows.map(([name]) => name.length));
  return rows
    .map((row, index) => {
      const [, , kind] = row;
      const [, , previousKind] = rows[index - 1] ?? [];
      const startsSection =
        previousKind === 'code' || (isProblem(previousKind) && !isProblem(kind));
      return (startsSection ? '\n' : '') + formatRow(row, nameWidth, screen);
    })
    .join('\n');
}

function isProblem(kind: Row[2]): kind is 'bad' | 'doubt' {
  return kind === 'bad' || kind === 'doubt';
}

function formatRow([name, text, kind]: Row, nameWidth: number, screen: Screen): string {
  const indent = ' '.repeat(nameWidth) + GAP;
  const { width = 0 } = screen;
  const shouldWrap = width >= MIN_WRAP_WIDTH && kind !== 'copy' && kind !== 'code';
  const lines = toPrintableText(text)
    .split('\n')
    .flatMap((line) => (shouldWrap ? wrap(line, width - indent.length) : [line]));
  const tone = isProblem(kind) ? kind : undefined;
  const paint = (line: string) => (tone ? screen.paint(tone, line) : line);
  const first = screen.paint(tone ?? 'name', toPrintableText(name).padStart(nameWidth)) + GAP;
  return lines.map((line, index) => (index === 0 ? first : indent) + paint(line)).join('\n');
}

/** Wraps a line at spaces. A word longer than the width stays intact so that users can copy it. */
function wrap(line: string, width: number): string[] {
  const lines: string[] = [];
  let current = '';
  for (const word of line.match(/\s*\S+/g) ?? ['']) {
    if (current !== '' && current.length + word.length > width) {
      lines.push(current);
      current = word.trimStart();
    } else {
      current += word;
    }
  }
  return [...lines, current];
}

/** Returns one row for each warning. */
export function formatWarningRows(warnings: readonly string[]): Row[] {
  return warnings.map((text) => ['warning', text, 'doubt']);
}
