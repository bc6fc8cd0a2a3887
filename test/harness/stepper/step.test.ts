import { expect, it } from '@jest/globals';
import { parseStep, formatStep } from '../../../src/harness/stepper/step.ts';

it.each([
  'start 5',
  'start 3 line',
  'ask n0 write 1 "two words"',
  'deliver',
  'deliver round',
  'deliver n0 n1',
  'drop n0 n1 2',
  'double n0 lin-kv',
  'fire n0',
  'fire n0 2',
  'pass 100',
  'pass n0 0.5',
  'cut n0',
  'cut n0 n1',
  'heal',
  'kill n0',
  'restart n0 empty',
  'kill n1 n0 forever',
  'pass n0 n1 about 100',
  'start 3 line new-clients please',
])('parseStep and formatStep round-trip "%s"', (line) => {
  expect(formatStep(parseStep(line))).toBe(line);
});

it.each([
  ['restart n0 init-only empty', { isEmpty: true, isInitOnly: true }],
  ['start 3 new-clients line', { topology: 'line', hasNewClients: true }],
])('parseStep accepts the order of the words in "%s"', (line, step) => {
  expect(parseStep(line)).toMatchObject(step);
});

it.each([
  ['restart n0 Empty', { node: 'n0', isEmpty: true }],
  ['Start 3 LINE x', { count: 3, topology: 'line', unusedWords: ['x'] }],
  ['ASK N0 write 1 "Two  Words"', { node: 'n0', question: 'write 1 "Two  Words"' }],
])('parseStep ignores the case of "%s", except in an operation', (line, step) => {
  expect(parseStep(line)).toMatchObject(step);
});
