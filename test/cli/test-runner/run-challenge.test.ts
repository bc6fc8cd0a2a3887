import { expect, it } from '@jest/globals';
import { planChallenge } from '../../../src/cli/test-runner/run-challenge.ts';
import { findChallenge } from '../../../src/harness/challenges/challenges.ts';
import { resolveFaultSchedule } from '../../../src/harness/runner/test-options.ts';

it('planChallenge follows a given seed with distinct seeds that partition the network', () => {
  const node = { bin: 'node.ts', args: [] };
  const plan = planChallenge(findChallenge('6c'), node, { seed: 1 }, { testCount: 30 });
  const tests = plan.repetitions.map((options) => options.at(-1)!);
  expect(tests[0]!.seed).toBe(1);
  expect(new Set(tests.map(({ seed }) => seed)).size).toBe(30);
  const unpartitioned = tests
    .slice(1)
    .filter((options) =>
      resolveFaultSchedule(options).every(
        (fault) => !('cuts' in fault) || Object.keys(fault.cuts).length === 0,
      ),
    );
  expect(unpartitioned.map(({ seed }) => seed)).toEqual([]);
});
