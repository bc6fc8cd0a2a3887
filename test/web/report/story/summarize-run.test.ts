import { describe, expect, it } from '@jest/globals';
import type { ReportData } from '../../../../src/harness/report/report-data.ts';
import {
  describeBounds,
  findSlowestValue,
  findUnfinishedValues,
  summarizeRun,
} from '../../../../src/web/report/narrative/summarize-run.ts';

const value = (invokedAt: number, ...delays: (number | null)[]) => ({
  text: '7',
  invokedAt,
  endedAt: invokedAt,
  outcome: 'ok' as const,
  node: 0,
  delays,
});
const uneventfulRun = { summary: [] } as unknown as ReportData;

describe('run summary', () => {
  it('starts with the faults that lasted', () => {
    const run: ReportData = { ...uneventfulRun, summary: [['lasted', 'n0 stayed down']] };
    expect(summarizeRun(run)).toEqual(['Lasting faults: n0 stayed down.']);
  });

  it('finds the unacknowledged values that did not reach all nodes', () => {
    const list = [
      value(0, 0, null),
      { ...value(0, 0, 5), outcome: 'info' as const },
      ...(['info', 'fail', null] as const).map((outcome) => ({ ...value(0, 0, null), outcome })),
    ];
    expect(findUnfinishedValues({ values: { list, total: 5 } })).toEqual([2, 3, 4]);
  });

  it("repeats the terminal's latencies and finds the slowest value", () => {
    const list = [value(0, 0, 2000), value(0, 0, 5000), value(0, 0, 3000), value(0, 0, null)];
    const run = { ...uneventfulRun, values: { list, total: 4 } };
    run.summary = [['staleness', 'reads were stale for 1 ms (median), 4 ms (p95), 4 ms (max)']];
    expect(summarizeRun(run)).toEqual([
      '3 of 4 values reached all nodes.',
      'Reads were stale for 1 ms (median), 4 ms (p95), 4 ms (max).',
    ]);
    expect(findSlowestValue(run)).toBe(1);
  });

  it('labels only the figures that depend on a bound', () => {
    const exact = [2000, 3000, 3000, 3000].map((delay) => value(0, 0, delay));
    const summarize = (...bounds: (number | null)[]) => {
      const list = [...exact, ...bounds.map((delay) => ({ ...value(0, 0, delay), isBound: true }))];
      const run = { ...uneventfulRun, values: { list, total: list.length } };
      return [...summarizeRun(run), describeBounds(run), findSlowestValue(run)];
    };
    expect(summarize(9000)).toEqual([
      "The messages don't show exactly when 1 of 5 values reached each node, so its times are upper bounds.",
      1,
    ]);
    expect(summarize(9000, 9000, 9000, 9000, null)[0]).toBe(
      'At least 8 of 9 values reached all nodes.',
    );
  });

  it('does not count unacknowledged or untraced values as missing from a node', () => {
    const list = [value(0, 0, 2000), { ...value(0, 0, 2000), outcome: 'info' as const }];
    expect(summarizeRun({ ...uneventfulRun, values: { list, total: 9 } })).toEqual([
      'The report traces the first 2 of 9 values.',
    ]);
  });

  it('omits faults that had no effect', () => {
    const cuts = { count: 0, text: '0 messages dropped' };
    const kills = { count: 2, text: '2 nodes killed' };
    expect(summarizeRun({ ...uneventfulRun, effects: [kills, cuts] })).toEqual([
      'Fault effects: 2 nodes killed.',
    ]);
    expect(summarizeRun({ ...uneventfulRun, effects: [cuts] })).toEqual([
      'The faults had no effect.',
    ]);
  });

  it('is empty for a run without faults or values', () => {
    expect(summarizeRun(uneventfulRun)).toEqual([]);
    expect(findSlowestValue(uneventfulRun)).toBeUndefined();
  });
});
