import { expect, it } from '@jest/globals';
import { findChallenge } from '../../../src/harness/challenges/challenges.ts';
import { generateChallengeOptions } from '../../../src/harness/challenges/generate-challenge-options.ts';
import { resolveFaultSchedule } from '../../../src/harness/runner/test-options.ts';

const { workload, runs } = findChallenge('6c');

it('generateChallengeOptions always partitions the nodes when the challenge requires partitions', () => {
  for (let attempt = 0; attempt < 100; attempt++) {
    const cuts = resolveFaultSchedule(generateChallengeOptions({ workload, ...runs[0] })).flatMap(
      (fault) => ('cuts' in fault ? Object.keys(fault.cuts) : []),
    );
    expect(cuts).toContain('n0');
  }
});

it('generateChallengeOptions keeps an explicit seed and terminates for a single node', () => {
  expect(generateChallengeOptions({ workload, ...runs[0], seed: 7 }).seed).toBe(7);
  expect(generateChallengeOptions({ workload, ...runs[0], nodeCount: 1 }).nodeCount).toBe(1);
});

it('generateChallengeOptions avoids a partition that lasts for a whole short test', () => {
  for (let attempt = 0; attempt < 20; attempt++) {
    const options = generateChallengeOptions({ workload, ...runs[0], timeLimit: 2 });
    expect(resolveFaultSchedule(options)[0]!.to).toBeLessThan(2);
  }
});
