import type { Results } from '../../checkers/checker.ts';
import { resolveFaultSchedule, type TestOptions } from '../../runner/test-options.ts';
import { formatWarningRows, type Row } from './format-rows.ts';

/** Enough for requests to overlap, and too little to cause timeouts. */
const SUGGESTED_LATENCY_MS = 5;

/**
 * Returns whether a simulated run used services that always replied in zero time. A node then
 * finishes each request before the next one starts, so the run can't expose a race.
 */
export function hasInstantServices(options: TestOptions, { net }: Pick<Results, 'net'>): boolean {
  if (options.latency > 0 || !net?.services) return false;
  return !resolveFaultSchedule(options).some((fault) => 'services' in fault);
}

/** Returns the warning for a run with instant services, and a command that adds latency. */
export function buildLatencyWarningRows(
  options: TestOptions,
  formatCommand: (options: TestOptions) => string,
): Row[] {
  return [
    ...formatWarningRows(['Services replied instantly. To test for races, add latency:']),
    ['', formatCommand({ ...options, latency: SUGGESTED_LATENCY_MS }), 'copy'],
  ];
}
