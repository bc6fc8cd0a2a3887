import type { Validity } from '../../harness/checkers/finding.ts';
import type { Verdict } from '../../harness/checkers/checker.ts';
import {
  formatClosingLine,
  formatVerdictHeadline,
} from '../../harness/results/summary/describe-verdict.ts';
import { type Row, formatSummaryRows } from '../../harness/results/summary/format-rows.ts';
import { exitStatuses } from '../../harness/results/summary/run-verdict.ts';
import { stdoutScreen } from './screen.ts';

export function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

export function printRows(rows: readonly Row[]): void {
  print(formatSummaryRows(rows, stdoutScreen));
}

/** Prints rows of a name and figures, with the figures aligned on the right. */
export function printTable(rows: readonly (readonly string[])[]): void {
  const pad = (cell: string, column: number) => {
    const width = Math.max(...rows.map((row) => row[column]?.length ?? 0));
    return column === 0 ? cell.padEnd(width) : cell.padStart(width);
  };
  for (const row of rows) print(row.map(pad).join('   '));
}

/** Prints a verdict with its subject and details. */
export function printOutcome(valid: Validity, subject: string, rows: readonly Row[]): void {
  print(`${formatVerdictHeadline(valid, subject, stdoutScreen)}\n`);
  printRows(rows);
}

/** Prints the closing line and returns the exit code. */
export function conclude(verdict: Verdict): number {
  print(`\n${formatClosingLine(verdict, stdoutScreen)}`);
  return exitStatuses.get(verdict['valid?']) as number;
}
