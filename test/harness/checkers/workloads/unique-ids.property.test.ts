import { isDeepStrictEqual } from 'node:util';
import { describe, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import type { HistoryOperation } from '../../../../src/harness/history/operation-tracker.ts';
import { UniqueIdsChecker } from '../../../../src/harness/checkers/workloads/unique-ids-checker.ts';
import { checkDraftEvents, operation } from '../../../support/histories/history-builder.ts';
import { runs } from '../../../support/runs.ts';

const RUNS = runs(500);

/** IDs of various types, from a range small enough that duplicates occur. */
const id = fc.oneof(
  fc.nat(6),
  fc.constantFrom('0', '1', 'a', true, null),
  fc.array(fc.nat(1), { maxLength: 2 }),
  fc.record({ a: fc.nat(1), b: fc.nat(1) }, { noNullPrototype: true }),
  fc.record({ b: fc.nat(1), a: fc.nat(1) }, { noNullPrototype: true }),
);
const replies = fc.array(fc.oneof({ weight: 4, arbitrary: id }, fc.constant(undefined)), {
  maxLength: 6,
});

function isUnique(checker: UniqueIdsChecker, ids: unknown[]): boolean {
  const drafts = ids.flatMap((generatedId, index) =>
    operation('generate', null, generatedId, [2 * index, 2 * index + 1]),
  );
  return !checkDraftEvents(checker, drafts).findings.some(({ type }) => type === 'duplicated');
}

/** Reference implementation: compares every pair of IDs. */
function areUnique(ids: unknown[]): boolean {
  const generated = ids.filter((first) => first !== undefined);
  return generated.every(
    (first, index) => !generated.slice(index + 1).some((other) => isDeepStrictEqual(first, other)),
  );
}

describe('UniqueIdsChecker compared with pairwise comparison', () => {
  it('returns the same verdict for random IDs', () => {
    const seen = { valid: 0, invalid: 0 };
    fc.assert(
      fc.property(replies, (ids) => {
        expect(isUnique(new UniqueIdsChecker(), ids)).toBe(areUnique(ids));
        seen[areUnique(ids) ? 'valid' : 'invalid']++;
      }),
      { numRuns: RUNS },
    );
    expect(Math.min(seen.valid, seen.invalid)).toBeGreaterThan(RUNS / 20);
  });

  it('detects an injected bug that treats a number and its string as equal', () => {
    class StringifyingChecker extends UniqueIdsChecker {
      override end({ completion, ...rest }: HistoryOperation): void {
        if (!completion) return;
        super.end({ ...rest, completion: { ...completion, value: String(completion.value) } });
      }
    }
    const property = fc.property(replies, (ids) => {
      expect(isUnique(new StringifyingChecker(), ids)).toBe(areUnique(ids));
    });
    expect(fc.check(property, { numRuns: RUNS, endOnFailure: true }).failed).toBe(true);
  });
});
