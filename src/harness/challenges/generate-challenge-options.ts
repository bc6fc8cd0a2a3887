import {
  completeOptions,
  type GivenOptions,
  resolveFaultSchedule,
  type TestOptions,
} from '../runner/test-options.ts';
import { hasNoGap } from './is-too-short.ts';

/** The minimum fraction of the test during which the network should be partitioned. */
const MIN_PARTITIONED_FRACTION = 1 / 4;
/** In a one-second test of two nodes, only about one seed in 50 fits. */
const MAX_SEED_ATTEMPTS = 1000;

/**
 * Applies default options and tries up to `MAX_SEED_ATTEMPTS` seeds to find one whose partitions
 * last long enough, but not for the whole test. With two nodes, a random partition often leaves
 * both nodes connected.
 */
export function generateChallengeOptions(supplied: GivenOptions): TestOptions {
  let options = completeOptions(supplied);
  if (supplied.seed !== undefined || supplied.schedule) return options;
  for (
    let attempts = 1;
    attempts < MAX_SEED_ATTEMPTS && !hasEnoughPartitionTime(options);
    attempts++
  ) {
    options = completeOptions(supplied);
  }
  return options;
}

function hasEnoughPartitionTime(options: TestOptions): boolean {
  const { nemesis, timeLimit } = options;
  if (!nemesis.includes('partition')) return true;
  const schedule = resolveFaultSchedule(options);
  const seconds = schedule
    .filter((fault) => 'cuts' in fault && Object.keys(fault.cuts).length > 0)
    .reduce((sum, { from, to }) => sum + Math.min(to, timeLimit) - from, 0);
  return seconds >= MIN_PARTITIONED_FRACTION * timeLimit && !hasNoGap(schedule, timeLimit);
}
