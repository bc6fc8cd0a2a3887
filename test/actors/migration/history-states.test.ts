import { expect, test } from '@jest/globals';
import { createOrder, deploy, startWith } from '../../support/actors/deployments.ts';

const steps = {
  initial: 'charging',
  states: {
    charging: { on: { next: 'shipping', back: 'last' }, after: { 1000: '#order.held' } },
    shipping: {},
    last: { id: 'last', type: 'history' },
  },
};

const create = (name: string, state: object = steps) =>
  createOrder({
    initial: name,
    states: {
      [name]: { ...state, on: { hold: 'held', snooze: 'snoozed' } },
      held: { on: { resume: '#last' } },
      snoozed: { after: { 500: '#last' } },
    },
  });

test.each([[['shipping', 'last']], [['shipping']]])(
  'a history state keeps its record if renamed moves %j to a new parent',
  async (keys) => {
    const fixture = await startWith(create('active'), 'next', 'hold');
    const renamed = Object.fromEntries(keys.map((key) => [`active.${key}`, `active.steps.${key}`]));
    await deploy(fixture, create('active', { type: 'parallel', states: { steps, audit: {} } }), {
      renamed,
    });
    await fixture.send('1', { type: 'resume' });
    expect(fixture.view('1').value).toEqual({ active: { steps: 'shipping', audit: {} } });
  },
);

test('a timer continues if the parent of its history target is renamed', async () => {
  const fixture = await startWith(create('open'), 'next', 'snooze');
  await deploy(fixture, create('active'), { renamed: { open: 'active' } });
  await fixture.pass(500);
  expect(fixture.view('1').value).toEqual({ active: 'shipping' });
});

test.each([
  ['active', 1],
  [null, 0],
])(
  'a timer that outlived its state follows the renaming of that state to %s',
  async (open, count) => {
    const fixture = await startWith(create('open'), 'back', 'hold');
    expect(fixture.details('1').timers).toHaveLength(1);
    await deploy(fixture, create('active'), { renamed: { open } });
    expect(await fixture.send('1', { type: 'any' })).toMatchObject({ status: 'active' });
    expect(fixture.details('1').timers ?? []).toHaveLength(count);
  },
);
