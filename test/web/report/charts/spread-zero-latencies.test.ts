import { expect, it } from '@jest/globals';
import { spreadZeroLatencies } from '../../../../src/web/report/charts/spread-zero-latencies.ts';

it('spreadZeroLatencies offsets zero-latency points so that series do not overlap', () => {
  const series = { label: '', color: '', shape: 'dot' } as const;
  const rows = spreadZeroLatencies([
    { ...series, values: [0, null, 0.5] },
    { ...series, values: [null, 0.2, null] },
    { ...series, values: [0, 0, null] },
  ]).map(({ values }) => values);
  expect(rows[0]).toEqual([expect.closeTo(0), null, 0.5]);
  expect(rows[1]).toEqual([null, 0.2, null]);
  const [below, same] = rows[2] as [number, number];
  expect(below).toBeLessThan(0);
  expect(same).toBe(below);
});
