import { expect, it } from '@jest/globals';
import { simulate } from 'maelstate/testing';
import { forgetfulIds } from '../../../support/nodes/forgetful-ids.ts';

const test = {
  node: forgetfulIds,
  workload: 'unique-ids',
  nodeCount: 3,
  nemesis: ['kill'],
} as const;

it.each([1, 2, 3])(
  'a short kill test suggests options that find the bug with seed %i',
  async (seed) => {
    const short = await simulate({ ...test, seed, timeLimit: 5, rate: 20, strict: true });
    expect(short.valid).toBe(true);
    expect(short.summary).toMatch(/no restarted node .* --time-limit 40 --nemesis-interval 10/);
    const long = await simulate({ ...test, seed, timeLimit: 40, nemesisInterval: 10 });
    expect([long.valid, long.results.hasUntestedRestarts]).toEqual([false, undefined]);
  },
);

it('a test without kills has no warning about restarts', async () => {
  const { summary } = await simulate({ ...test, nemesis: ['pause'], timeLimit: 2 });
  expect(summary).not.toContain('restart');
});
