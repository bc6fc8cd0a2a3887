import type { Rules } from '../../checkers/finding.ts';
import type { TestOptions } from '../../runner/test-options.ts';
import type { TestOutcome } from '../../runner/test-run.ts';
import { describeOutcome } from './describe-outcome.ts';
import type { Row } from './format-rows.ts';
import type { Screen } from './screen.ts';

/** What a terminal shows of a saved test. */
export interface TestSummary {
  options: TestOptions;
  rules: Rules;
  outcome: TestOutcome & { simulatedSeconds?: number };
  /** The likely causes of the findings. */
  causes: readonly Row[];
  /** The real duration of the test. */
  seconds: number;
  folder: string;
  /** The path of the report, or why there is none. */
  report: string | Error;
  inspection: string | undefined;
  /** The commands that repeat the test, and that open it in the player. */
  command: string;
  play: string | undefined;
}

/** Formats the short summary of a test, and where its files are. */
export function describeTest(test: TestSummary, screen: Screen, lastRows: readonly Row[] = []) {
  const { options, rules, outcome, causes, seconds, folder, report, inspection, command, play } =
    test;
  const more: Row[] = [
    ...formatSpeedRows(outcome.simulatedSeconds, seconds),
    ['results', folder, 'copy'],
    ['report', typeof report === 'string' ? report : `none: ${report.message}`, 'copy'],
  ];
  if (inspection !== undefined) more.push(['inspection', inspection]);
  more.push(['repeat', command, 'copy']);
  if (play) more.push(['replay', play, 'copy']);
  more.push(...lastRows);
  return describeOutcome(outcome, options, { rules, causes, more, screen, isShort: true });
}

function formatSpeedRows(simulatedSeconds: number | undefined, seconds: number): Row[] {
  if (simulatedSeconds === undefined) return [];
  const speed = Math.round(simulatedSeconds / seconds);
  const suffix = speed > 1 ? `: ${speed} simulated seconds per second` : '';
  return [['simulated', `${simulatedSeconds.toFixed(1)} s in ${seconds.toFixed(2)} s${suffix}`]];
}
