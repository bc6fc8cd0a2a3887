import type { Results } from '../../checkers/checker.ts';
import type { Rules } from '../../checkers/finding.ts';
import { MIN_NEMESIS_INTERVALS } from '../../faults/generate-schedule.ts';
import { resolveTestWorkload, type TestOptions } from '../../runner/test-options.ts';
import { getReplyTimeoutMs } from '../../runner/worker.ts';
import { formatWarningRows, type Row } from './format-rows.ts';
import { getRunVerdict } from './run-verdict.ts';

function getTimeoutSeconds(options: TestOptions): number {
  return getReplyTimeoutMs(resolveTestWorkload(options), options.latency) / 1000;
}

/**
 * Lengthens a test so that a restarted node stays up until its client has stopped waiting for the
 * killed one. The shortest gap between two kills is half an interval.
 */
export function lengthenForRestarts(options: TestOptions): TestOptions {
  const minInterval = Math.ceil(2 * getTimeoutSeconds(options));
  return {
    ...options,
    timeLimit: Math.max(options.timeLimit, MIN_NEMESIS_INTERVALS * minInterval),
    nemesisInterval: Math.max(options.nemesisInterval, minInterval),
  };
}

/** Returns the warning for a test that passed without asking a restarted node. */
export function buildRestartWarningRows(
  results: Results,
  options: TestOptions,
  rules: Rules,
): Row[] {
  if (!results.hasUntestedRestarts || getRunVerdict(results, rules)['valid?'] !== true) return [];
  return formatWarningRows([describeUntestedRestarts('this test', options)]);
}

/** @param runs The affected runs, such as `3 of 20 runs`. */
export function describeUntestedRestarts(runs: string, options: TestOptions): string {
  const { timeLimit, nemesisInterval } = lengthenForRestarts(options);
  const isTooShort = timeLimit > options.timeLimit || nemesisInterval > options.nemesisInterval;
  const advice =
    isTooShort && !options.schedule && !options.operations
      ? `Use --time-limit ${timeLimit} --nemesis-interval ${nemesisInterval}`
      : 'Check that a restarted node has a client, and stays up until its next operation';
  return `In ${runs}, no restarted node received a client request before the time limit, so bugs in recovery can go unnoticed. A client waits ${getTimeoutSeconds(options)} s for a node that was down. ${advice}`;
}
