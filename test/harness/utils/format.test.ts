import { expect, it } from '@jest/globals';
import { formatBytes } from '../../../src/harness/utils/format.ts';

it.each([
  [0, '0 B'],
  [0.456, '0.46 B'],
  [85.34, '85.3 B'],
  [999.6, '1 kB'],
  [12_345, '12.3 kB'],
  [999_999, '1 MB'],
  [2.5e12, '2500 GB'],
])('formatBytes(%d) is %s', (bytes, text) => {
  expect(formatBytes(bytes)).toBe(text);
});
