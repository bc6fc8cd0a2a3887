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

it.each([
  ['user::back', 'user#58;#58;back'],
  ['a\nb', 'a#10;b'],
  ['a%%b', 'a#37;#37;b'],
  ['direction LR', 'direction#32;LR'],
  ['as is', 'as#32;is'],
  ['[[fork]]', '#91;[fork]]'],
  ['[a](b)', '[a]#40;b)'],
  ['_a_ *b* `c`', '#95;a#95; #42;b#42; #96;c#96;'],
  ['a_.b_.c', 'a#95;.b#95;.c'],
  ['$$a$$', '#36;#36;a#36;#36;'],
  ['2. Review', '2#46; Review'],
  ['- a', '#45; a'],
  [' ', '#32;'],
  ['read_ok [a] / v1.2', 'read_ok [a] / v1.2'],
])('toMermaid writes the name %j as %s', (name, escaped) => {
  const text = draw(nest(['a', name], { on: { [name]: 'a' } }));
  expect(text).toContain(`state "${escaped}" as`);
  expect(text).toContain(`s_a --> s_a : ${escaped}\n`);
});
