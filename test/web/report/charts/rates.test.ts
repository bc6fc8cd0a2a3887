import { describe, expect, it } from '@jest/globals';
import type {
  OperationOutcome,
  RecordedOperation,
} from '../../../../src/harness/report/report-data.ts';
import { computeThroughput } from '../../../../src/web/report/charts/rates.ts';

const read = (seconds: number, outcome: OperationOutcome = 'ok', latency = 0): RecordedOperation =>
  ({ f: 'read', outcome, process: 0, invokedAt: seconds * 1e6, latency }) as const;

/** Creates reads at a constant rate, starting at time 0. */
const steady = (rate: number, seconds: number) =>
  Array.from({ length: rate * seconds }, (_, index) => read(index / rate));

describe('computeThroughput', () => {
  it.each([1, 2.3, 2.5, 2.8, 10, 650.5])(
    'reports a constant rate through the end of a steady load of %s s',
    (seconds) => {
      const { series } = computeThroughput({ list: steady(100, seconds), sampleInterval: 1 }, [
        'read',
      ]);
      for (const rate of series[0]?.rates ?? []) expect(Math.round(rate / 5)).toBe(20);
    },
  );

  it('counts a timed-out operation at its invocation time, like the latency chart', () => {
    const list = [read(1.5, 'info', 5e6), ...steady(10, 8)];
    const { times, series } = computeThroughput({ list, sampleInterval: 1 }, ['read']);
    const unknown = series.find(({ outcome }) => outcome === 'info');
    expect(times[unknown?.rates.findIndex((rate) => rate > 0) ?? -1]).toBe(1.5);
  });

  it('scales sampled operations by the sampling factor', () => {
    const { series } = computeThroughput({ list: steady(10, 2), sampleInterval: 4 }, ['read']);
    expect(series[0]?.rates[0]).toBe(40);
  });
});
