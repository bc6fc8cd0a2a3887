import { expect, it } from '@jest/globals';
import { ChartCache } from '../../../src/harness/viewer/chart-cache.ts';

it('ChartCache draws a machine without states, also after many promise actors', async () => {
  const chart = await new Promise((resolve) => {
    const cache = new ChartCache(resolve);
    const add = (config: object) =>
      cache.toView({ type: '@xstate.actor', definition: JSON.stringify(config) } as never);
    for (let index = 0; index < 200; index++)
      expect(add({ id: `x:${index}` })).toMatchObject({ chart: null });
    expect(add({ id: 'm', on: { read: { actions: 'reply' } } })).toMatchObject({ chart: 0 });
  });
  expect(chart).toMatchObject({ layout: expect.anything() });
});

it('ChartCache gives no chart to an actor whose definition is null', () => {
  const record = { type: '@xstate.actor', definition: null };
  expect(new ChartCache(() => {}).toView(record as never)).toMatchObject({ chart: null });
});
