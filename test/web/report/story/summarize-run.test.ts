import { describe, expect, it } from '@jest/globals';
import type { ReportData } from '../../../../src/harness/report/report-data.ts';
import {
  describeBounds,
  explainPropagationDelay,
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
const operation = (invokedAt: number, outcome: 'ok' | 'fail' | 'info', f = 'read') => ({
  f,
  outcome,
  process: 0,
  invokedAt,
  latency: 0,
});
const uneventfulRun = {
  summary: [],
  span: { from: 0, to: 20 },
  faults: [],
  operations: { list: [operation(0, 'ok')], total: 1, sampleInterval: 1 },
} as unknown as ReportData;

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

  it('reports propagation times and finds the slowest value', () => {
    const list = [value(0, 0, 2000), value(0, 0, 5000), value(0, 0, 3000), value(0, 0, null)];
    const run = { ...uneventfulRun, values: { list, total: 4 } };
    expect(summarizeRun(run)).toEqual([
      '3 of 4 values reached all nodes. The median time to reach all nodes was 3 ms, and the maximum was 5 ms.',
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
      'The median time to reach all nodes was 3 ms, and the maximum was at most 9 ms.',
      "The messages don't show exactly when 1 of 5 values reached each node, so its times are upper bounds.",
      1,
    ]);
    expect(summarize(1000)[0]).toMatch(/the maximum was 3 ms/);
    expect(summarize(9000, 9000, 9000, 9000, null)[0]).toBe(
      'At least 8 of 9 values reached all nodes. The median time to reach all nodes was at most 9 ms, and the maximum was at most 9 ms.',
    );
  });

  it('does not count unacknowledged or untraced values as missing from a node', () => {
    const list = [value(0, 0, 2000), { ...value(0, 0, 2000), outcome: 'info' as const }];
    expect(summarizeRun({ ...uneventfulRun, values: { list, total: 9 } })).toEqual([
      'The report traces the first 2 of 9 values.',
      'The median time to reach all nodes was 2 ms, and the maximum was 2 ms.',
    ]);
  });

  it('reports fault effects and the operations that failed during faults', () => {
    const list = [
      operation(5, 'ok'),
      operation(15, 'info'),
      operation(16, 'fail', 'cas'),
      operation(17, 'info', 'cas'),
    ];
    const run: ReportData = {
      ...uneventfulRun,
      faults: [{ kind: 'kill', from: 10, to: 20, text: '' }],
      effects: [{ count: 1, text: '1 node killed' }],
      operations: { list, total: 4, sampleInterval: 1 },
    };
    expect(summarizeRun(run)).toEqual([
      'Fault effects: 1 node killed.',
      'During faults, 2 of 3 operations failed or timed out, compared with 0 of 1 at other times.',
    ]);
    const withCrash = [operation(15, 'ok'), operation(16, 'info', 'crash')];
    const summarize = (sampleInterval: number) =>
      summarizeRun({
        ...run,
        effects: [],
        operations: { list: withCrash, total: 2, sampleInterval },
      });
    expect(summarize(1)).toEqual(['No operation timed out, even during faults.']);
    expect(summarize(2)).toEqual([]);
  });

  it.each<[string, ReportData['summary'], number | null, boolean]>([
    ['every value reached all nodes', [], 3000, true],
    ['a value did not', [], null, false],
    ['a fault lasted', [['lasted', 'n1 stayed down']], 3000, false],
  ])('decides whether to compare times during faults if %s', (_, summary, delay, isCompared) => {
    const list = [value(0, 0, 2000), value(15, 0, 5000), value(16, 0, delay)];
    const faults = [{ kind: 'kill' as const, from: 10, to: 20, text: '' }];
    const text = summarizeRun({ ...uneventfulRun, summary, faults, values: { list, total: 3 } });
    expect(text.join().includes('Values added during faults took up to 5 ms')).toBe(isCompared);
  });

  it('counts the final operations as operations during a lasting fault', () => {
    const run: ReportData = {
      ...uneventfulRun,
      summary: [['lasted', 'n1 stayed down']],
      faults: [{ kind: 'kill', from: 10, to: 20, text: '' }],
      operations: {
        list: [operation(15, 'info'), operation(20, 'ok')],
        total: 2,
        sampleInterval: 1,
      },
    };
    expect(summarizeRun(run).at(-1)).toBe('During faults, 1 of 2 operations failed or timed out.');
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

  it('explains a propagation delay caused by lost messages', () => {
    const lost = { newValues: [0], lostTo: 'n2 was down' };
    const list = [
      lost,
      { newValues: [0] },
      { ...lost, newValues: [1] },
      { ...lost, lostTo: 'n1 → n2 was partitioned' },
    ];
    const run = { messages: { list }, run: { nodes: [] } } as unknown as ReportData;
    expect(explainPropagationDelay(0, run)).toEqual([
      '2 messages carrying this value were lost: n2 was down, n1 → n2 was partitioned.',
    ]);
    expect(explainPropagationDelay(1, run)).toEqual([
      '1 message carrying this value was lost: n2 was down.',
    ]);
    expect(explainPropagationDelay(2, run)).toEqual([]);
  });

  it('names the node that forwarded a value late', () => {
    const message = (src: string, dest: string, sentAt: number) => ({
      src,
      dest,
      sentAt,
      newValues: [0],
    });
    const list = [message('n0', 'n1', 1e4), message('n1', 'n2', 3e5)];
    const run = {
      run: { nodes: ['n0', 'n1', 'n2'] },
      values: { list: [{ invokedAt: 1e4, delays: [0, 1e4, 3e5] }] },
      messages: { list },
    } as unknown as ReportData;
    expect(explainPropagationDelay(0, run)).toEqual([
      'n1 held the value for 280 ms before sending it to n2.',
    ]);
    list.splice(1, 0, message('n1', 'n2', 2e4));
    expect(explainPropagationDelay(0, run)).toEqual([]); // The late message was a retry.
  });

  it('is empty for a run without faults or values', () => {
    expect(summarizeRun(uneventfulRun)).toEqual([]);
    expect(findSlowestValue(uneventfulRun)).toBeUndefined();
  });
});
