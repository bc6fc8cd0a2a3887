import { expect, it } from '@jest/globals';
import type { ChartLayout } from '../../../src/diagram/layout.ts';
import { getActiveStateBounds, orderByEntry } from '../../../src/web/shared/statechart/camera.ts';

const states = ['a.on', 'b.off', 'b.on'].map((path, index) => ({
  state: { path, children: [] },
  x: 1000 * index,
  y: 0,
  width: 50,
  height: 50,
}));

it('the camera follows the region that changed last, if not all active states fit', () => {
  let order: string[] = [];
  const positions = ['b.off', 'b.on', 'b.on'].map((path) => {
    order = orderByEntry(order, new Set(['a.on', path]));
    const layout = { states } as unknown as ChartLayout;
    return getActiveStateBounds(layout, order, { width: 300, height: 300 })?.x;
  });
  expect(positions).toEqual([0, 2000, 2000]);
});
