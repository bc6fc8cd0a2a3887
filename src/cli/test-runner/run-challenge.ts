import { UsageError } from '../../node/wire/usage-error.ts';
import type { NodeLoader } from '../../bundler/load-node.ts';
import { assessChallenge } from '../../harness/challenges/assess.ts';
import {
  type Attempt,
  compareAttempts,
  createAttempt,
  readAttempts,
  saveAttempt,
} from '../../harness/challenges/attempts.ts';
import type { Challenge } from '../../harness/challenges/challenges.ts';
import type { Figures } from '../../harness/challenges/figures.ts';
import { listChallengeOptions } from '../../harness/challenges/generate-challenge-options.ts';
import type { Results } from '../../harness/checkers/checker.ts';
import { mergeValidity, selectRules } from '../../harness/checkers/finding.ts';
import { getSeedForRun } from '../../harness/cluster/time/random.ts';
import { DEFAULT_STORE } from '../../harness/results/run-writer.ts';
import type { GivenOptions, TestOptions } from '../../harness/runner/test-options.ts';
import type { NodeCommand } from '../options/format-command.ts';
import type { TestDisplayOptions } from './display-options.ts';
import { isInterrupted, type PerformedTest, performTest } from './perform-test.ts';
import { prepareTest } from './prepare-test.ts';

/** A challenge, and everything that stays the same when it runs again after an edit. */
export interface ChallengePlan {
  challenge: Challenge;
  node: NodeCommand;
  isSimulated: boolean;
  /** The options that replace the challenge's, other than the seed. */
  overrides: Partial<GivenOptions>;
  /** For each seed, the options of the challenge's tests. */
  repetitions: TestOptions[][];
}

/** A challenge's outcome, its missed and met targets, and its tests. */
export interface ChallengeResult {
  word: 'passed' | 'failed' | 'cannot run' | 'stopped';
  /** Set if the challenge failed with an unknown verdict, and must have Maelstrom's exit code for that. */
  isUnknown?: boolean;
  details: string[];
  /** The number of leading `details` that repeat the headline of a test's summary. */
  verdictCount?: number;
  /** The tests of the last seed. */
  tests: PerformedTest[];
  attempt?: Attempt;
}

/**
 * Chooses the seeds and options of a challenge's tests.
 *
 * @param changes options that replace the challenge's
 */
export function planChallenge(
  challenge: Challenge,
  node: NodeCommand,
  { seed, ...overrides }: Partial<GivenOptions>,
  { simulate = false, testCount = 1 }: { simulate?: boolean; testCount?: number },
): ChallengePlan {
  const repetitions = Array.from({ length: testCount }, (_, index) => {
    if (seed === undefined) return listChallengeOptions(challenge, overrides);
    if (index === 0) return listChallengeOptions(challenge, { ...overrides, seed });
    // The user chose only the first seed, so skip a later one whose partitions test nothing.
    const getSeed = (attempt: number) => getSeedForRun(seed, index + attempt * testCount);
    return listChallengeOptions(challenge, overrides, getSeed);
  });
  return { challenge, node, isSimulated: simulate, overrides, repetitions };
}

/** An attempt with overridden options may have been easier, so it is neither saved nor compared. */
const isComparable = ({ overrides }: ChallengePlan) => Object.keys(overrides).length === 0;

/** Returns the last saved attempt that a plan's figures can be compared with. */
export function readPreviousAttempt(plan: ChallengePlan): Attempt | undefined {
  return isComparable(plan) ? readAttempts(DEFAULT_STORE)[plan.challenge.id] : undefined;
}

/** What differs between the runs of one plan. */
interface ChallengeRound {
  previous?: Partial<Figures> | undefined;
  loader?: NodeLoader;
  /** Skips the remaining tests. */
  signal?: AbortSignal;
}

/** Runs a challenge's tests with each seed until one fails, and records the attempt. */
export async function runChallenge(
  plan: ChallengePlan,
  displayOptions: TestDisplayOptions,
  { previous, loader, signal }: ChallengeRound = {},
): Promise<ChallengeResult> {
  const { challenge, node, isSimulated, overrides, repetitions } = plan;
  if (overrides.noHeal && challenge.bounds) {
    const reason =
      "--no-heal doesn't measure latency, which this challenge limits. Use the test command.";
    return { word: 'cannot run', details: [reason], tests: [] };
  }
  const rules = selectRules(displayOptions.strict, overrides);
  const earlierSeeds: Results[] = [];
  for (let index = 0; ; index++) {
    const tests: PerformedTest[] = [];
    try {
      for (const options of repetitions[index]!) {
        const prepared = await prepareTest(options, node, isSimulated, loader);
        const test = await performTest(prepared, { ...displayOptions, challenge: challenge.id });
        tests.push(test);
        if (isInterrupted(test) || signal?.aborted) return { word: 'stopped', details: [], tests };
      }
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return { word: 'cannot run', details: [error.message], tests };
    }
    const assessed = tests.map((test) => test.assessed);
    const others = { earlierSeeds, previous };
    const { passed, missed, reached } = assessChallenge(challenge, assessed, rules, others);
    earlierSeeds.push(...assessed.map(({ results }) => results));
    if (passed && index < repetitions.length - 1) continue;
    const attempt = createAttempt(passed, earlierSeeds);
    const { baselineId: id } = challenge;
    if (id) reached.push(...compareAttempts(attempt, readAttempts(DEFAULT_STORE)[id], id));
    if (repetitions.length > 1) reached.push(describeSeeds(index, repetitions.length, passed));
    if (isComparable(plan)) saveAttempt(DEFAULT_STORE, challenge.id, attempt);
    const validity = mergeValidity(assessed.map(({ verdict }) => verdict['valid?']));
    return {
      word: passed ? 'passed' : 'failed',
      isUnknown: rules === 'maelstrom' && validity === 'unknown',
      details: [...missed, ...reached],
      verdictCount: assessed.filter(({ verdict }) => verdict.reason !== null).length,
      tests,
      attempt,
    };
  }
}

function describeSeeds(passedEarlier: number, count: number, passed: boolean): string {
  const outcome = passed
    ? `All ${count} runs passed`
    : `Run ${passedEarlier + 1} of ${count} failed`;
  return passedEarlier === 0 ? outcome : `${outcome}. Each figure is from its worst run.`;
}
