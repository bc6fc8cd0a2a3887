import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { type AnyStateMachine, assign } from 'xstate';
import type { Renamed } from '../../../src/actors/api/machine-module.ts';
import { createOrder, deploy, startWith } from '../../support/actors/deployments.ts';
import { runs } from '../../support/runs.ts';

const withStates = (states: object) => ({ initial: Object.keys(states)[0], states });
const create = (states: object) =>
  createOrder({ ...withStates(states), on: { touch: { actions: assign({ isTouched: true }) } } });

/** Lets each version write the actor `1`, returns to the first one, and waits for a second. */
async function rollBack(first: AnyStateMachine, ...later: [AnyStateMachine, Renamed][]) {
  const fixture = await startWith(first);
  await fixture.start('idle'); // Keeps the first version in the store.
  for (const [machine, renamed] of later) {
    await deploy(fixture, machine, { renamed });
    await fixture.send('1', { type: 'touch' });
  }
  expect((await deploy(fixture, first)).waits).toEqual([]);
  await fixture.pass(1000);
  return fixture.view('1').value;
}

const merge = { review: 'packing' };

test('a rollback leaves an actor in a state that another state was merged into', async () => {
  const [old, next] = [create({ packing: {}, review: {} }), create({ packing: {} })];
  expect(await rollBack(old, [next, merge])).toBe('packing');
});

test('a rollback undoes the rename of a parent, but not a merge inside it', async () => {
  const old = create({ open: withStates({ packing: {}, review: {} }) });
  const next = create({ active: withStates({ packing: {} }) });
  const renamed = { open: 'active', 'open.review': 'active.packing' };
  expect(await rollBack(old, [next, renamed])).toEqual({ open: 'packing' });
});

test('a rollback keeps the timer of a state that another state was merged into', async () => {
  const states = { packing: { after: { 1000: 'late' } }, late: {} };
  const old = create({ ...states, review: { after: { 500: 'packing' } } });
  const renamed = { ...merge, 'review.after.500': 'packing.after.1000' };
  expect(await rollBack(old, [create(states), renamed])).toBe('late');
});

test.each(['review', 'packing'])('a timer targets %s again after a rollback', async (target) => {
  const old = create({ open: { after: { 1000: target } }, packing: {}, review: {} });
  const next = create({ open: { after: { 1000: 'packing' } }, packing: {} });
  expect(await rollBack(old, [next, merge])).toBe(target);
});

test.each<[string, object, Renamed]>([
  ['a renamed state', {}, { ...merge, packing: 'shipping' }],
  ['a final state', { type: 'final' }, merge],
])('a rollback undoes a rename that reused the name of %s', async (_, packing, renamed) => {
  const [old, next] = [create({ review: {}, packing }), create({ packing: {}, shipping: {} })];
  expect(await rollBack(old, [next, renamed])).toBe('review');
});

test('a rollback undoes a merge if it returns to a version without the remaining state', async () => {
  const [old, next] = [create({ review: {} }), create({ packing: {} })];
  const both = create({ review: {}, packing: {} });
  expect(await rollBack(old, [both, {}], [next, merge])).toBe('review');
});

test('removing an entry that was added late does not block the actors that it renamed', async () => {
  const fixture = await startWith(create({ packing: {} }));
  const next = create({ picking: {} });
  await deploy(fixture, next);
  await fixture.start('2');
  await deploy(fixture, next, { renamed: { packing: 'picking' } });
  await deploy(fixture, next);
  expect(fixture.view('1')).toMatchObject({ status: 'active', value: 'picking' });
});

test('a rollback of any mix of renames and merges undoes only the renames', async () => {
  const scenario = fc.record({
    // The actor starts in the first state. Every merge is into `packing`.
    names: fc.shuffledSubarray(['packing', 'review', 'hold'], { minLength: 3 }),
    successors: fc.record<Record<string, string>>({
      packing: fc.constant('packing'),
      review: fc.constantFrom('review', 'audit', 'packing'),
      hold: fc.constantFrom('hold', 'paused', 'packing'),
    }),
    parent: fc.constantFrom('open', 'active'),
  });
  const createNested = (parent: string, names: string[]) =>
    create({ [parent]: withStates(Object.fromEntries(names.map((name) => [name, {}]))) });
  const property = fc.asyncProperty(scenario, async ({ names, successors, parent }) => {
    const renamed: Renamed = parent === 'open' ? {} : { open: parent };
    for (const name of names)
      if (successors[name] !== name) renamed[`open.${name}`] = `${parent}.${successors[name]}`;
    const newNames = names.map((name) => successors[name]!);
    const [old, next] = [createNested('open', names), createNested(parent, newNames)];
    const expected = newNames[0] === 'packing' ? 'packing' : names[0];
    expect(await rollBack(old, [next, renamed])).toEqual({ open: expected });
  });
  await fc.assert(property, { numRuns: runs(30, 200) });
});
