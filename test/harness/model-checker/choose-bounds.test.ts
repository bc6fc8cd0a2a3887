import { expect, it } from '@jest/globals';
import { type Bounds, DEFAULT_BOUNDS } from '../../../src/harness/model-checker/bounds.ts';
import { searchWithChosenBounds } from '../../../src/harness/model-checker/choose-bounds.ts';

const name = ({ nodeCount, operations, timers = '-' }: Bounds) =>
  `${nodeCount}/${operations}/${timers}`;

/** Each search is named `nodes/operations/timers`, and has a duration and an end. Others never end. */
it.each<[string, boolean, Record<string, [number, string]>, string]>([
  ['keeps the default bounds if they finish', true, { '3/2/-': [9, 'complete'] }, '3/2/- complete'],
  ['keeps the default bounds after Ctrl-C', true, { '3/2/-': [1, 'stopped'] }, '3/2/- stopped'],
  [
    'returns the largest search that finishes within the budget',
    true,
    { '2/1/1': [1, 'doubtful'], '2/2/1': [5, 'complete'], '2/2/2': [6, 'complete'] },
    '2/2/1 complete',
  ],
  [
    'stops at a violation',
    true,
    { '2/1/1': [1, 'complete'], '2/2/1': [1, 'problem'], '2/2/2': [1, 'complete'] },
    '2/2/1 problem',
  ],
  [
    'lets the smallest search exceed the budget',
    true,
    { '2/1/1': [50, 'complete'] },
    '2/1/1 complete',
  ],
  [
    "doesn't bound the timers of a node without any",
    false,
    { '2/1/-': [1, 'complete'], '2/2/-': [1, 'complete'] },
    '2/2/- complete',
  ],
])('searchWithChosenBounds %s', async (_, hasTimers, searches, expected) => {
  let now = 0;
  const { bounds, result } = await searchWithChosenBounds(
    DEFAULT_BOUNDS,
    async (searched, shouldStop) => {
      const [seconds, end] = searches[name(searched)] ?? [1000, 'time'];
      for (const last = now + seconds; ++now < last;)
        if (shouldStop({ hasTimers, states: 1, transitions: 1, depth: 1 }))
          return { end: 'stopped' } as never;
      return { end } as never;
    },
    () => now,
  );
  expect(`${name(bounds)} ${result.end}`).toBe(expected);
});

it("searchWithChosenBounds doesn't accept bounds whose second search it stopped", async () => {
  let now = 0;
  const { bounds } = await searchWithChosenBounds(
    DEFAULT_BOUNDS,
    async ({ nodeCount }, shouldStop) => {
      if (nodeCount > 2) now += 1000;
      shouldStop({ hasTimers: false, states: 1, transitions: 1, depth: 1 });
      return { end: 'complete' } as never;
    },
    () => now,
  );
  expect(name(bounds)).toBe('2/2/-');
});
