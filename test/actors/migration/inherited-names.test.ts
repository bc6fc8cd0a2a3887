import { describe, expect, test } from '@jest/globals';
import { fromCallback, spawnChild } from 'xstate';
import { getMachineOutline } from '../../../src/actors/migration/outline/machine-outline.ts';
import { withPreviousNames } from '../../../src/actors/migration/versions/renames.ts';
import { createOrder, deploy, inState, startWith } from '../../support/actors/deployments.ts';

const createSpawner = (src: string, logic: object = fromCallback(() => {})) =>
  createOrder({ entry: spawnChild(src, { id: 'child' }) }, { actors: { [src]: logic } });

describe.each(['ordinary', 'constructor', 'toString'])('a migration with the name %s', (name) => {
  test('undoes the rename of a state in a rollback', async () => {
    const first = createOrder(inState('open'));
    const fixture = await startWith(first);
    await deploy(fixture, createOrder(inState(name)), { renamed: { open: name } });
    await fixture.start('2');
    expect((await deploy(fixture, first)).waits).toEqual([]);
  });

  test('reconstructs the former parent of a state', () => {
    const outline = getMachineOutline(createOrder(inState('open')));
    const { states = {} } = withPreviousNames(outline, { [`${name}.open`]: 'open' }).root;
    expect(Object.entries(states)).toEqual([[name, { states: outline.root.states }]]);
  });

  test('keeps the record of a history state that changes its depth', async () => {
    const create = (history: string) => {
      const states = { a: { on: { next: 'b' } }, b: {}, last: { id: name, history } };
      const open = { initial: 'a', states, on: { pause: 'paused' } };
      const paused = { on: { resume: 'open.last' } };
      return createOrder({ initial: 'open', states: { open, paused } });
    };
    const fixture = await startWith(create('deep'), 'next', 'pause');
    await deploy(fixture, create('shallow'));
    await fixture.send('1', { type: 'resume' });
    expect(fixture.view('1').value).toEqual({ open: 'b' });
  });

  test.each([
    [name, 'worker', undefined],
    ['worker', name, undefined],
    [name, 'worker', createOrder(inState('busy'))],
  ])('suggests an entry for actor logic renamed from %s to %s (%#)', async (from, to, logic) => {
    const fixture = await startWith(createSpawner(from, logic));
    const { waits } = await deploy(fixture, createSpawner(to, logic));
    expect(waits[0]?.what).toContain(`'actors.${from}': 'actors.${to}'`);
  });
});
