import { expect, it } from '@jest/globals';
import { play } from 'maelstate/testing';
import { fromPromise } from 'xstate';
import echo from '../../../machines/echo/echo.ts';
import promise from '../../../machines/how-to/promise.ts';

const run = { workload: 'echo', choices: 'start 1\nask n0 echo 7' };

it('play() needs await only if the node uses promises', async () => {
  expect(play({ ...run, node: echo })).toStrictEqual([]);
  expect(play({ ...run, node: promise })).toEqual([expect.stringContaining('await play')]);
  expect(await play({ ...run, node: promise })).toStrictEqual([]);
});

it.each([
  ['never settles', () => new Promise(() => {}), /^deadlock/],
  ['rejects', () => Promise.reject(new Error('no result')), /no result/],
])('play() reports a promise that %s', async (_, compute, violation) => {
  const node = promise.provide({ actors: { compute: fromPromise(compute) as never } });
  expect(await play({ ...run, node })).toContainEqual(expect.stringMatching(violation));
});

it('play() skips only missing messages and timers, and only with skipMissing', () => {
  const steps = { node: echo, workload: 'echo', choices: 'start 2\nfire n0\ndeliver n0 n1' };
  expect(() => play(steps)).toThrow('no known timer');
  expect(play({ ...steps, skipMissing: true })).toEqual([]);
  expect(() => play({ ...steps, choices: 'start 2\nfire n9', skipMissing: true })).toThrow(
    'Unknown node',
  );
});
