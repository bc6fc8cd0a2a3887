import { completeOptions, type GivenOptions, type TestOptions } from '../runner/test-options.ts';
import { findChallenge } from './challenges.ts';

/** Returns the options in which a test differs from the closest test of its challenge. */
export function findChallengeOverrides(
  id: string,
  last: Partial<TestOptions>,
): Partial<GivenOptions> {
  const { runs, workload } = findChallenge(id);
  const changed = runs.map((run) => {
    const challengeOptions = completeOptions({ ...run, workload });
    const differs = ([name, value]: [string, unknown]) =>
      JSON.stringify(value) !== JSON.stringify(challengeOptions[name as keyof TestOptions]);
    return Object.entries({ ...last, seed: challengeOptions.seed }).filter(differs);
  });
  const [fewest = []] = changed.toSorted((a, b) => a.length - b.length);
  return Object.fromEntries(fewest);
}
