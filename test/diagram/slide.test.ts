import { expect, it } from '@jest/globals';
import { createMachine } from 'xstate';
import { extractSubchart } from '../../src/diagram/excerpt.ts';
import { toSlide } from '../../src/diagram/formats/slide.ts';
import { readChart } from '../../src/node/statechart/chart.ts';

it('toSlide draws the states below an only child, and the child of the selected state', async () => {
  const b = { initial: 'c', states: { c: { initial: 'e', states: { e: {} } }, d: {} } };
  const chart = readChart(
    createMachine({ initial: 'a', states: { a: { initial: 'b', states: { b } } } }),
  );
  expect(await toSlide(chart)).toContain('data-state="a.b.d"');
  expect(await toSlide(extractSubchart(chart, 'a.b.c')!)).toContain('data-state="a.b.c.e"');
});
