import {
  completeOptions,
  type GivenOptions,
  resolveFaultSchedule,
  type TestOptions,
} from '../runner/test-options.ts';
import type { Challenge } from './challenges.ts';
import { hasNoGap } from './is-too-short.ts';

/** The minimum fraction of the test during which the network should be partitioned. */
const MIN_PARTITIONED_FRACTION = 1 / 4;
/** In a one-second test of two nodes, only about one seed in 50 fits. */
const MAX_SEED_ATTEMPTS = 1000;

/** Returns the options of each of a challenge's tests. `changes` replace the challenge's options. */
export function listChallengeOptions(
  { runs, workload }: Challenge,
  changes: Partial<GivenOptions>,
  getSeed?: (attempt: number) => number,
): TestOptions[] {
  return runs.map((run) => {
    const settings = { ...run.settings, ...changes.settings };
    return generateChallengeOptions({ ...run, ...changes, settings, workload }, getSeed);
  });
}

/**
 * Applies default options and tries up to `MAX_SEED_ATTEMPTS` seeds to find one whose partitions
 * last long enough, but not for the whole test. With two nodes, a random partition often leaves
 * both nodes connected.
 *
 * @param getSeed Returns the seeds to try. By default, they are random.
 */
export function generateChallengeOptions(
  supplied: GivenOptions,
  getSeed?: (attempt: number) => number,
): TestOptions {
  if (supplied.seed !== undefined) return completeOptions(supplied);
  for (let attempt = 0; ; attempt++) {
    const options = completeOptions({ ...supplied, ...(getSeed && { seed: getSeed(attempt) }) });
    const isLast = supplied.schedule || attempt === MAX_SEED_ATTEMPTS - 1;
    if (isLast || hasEnoughPartitionTime(options)) return options;
  }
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
