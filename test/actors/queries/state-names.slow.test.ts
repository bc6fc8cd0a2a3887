import { expect, test } from '@jest/globals';
import { createMachine } from 'xstate';
import { onBackEnds } from '../../support/actors/on-back-ends.ts';

/** Each actor's ID is the ID of the state that it moves to. */
const ids = ['review', 'v1', 'v12', 'draft', 'nested', 'flat', 'long', 'card', 'slash'];

const machine = createMachine({
  id: 'form',
  initial: 'new',
  on: Object.fromEntries(ids.map((id) => [id, `#${id}`])),
  states: {
    new: {},
    '2. Review': { id: 'review' },
    v1: { id: 'v1' },
    'v1.2': { id: 'v12' },
    'v2.0': {
      type: 'parallel',
      states: { 'step.1': { initial: 'a.', states: { 'a.': { id: 'draft' } } }, audit: {} },
    },
    a: { initial: 'b', states: { b: { id: 'nested' } } },
    'a.b': { id: 'flat' },
    '1.2.3.4.5.6.7.8': { id: 'long' },
    'pay.card': { id: 'card' },
    'x\\y': { id: 'slash' },
  },
});

/** The actors that each name selects. */
const selected: Record<string, string[]> = {
  '2. Review': ['review'],
  '2\\. Review': ['review'],
  v1: ['v1'],
  'v1.2': ['v12'],
  'v2.0': ['draft'],
  'v2.0.audit': ['draft'],
  'v2.0.step.1.a.': ['draft'],
  'v2\\.0.step\\.1': ['draft'],
  a: ['nested'],
  'a.b': ['flat', 'nested'],
  'a\\.b': ['flat'],
  '1.2.3.4.5.6.7.8': ['long'],
  'x\\y': ['slash'],
};

onBackEnds((backEnd) => {
  async function start() {
    const forms = await backEnd.start(machine);
    await Promise.all(ids.map((id) => forms.send(id, { type: id })));
    return forms;
  }

  test('list accepts a state name that contains a dot', async () => {
    const forms = await start();
    const list = async (state: string) => {
      const found: string[] = [];
      for await (const { id } of forms.list({ state })) found.push(id);
      return found;
    };
    for (const [state, expected] of Object.entries(selected))
      expect([state, await list(state)]).toEqual([state, expected]);
    expect(await list('pay')).toEqual(['card']); // As with XState's `matches()`.
    await expect(list('v1.3')).rejects.toThrow('Unknown state');
  });

  test('waitFor accepts a state name that contains a dot', async () => {
    const forms = await start();
    for (const [state, expected] of Object.entries(selected))
      for (const id of expected) await forms.waitFor(id, state);
    await forms.waitFor('draft', { 'v2.0': { 'step.1': 'a.' } });
    await expect(forms.waitFor('v12', 'v1.3')).rejects.toThrow('Unknown state');
    await forms.end('v12');
    await expect(forms.waitFor('v12', 'v1')).rejects.toThrow('before it reached state "v1"');
  });
});
