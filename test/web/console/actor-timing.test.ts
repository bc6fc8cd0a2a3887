import { expect, test } from '@jest/globals';
import { createMachine } from 'xstate';
import { readChart } from '../../../src/node/statechart/chart.ts';
import { describeActorTiming } from '../../../src/web/console/actor-timing.ts';

test('the console shows a timer with an infinite delay as never due', () => {
  const timers = [{ event: 'remind', dueAt: new Date(Infinity).toJSON() }];
  const { rows } = describeActorTiming(readChart(createMachine({})), { timers }, 0);
  expect(rows).toEqual([['remind', 'never']]);
});

test.each([
  { times: 1, now: 5000, note: 'for 5 s' },
  { times: 2, now: 5000, note: 'for 5 s, attempt 2' },
  { times: 2, now: 0, note: 'attempt 2' },
])('the note of attempt $times after $now ms is "$note"', ({ times, now, note }) => {
  const running = [{ id: 'charge', beganAt: new Date(0).toJSON(), times }];
  const { notes } = describeActorTiming(readChart(createMachine({})), { running }, now);
  expect(Object.values(notes)).toEqual([note]);
});
