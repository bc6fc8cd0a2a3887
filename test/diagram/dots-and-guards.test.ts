import { expect, it } from '@jest/globals';
import * as xstate from 'xstate';
import { collapseStates, filterChartStates } from '../../src/diagram/excerpt.ts';
import { toMermaid } from '../../src/diagram/formats/mermaid.ts';
import { type Chart, readChart } from '../../src/node/statechart/chart.ts';
import { getGuardLabel } from '../../src/node/statechart/names.ts';
import { getLeafStateKeys } from '../../src/node/statechart/state-value.ts';
import { SeededRandom } from '../node/interpreter/seeded-random.ts';

const { and, createActor, createMachine, not, or } = xstate as any;

it('the label of a random combined guard evaluates as the guard does in XState', () => {
  const random = new SeededRandom(1);
  const generate = (depth: number): unknown => {
    const operand = () => generate(depth - 1);
    if (depth === 0 || random.chance(20)) return random.pick(['true', 'false']);
    return random.chance(30)
      ? not(operand())
      : random.pick([and, or])([operand(), ...random.array(2, operand)]);
  };
  for (let count = 0; count < 200; count++) {
    const guard = generate(3);
    const guards = { true: () => true, false: () => false };
    const actor = createActor(createMachine({ on: { go: { guard, actions: 'a' } } }, { guards }));
    const code = getGuardLabel(guard)
      .replaceAll('and', '&&')
      .replaceAll('or', '||')
      .replaceAll('not', '!');
    expect([code, new Function(`return ${code}`)()]).toEqual([
      code,
      actor.getSnapshot().can({ type: 'go' }),
    ]);
  }
});

/** Draws a machine in which one key is `key`, and replaces that key and all identifiers. */
function draw(key: string, excerpt: (chart: Chart) => Chart): string {
  const target = key.replaceAll('.', '\\.');
  const inner = { initial: 'b', states: { b: { on: { up: '#other' } } } };
  const states = {
    a: { ...inner, on: { over: target, down: `${target}.b` } },
    [key]: { ...inner, id: 'other', on: { back: 'a.b' } },
    'a-c': {},
    last: { type: 'history', target },
  };
  const text = toMermaid(excerpt(readChart(createMachine({ id: 'm.n', initial: 'a', states }))));
  const ids = [...new Set(text.match(/\bs_\w*/g))];
  return text
    .replaceAll('#46;', '.')
    .replaceAll(/\bs_\w*/g, (id) => `${ids.indexOf(id)}`)
    .replaceAll(key, 'KEY');
}

it.each(['a.b', 'a.c', '2. Review'])('the key "%s" is drawn like a key without dots', (key) => {
  const excerpts: ((chart: Chart) => Chart)[] = [
    (chart) => chart,
    (chart) => filterChartStates(chart, ['a']),
    (chart) =>
      collapseStates(
        chart,
        () => true,
        () => [],
      ),
  ];
  for (const excerpt of excerpts) expect(draw(key, excerpt)).toBe(draw('plain', excerpt));
  expect(getLeafStateKeys({ a: {}, [key]: {} })).toEqual(['a', key]);
});
