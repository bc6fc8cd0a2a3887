import { describe, expect, it, jest } from '@jest/globals';
import { memoizeByName } from '../../../src/node/wire/memoize-by-name.ts';

function createMemoized() {
  const compute = jest.fn((name: string) => name.length);
  return { compute, memoized: memoizeByName(compute) };
}

describe('memoizeByName', () => {
  it('computes the result for a name once, even if it is 0', () => {
    const { compute, memoized } = createMemoized();
    expect(['', 'n10', '', 'n10'].map(memoized)).toEqual([0, 3, 0, 3]);
    expect(compute).toHaveBeenCalledTimes(2);
  });

  it('does not cache a name of more than 100 characters', () => {
    const { compute, memoized } = createMemoized();
    const name = 'x'.repeat(101);
    expect([name, name].map(memoized)).toEqual([101, 101]);
    expect(compute).toHaveBeenCalledTimes(2);
  });

  it('passes undefined from untyped code to the function instead of throwing', () => {
    expect(memoizeByName(String)(undefined as never)).toBe('undefined');
  });

  it('clears the cache when it exceeds 1,000 names', () => {
    const { compute, memoized } = createMemoized();
    for (let index = 0; index <= 1000; index++) memoized(`c${index}`);
    compute.mockClear();
    memoized('c1000');
    memoized('c0');
    expect(compute.mock.calls).toEqual([['c0']]);
  });
});
