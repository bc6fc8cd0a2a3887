import { describe, expect, it } from '@jest/globals';
import type { RecordedValue } from '../../../../src/harness/report/report-data.ts';
import { countMissingOverTime } from '../../../../src/web/report/charts/missing-values.ts';
import {
  getPropagationDelays,
  createHeatScale,
  NEVER_RECEIVED,
  toHeatColumns,
} from '../../../../src/web/report/charts/heat-map.ts';

const value = (invokedAt: number, ...delays: (number | null)[]): RecordedValue => ({
  text: '0',
  invokedAt,
  endedAt: invokedAt + 100_000,
  outcome: 'ok',
  node: 0,
  delays,
});

/** Three values on two nodes. The first two are added at almost the same time. */
const values = [
  value(1_000_000, 0, 300_000),
  value(1_000_100, 200_000, 100_000),
  value(5_000_000, 0, null),
];

it('getPropagationDelays returns the delay to each node in seconds', () => {
  expect(getPropagationDelays(values[0] as RecordedValue)).toEqual([0, 0.3]);
  expect(getPropagationDelays(values[2] as RecordedValue)).toEqual([0, NEVER_RECEIVED]);
});

describe('toHeatColumns', () => {
  it('merges values at the same pixel into one column with the longest delays', () => {
    const columns = toHeatColumns(values, { from: 0, to: 10 }, 100);
    expect(columns).toEqual([
      { from: 10, to: 24, delays: [0.2, 0.3], values: [1, 0] },
      { from: 50, to: 64, delays: [0, NEVER_RECEIVED], values: [2, 2] },
    ]);
  });

  it('ends a column where the next column starts', () => {
    const columns = toHeatColumns(values, { from: 0, to: 100 }, 100);
    expect(columns.map(({ from, to }) => [from, to])).toEqual([
      [1, 5],
      [5, 19],
    ]);
  });
});

it('createHeatScale ranges from 0 to the longest delay, and to at least 1 second', () => {
  const scale = createHeatScale(values);
  expect(scale).toMatchObject({ max: 1 });
  expect([0, 0.1, 1].map((delay) => Number(scale.normalize(delay).toFixed(1)))).toEqual([
    0, 0.7, 1,
  ]);
  expect(createHeatScale([value(0, 4e6)]).normalize(4)).toBe(1);
});

it('countMissingOverTime counts acknowledged values until each node receives them', () => {
  const { times, missingCounts } = countMissingOverTime(
    { list: values, kills: [] },
    ['n0', 'n1'],
    9,
  );
  expect(times.at(-1)).toBe(9);
  expect(Math.max(...missingCounts)).toBe(2);
  expect(missingCounts.at(-1)).toBe(1); // The last value never reached the second node.
});

it('countMissingOverTime counts the values of a killed node until it has them again', () => {
  const list = [{ ...value(0, 0, 0), regainedAt: [[], [4e6]] }];
  const kills = [2e6, 6e6].map((at) => ({ node: 'n1', earliest: at, restartedAt: at + 1e6 }));
  expect(countMissingOverTime({ list, kills }, ['n0', 'n1'], 9)).toEqual({
    times: [0, 2, 2, 4, 4, 6, 6, 9],
    missingCounts: [0, 0, 1, 1, 0, 0, 1, 1],
  });
});
