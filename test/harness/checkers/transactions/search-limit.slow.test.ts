import { expect, it } from '@jest/globals';
import type { HistoryEvent } from '../../../../src/harness/history/history.ts';
import { checkWorkloadHistory, getVerdictsByFinding } from '../../../support/histories/recorded.ts';

const read = (key: number, ...items: number[]) => ['r', key, items];
const append = (key: number) => ['append', key, 1];

/** Creates a history in which only the strict search finds cycles. `size` sets how long that takes. */
function createHistory(size: number): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const add = (type: HistoryEvent['type'], process: number, value: unknown) =>
    events.push({ index: events.length, time: events.length, type, process, f: 'txn', value });
  const run = (process: number, steps: unknown[][], type: 'ok' | 'info' = 'ok') => {
    const request = steps.map(([f, key, item]) => [f, key, f === 'r' ? null : item]);
    add('invoke', process, request);
    add(type, process, steps);
  };
  const keys = Array.from({ length: size }, (_, index) => 10 + index);
  // Allowed write skews, which form long cycles through an indeterminate transaction.
  for (const key of keys) run(key, [read(0), append(key)]);
  run(0, [append(0)]);
  for (let index = 0; index < 6 * size; index++) run(0, [append(10 + size + index)]);
  run(0, [append(1)], 'info');
  run(1, [read(1, 1), ...keys.map((key) => read(key))]);
  // The violation: a reader sees a client's second write, but not its first.
  run(2, [append(2)]);
  run(2, [append(3)], 'info');
  run(3, [read(3, 1), read(2)]);
  const finalReads = [0, 2, ...keys].map((key) => read(key, 1));
  run(4, finalReads);
  return events;
}

it('a strict cycle search that reaches its limit makes only the strict verdict unknown', () => {
  const settings = { consistencyModels: ['strong-session-snapshot-isolation'] };
  const check = (size: number) =>
    getVerdictsByFinding(checkWorkloadHistory('txn-list-append', createHistory(size), settings));
  expect(check(5)).toEqual({ 'G-single-process': [true, false] });
  expect(check(3000)).toEqual({ undecided: [true, 'unknown'] });
}, 120_000);
