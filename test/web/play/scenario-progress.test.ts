import { expect, it } from '@jest/globals';
import { findFailingStep, getFirstShownStep } from '../../../src/web/play/scenario-progress.ts';

it('a saved run opens at its end, and another scenario at its start', () => {
  const scenario = { name: 'x', choices: ['start 2', 'kill n0', 'restart n0'] };
  expect(getFirstShownStep(scenario, false)).toBe(1);
  expect(getFirstShownStep({ ...scenario, isFailure: true }, false)).toBe(3);
});

it.each([
  [[undefined, 'two leaders', 'two leaders'], 1, 2],
  [[undefined, undefined, undefined], 2, 2],
  [[undefined, undefined, undefined], undefined, 3],
])('the failing step for the problems %j and the prediction %j is %i', (problems, since, step) => {
  expect(
    findFailingStep(
      problems.map((problem) => ({ problem })),
      since,
    ),
  ).toBe(step);
});
