import { expect, it } from '@jest/globals';
import {
  MAX_NODE_WARNINGS,
  selectDistinctWarnings,
} from '../../../src/harness/cluster/node-warnings.ts';

it('selectDistinctWarnings merges warnings that differ in values, but not in names', () => {
  const distinct = ['n0 got 1: {"a":[1]}', 'Action "step1"', 'Action "step2"'];
  expect(selectDistinctWarnings([...distinct, 'n1 got 22: {"a":[1,2]}'])).toEqual(distinct);
});

it('selectDistinctWarnings reports that it reached its limit', () => {
  const shown = selectDistinctWarnings(Array.from({ length: 99 }, (_, index) => `step${index}`));
  expect(shown.slice(MAX_NODE_WARNINGS)).toEqual(['Further warnings are omitted.']);
});
