import { expect, it } from '@jest/globals';
import {
  splitIntoBatches,
  estimateJsonLength,
} from '../../../../src/replication/raft/state/size/estimate-json-length.ts';
import { VersionedMap } from '../../../../src/replication/collections/versioned-map.ts';

it('estimateJsonLength approximates the JSON length of small values', () => {
  for (const value of [
    { type: 'write', key: 'a', value: ['x'.repeat(100), 1234567] },
    'ä',
    [],
    {},
  ]) {
    const { length } = JSON.stringify(value);
    expect(Math.abs(estimateJsonLength(value) - length)).toBeLessThan(12);
  }
});

it('estimateJsonLength approximates the JSON length of large collections by sampling', () => {
  const list = Array.from({ length: 50_000 }, (_, key) => ({ key, text: 'x'.repeat(100) }));
  for (const value of [list, Object.fromEntries(list.map((item) => [`a${item.key}`, item]))]) {
    expect(estimateJsonLength(value) / JSON.stringify(value).length).toBeCloseTo(1, 1);
  }
});

it('estimateJsonLength stays accurate when later entries are longer', () => {
  const list = Array.from({ length: 20_000 }, (_, key) => [`${key}`, 'x'.repeat(key / 100)]);
  const map = VersionedMap.of(list as [string, string][]);
  expect(estimateJsonLength({ map }) / JSON.stringify({ map }).length).toBeCloseTo(1, 1);
});

it('splitIntoBatches limits batches by count and length and keeps every item', () => {
  const list = [1, 1, 1, 50, 1, 200, 200, 1].map((length) => ({ text: 'x'.repeat(length) }));
  const batches = splitIntoBatches(list, 3, 100);
  expect(batches.map(({ length }) => length)).toEqual([3, 2, 1, 1, 1]);
  expect(batches.flat()).toEqual(list);
  expect(splitIntoBatches([], 3, 100)).toEqual([[]]);
});
