import { expect, test } from '@jest/globals';
import { seeded } from 'maelstate';
import { pickFirstNumber } from '../../src/replication/process-number.ts';

const steps = Array.from({ length: 20 }, (_, index) => index);
const numbers = steps
  .flatMap((seed) => steps.map((ms) => pickFirstNumber({ random: seeded(seed), now: () => ms })))
  .toSorted((a, b) => a - b);

test('processes with similar seeds and start times get distant first numbers', () => {
  const gaps = numbers.map((number, index) => number - (numbers[index - 1] ?? 0));
  expect(Math.min(...gaps)).toBeGreaterThan(1e8);
});

test('the first number of a process has at most 15 digits', () => {
  expect(numbers.at(-1)).toBeLessThan(1e15);
});
