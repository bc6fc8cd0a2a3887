import { describe, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import type { HistoryOperation } from '../../../../src/harness/history/operation-tracker.ts';
import { SetChecker } from '../../../../src/harness/checkers/workloads/set-checker.ts';
import { broadcast, checkDraftEvents, read } from '../../../support/histories/history-builder.ts';
import { runs } from '../../../support/runs.ts';

const RUNS = runs(500);
const VALUES = 4;

const span = fc.tuple(fc.nat(20), fc.nat(10)).map(([start, duration]) => [start, start + duration]);
const adds = fc.array(fc.record({ span, isOpen: fc.boolean() }), {
  minLength: 1,
  maxLength: VALUES,
});
const reads = fc.array(fc.record({ span, values: fc.subarray([0, 1, 2, 3]) }), { maxLength: 6 });

type Adds = { span: number[]; isOpen: boolean }[];
type Reads = { span: number[]; values: number[] }[];

/** Assigns a distinct time to each event. Ties are broken with invocations first, then by index. */
function assignTimes(addOperations: Adds, readOperations: Reads) {
  const events = [...addOperations, ...readOperations].flatMap(({ span: [start, end] }, index) => [
    { at: start as number, index, end: 0 },
    { at: end as number, index, end: 1 },
  ]);
  const sorted = events.toSorted((a, b) => a.at - b.at || a.end - b.end || a.index - b.index);
  const getTime = (index: number, end: number) =>
    sorted.findIndex((event) => event.index === index && event.end === end);
  const getSpan = (index: number): [number, number] => [getTime(index, 0), getTime(index, 1)];
  return {
    spanOfAdd: getSpan,
    spanOfRead: (index: number) => getSpan(addOperations.length + index),
  };
}

/** Reference implementation: classifies one value directly from the definition. */
function classifyValue(
  value: number,
  added: [number, number | undefined],
  readOperations: { values: number[]; span: [number, number] }[],
): 'stable' | 'lost' | 'never-read' {
  const since = readOperations.filter(({ span: [, end] }) => end > added[0]);
  const returning = since.filter(({ values }) => values.includes(value));
  const omitting = since.filter(({ values }) => !values.includes(value));
  const confirmationTimes = [
    ...(added[1] === undefined ? [] : [added[1]]),
    ...returning.map((r) => r.span[1]),
  ];
  const isLater = (a: { span: [number, number] }, b: { span: [number, number] }) =>
    a.span[0] > b.span[0];
  if (returning.some((candidate) => omitting.every((other) => isLater(candidate, other))))
    return 'stable';
  const missed = omitting.filter((candidate) =>
    returning.every((other) => isLater(candidate, other)),
  );
  const isLost =
    confirmationTimes.length > 0 &&
    missed.some(({ span: [start] }) => start > Math.min(...confirmationTimes));
  return isLost ? 'lost' : 'never-read';
}

/** Returns the checker's result and the result that the reference implementation expects. */
function compare(checker: SetChecker, addOperations: Adds, readOperations: Reads) {
  const { spanOfAdd, spanOfRead } = assignTimes(addOperations, readOperations);
  const { workload } = checkDraftEvents(checker, [
    ...addOperations.flatMap(({ isOpen }, value) => {
      const [start, end] = spanOfAdd(value);
      return broadcast(value, isOpen ? [start] : [start, end], 100 + value);
    }),
    ...readOperations.flatMap(({ values }, index) => read(values, spanOfRead(index), index)),
  ]);
  const outcomes = addOperations.map(({ isOpen }, value) => {
    const [start, end] = spanOfAdd(value);
    const timedReads = readOperations.map(({ values }, index) => ({
      values,
      span: spanOfRead(index),
    }));
    return classifyValue(value, [start, isOpen ? undefined : end], timedReads);
  });
  const getValuesWith = (outcome: string) =>
    [...outcomes.keys()].filter((value) => outcomes[value] === outcome);
  const expected = {
    lost: getValuesWith('lost'),
    'never-read': getValuesWith('never-read'),
    'stable-count': getValuesWith('stable').length,
  };
  return { workload, expected };
}

describe('SetChecker compared with a reference implementation', () => {
  it('classifies every value the same way in random histories', () => {
    const seen = { lost: 0, stable: 0 };
    fc.assert(
      fc.property(adds, reads, (addOperations, readOperations) => {
        const { workload, expected } = compare(
          new SetChecker('broadcast'),
          addOperations,
          readOperations,
        );
        expect(workload).toMatchObject(expected);
        if (expected.lost.length > 0) seen.lost++;
        if (expected['stable-count'] > 0) seen.stable++;
      }),
      { numRuns: RUNS },
    );
    expect(Math.min(seen.lost, seen.stable)).toBeGreaterThan(RUNS / 20);
  });

  it('detects an injected bug that orders reads by completion time', () => {
    class CompletionOrderChecker extends SetChecker {
      override end(operation: HistoryOperation): void {
        const { completion, invoked } = operation;
        super.end({ ...operation, invoked: completion ?? invoked });
      }
    }
    const property = fc.property(adds, reads, (addOperations, readOperations) => {
      const { workload, expected } = compare(
        new CompletionOrderChecker('broadcast'),
        addOperations,
        readOperations,
      );
      expect(workload).toMatchObject(expected);
    });
    expect(fc.check(property, { numRuns: RUNS, endOnFailure: true }).failed).toBe(true);
  });
});
