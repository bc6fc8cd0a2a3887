import { expect, it } from '@jest/globals';
import { createMachine } from 'xstate';
import { toMermaid } from '../../src/diagram/formats/mermaid.ts';
import { readChart } from '../../src/node/statechart/chart.ts';

const nest = (keys: string[], child: object = {}) => ({
  initial: keys[0]!,
  states: Object.fromEntries(keys.map((key) => [key, child])),
});
const draw = (config: object) => toMermaid(readChart(createMachine(config)));

it('toMermaid gives no state the ID of another state, a marker, or an extra box', () => {
  const suffixes = ['start', 'end', 'any', 'does'];
  const keys = ['a', 'a_', '_a', 'a-a', 'x45', '_start', ...suffixes];
  const ids = draw(nest(keys, nest(keys, nest(['a'])))).match(/(?<=" as )\w+/g)!;
  const all = ids.flatMap((id) => [id, ...suffixes.map((suffix) => `${id}_${suffix}`)]);
  expect(ids).toHaveLength(211);
  expect(all.filter((id, index) => all.indexOf(id) !== index)).toEqual([]);
});
