import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import type { Renamed } from '../../../src/actors/api/machine-module.ts';
import { RenameChain } from '../../../src/actors/migration/versions/renames.ts';
import { UNCONFIRMED } from '../../../src/actors/migration/versions/reused-names.ts';
import { serializeMachineVersion } from '../../../src/actors/migration/versions/versions.ts';
import { type Charts, registerChartVersion } from '../../../src/actors/store/charts.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { createOrder, deploy } from '../../support/actors/deployments.ts';

/** Each letter is a state, and the event that leads to it. */
function create(letters: string) {
  const on = Object.fromEntries([...letters].map((name) => [name, `.${name}`]));
  const states = Object.fromEntries([...letters].map((name) => [name, {}]));
  return createOrder({ initial: 'cart', states: { cart: {}, ...states }, on });
}

/** A version, and the states in which it starts an actor. */
type Deployment = [states: string, renamed?: Renamed, started?: string];

async function listWaiting([first, ...rest]: Deployment[]) {
  const fixture = new ActorHostFixture(create(first![0]));
  const actors: [id: string, state: string][] = [];
  for (const [index, [states, renamed = {}, started = '']] of [first!, ...rest].entries()) {
    await deploy(fixture, create(states), { renamed });
    for (const type of started) {
      actors.push([type + index, type]);
      await fixture.send(type + index, { type });
    }
  }
  expect(actors.map(([id]) => [id, fixture.view(id).value])).toEqual(actors);
  return actors.flatMap(([id, state]) => (fixture.view(id).status === 'waiting' ? state : []));
}

const rename = { a: 'b' };
const shift = { a: 'b', b: 'c' };

test.each<[string, Deployment[]]>([
  ['a new state takes the old name', [['a'], ['b', rename, 'b'], ['ab']]],
  ['a rollback restores a merged state', [['ab'], ['b', rename, 'b'], ['ab']]],
  ['the shift made room for a new state', [['ab'], ['abc', shift, 'abc'], ['abc']]],
  ['new states take two former names', [['a'], ['b', rename], ['c', shift, 'c'], ['abc']]],
])('actors continue after entries are dropped if %s', async (_, deployments) => {
  expect(await listWaiting(deployments)).toEqual([]);
});

test.each<[string, Deployment[], string]>([
  ['made room for a new state', [['ab'], ['abc', shift, 'abc'], ['ab']], 'abc'],
  ['ended in a removal', [['ab'], ['b', { a: 'b', b: null }, 'b'], ['ab']], 'b'],
  ['ended in a name that returns', [['abc'], ['bc', shift, 'bc'], ['abc']], 'bc'],
])('actors wait after the rollback of a shift that %s', async (_, deployments, states) => {
  expect(await listWaiting(deployments)).toEqual([...states]);
});

test('an unrelated deployment does not block an actor in a renamed state', async () => {
  const fixture = new ActorHostFixture(create('a'));
  await deploy(fixture, create('b'), { renamed: rename });
  await fixture.send('idle', { type: 'b' });
  await deploy(fixture, create('ab'), { renamed: rename });
  await fixture.send('busy', { type: 'a' });
  await deploy(fixture, create('ab'));
  // This leaves the version that added `a` unused, so the next deployment removes it.
  await fixture.send('busy', { type: 'b' });
  await deploy(fixture, create('abx'));
  expect(fixture.view('idle')).toMatchObject({ status: 'active', value: 'b' });
});

const serialize = (states: string, renamed: Renamed = {}) =>
  serializeMachineVersion(create(states), { renamed });

test('versions that an earlier release stored do not block a renamed state', () => {
  const all = {
    1: { ...serialize('b', rename), after: 0 },
    2: { ...serialize('ab'), after: 1 },
  };
  expect(RenameChain.between({ current: 2, all }, 1, 2).follow('b')).toBe('b');
});

test('removing unused versions never starts a wait', () => {
  const names = [...'abcd'];
  const states = fc.subarray(names).map((letters) => letters.join(''));
  const renamed = fc.constantFrom<Renamed>(rename, shift, { a: 'b', b: 'a' }, { a: 'b', b: null });
  fc.assert(
    fc.property(states, states, states, renamed, (first, second, third, entries) => {
      const last = serialize(`${third}y`);
      const all = {
        1: { ...serialize(first, entries), after: 0 },
        2: { ...serialize(`${second}x`, entries), after: 1 },
        3: { ...last, after: 2 },
      };
      const pruned = registerChartVersion({ current: 3, all }, last, [1]);
      expect(Object.keys(pruned.all)).toEqual(['1', '3']);
      const listBlocked = (charts: Charts) =>
        names.filter((name) =>
          RenameChain.between(charts, 1, 3).follow(name)?.endsWith(UNCONFIRMED),
        );
      expect(listBlocked({ current: 3, all })).toEqual(expect.arrayContaining(listBlocked(pruned)));
    }),
    { numRuns: 500 },
  );
});
