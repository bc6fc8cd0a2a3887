import { expect, it } from '@jest/globals';
import { markNondeterministic } from '../../../../src/harness/runner/simulation/trial-runs.ts';

it.each([
  [true, 'unknown'],
  [false, false],
])('markNondeterministic maps the strict verdict %s to %s', (before, after) => {
  const results = { 'valid?': true, 'strictly-valid?': before, findings: [] };
  expect(markNondeterministic({ end: 'completed', results } as never).results).toMatchObject({
    'valid?': 'unknown',
    'strictly-valid?': after,
  });
});
