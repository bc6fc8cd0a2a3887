import { expect, test } from '@jest/globals';
import { runDeployment } from '../../support/actors/run-deployment.ts';
import {
  deployments,
  type Element,
  hasLookalikes,
  type Version,
} from '../../support/actors/random-edits.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

test('after random edits, each running element does its own job or waits for an entry in renamed', async () => {
  let blocked = 0;
  const property = fc.asyncProperty(deployments, async (deployment) => {
    const { actual, expected, renamed } = await runDeployment(deployment);
    expect(actual).toEqual(expected);
    if (Object.keys(renamed).length > 0) blocked++;
  });
  await fc.assert(property, { numRuns: runs(100, 3000) });
  expect(blocked).toBeGreaterThan(5);
}, 600_000);

test('one compatible edit blocks no actor unless the state has lookalikes', async () => {
  const compatible = deployments.filter(
    ({ next, edits: [edit, ...others] }) =>
      others.length === 0 &&
      edit !== 'remove' &&
      edit !== 'change a target' &&
      // That edits every function, and position identifies only one.
      !(edit === 'toggle the minifier' && next.kind !== 'after' && next.elements.length > 1) &&
      // A minifier can turn an added function into a lookalike.
      !(
        edit === 'add' &&
        next.isMinified &&
        next.elements.some(({ style }) => style === 'numbered')
      ) &&
      !hasLookalikes(next),
  );
  const property = fc.asyncProperty(compatible, async (deployment) => {
    expect((await runDeployment(deployment)).renamed).toEqual({});
  });
  await fc.assert(property, { numRuns: runs(40, 500) });
}, 600_000);

// A known bug. A fix needs entries in `renamed` that name their version.
test.failing('a late null entry does not stop the lookalike of a removed invocation', async () => {
  const removed: Element = { job: 0, style: 'numbered', delay: 2 };
  const kept: Element = { ...removed, job: 1, target: 'paid' };
  const old: Version = {
    kind: 'invoke',
    elements: [removed, kept],
    firstNumber: 0,
    isMinified: false,
  };
  const next = { ...old, elements: [{ ...kept, target: 'closed' }] };
  const { actual, expected } = await runDeployment({
    old,
    next,
    edits: ['remove', 'change a target'],
  });
  expect(actual).toEqual(expected);
});
