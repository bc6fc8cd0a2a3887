import { describe, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import { checkWorkloadHistory } from '../../../support/histories/recorded.ts';
import {
  buildSequentialHistory,
  type Step,
} from '../../../support/histories/sequential-history.ts';
import { runs } from '../../../support/runs.ts';

const RUNS = runs(500);

const adds = fc.array(fc.record({ delta: fc.integer({ min: -5, max: 5 }), isOpen: fc.boolean() }), {
  maxLength: 9,
});
const reads = fc.array(fc.integer({ min: -20, max: 20 }), { maxLength: 3 });

/** Reference implementation: returns the sums for every subset of the indeterminate adds. */
function possibleSums(operations: readonly { delta: number; isOpen: boolean }[]): Set<number> {
  let sums = new Set([0]);
  for (const { delta, isOpen } of operations) {
    sums = new Set([...sums].flatMap((sum) => (isOpen ? [sum, sum + delta] : [sum + delta])));
  }
  return sums;
}

function createSteps(
  operations: readonly { delta: number; isOpen: boolean }[],
  finalReads: number[],
): Step[] {
  return [
    ...operations.map(({ delta, isOpen }): Step => ['add', delta, isOpen ? 'info' : 'ok']),
    ...finalReads.map((value): Step => ['read', null, 'ok', value, undefined, { 'final?': true }]),
  ];
}

describe('counter checker compared with brute force', () => {
  it('accepts and lists exactly the sums that some subset of indeterminate adds produces', () => {
    const seen = { valid: 0, invalid: 0 };
    fc.assert(
      fc.property(adds, reads, (operations, finalReads) => {
        const { workload } = checkWorkloadHistory(
          'pn-counter',
          buildSequentialHistory(createSteps(operations, finalReads)),
        );
        const sums = possibleSums(operations);
        const isValid = finalReads.every((value) => sums.has(value));
        const hasAdded = operations.some(({ delta }) => delta !== 0);
        expect(workload['valid?']).toBe(isValid && !hasAdded ? 'unknown' : isValid);
        seen[isValid ? 'valid' : 'invalid']++;
        const ranges = workload.acceptable as [number, number][];
        const acceptableSums = ranges.flatMap(([low, high]) =>
          Array.from({ length: high - low + 1 }, (_, index) => low + index),
        );
        expect(acceptableSums).toEqual([...sums].toSorted((a, b) => a - b));
      }),
      { numRuns: RUNS },
    );
    expect(Math.min(seen.valid, seen.invalid)).toBeGreaterThan(RUNS / 20);
  });
});
