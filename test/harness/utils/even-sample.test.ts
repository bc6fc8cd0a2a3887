import { expect, it } from '@jest/globals';
import { EvenSample } from '../../../src/harness/utils/even-sample.ts';

const createSample = (count: number, isPinned: (number: number) => boolean = () => false) => {
  const sample = new EvenSample<number>(100);
  for (let number = 0; number < count; number++) sample.add(number, () => number, isPinned(number));
  return sample;
};

it.each([0, 1, 100, 101, 250, 10_000, 12_345])(
  'EvenSample retains a bounded, evenly spaced sample of %s items',
  (count) => {
    const { list, total, sampleInterval } = createSample(count);
    expect(total).toBe(count);
    expect(list).toEqual(
      Array.from(
        { length: Math.ceil(count / sampleInterval) },
        (_, index) => index * sampleInterval,
      ),
    );
    expect(list.length).toBeLessThanOrEqual(100);
    expect(list.length).toBeGreaterThanOrEqual(Math.min(count, 50));
  },
);

it('EvenSample retains pinned items in their original order', () => {
  const sample = createSample(10_000, (number) => [777, 9999].includes(number));
  expect(sample.list).toEqual(expect.arrayContaining([0, 777, 9999]));
  expect(sample.list).toEqual(sample.list.toSorted((a, b) => a - b));
  expect(sample.get(777)).toBe(777);
  expect(sample.get(778)).toBeUndefined();
});
