import { expect, test } from '@jest/globals';
import { cancel, createMachine, emit, raise, sendTo } from 'xstate';
import { startActors } from 'maelstate/testing';
import { ActorHostFixture } from '../../../support/actors/actor-host-fixture.ts';

const createPayment = (ignored: object) =>
  createMachine({
    id: 'payment',
    initial: 'open',
    states: { open: { on: ignored }, paid: {} },
  } as never);

test.each([
  ['an empty object', { processing: {} }],
  ['undefined', { processing: undefined }],
  ['an empty list', { processing: [] }],
  ['an empty object for a wildcard', { '*': {} }],
])('an event whose only transition is %s is accepted and ignored', async (_, on) => {
  const payments = startActors(createPayment(on));
  await payments.start('1');
  expect(await payments.send('1', { type: 'processing' })).toMatchObject({
    taken: false,
    value: 'open',
  });
});

test('an event that no state declares is still rejected', async () => {
  const payments = startActors(createPayment({ processing: {} }));
  await expect(payments.send('1', { type: 'procesing' })).rejects.toThrow(
    'Valid types: processing.',
  );
});

test('an event from another actor is ignored, not rejected, if its transition is empty', async () => {
  const shop = createMachine({
    id: 'shop',
    on: {
      notify: {
        actions: sendTo<any, any, any, any, any>(
          { machine: 'shop', id: 'other' },
          { type: 'processing' },
        ),
      },
      processing: {},
    },
  });
  const shops = startActors(shop);
  await shops.start('other');
  await shops.send('1', { type: 'notify' });
  await shops.pass(1000);
  expect(shops.logs).toEqual([]);
});

test.each([
  [
    'sends an event',
    sendTo(() => ({ machine: 'ledger', id: '1' }) as never, { type: 'add' } as never),
  ],
  ['emits an event', emit({ type: 'ignored' })],
  ['sets a timer', raise({ type: 'late' }, { delay: 10 })],
  ['cancels a timer', cancel('reminder')],
])(
  'an ignored event is stored if it enables an eventless transition that only %s',
  async (_, actions) => {
    const fixture = new ActorHostFixture(
      createMachine({
        entry: raise({ type: 'late' }, { delay: 10, id: 'reminder' }),
        always: { guard: ({ event }) => event.type === 'processing', actions: actions as never },
        on: { late: {} },
      }),
    );
    await fixture.start('1');
    expect(await fixture.send('1', { type: 'processing' })).toMatchObject({ taken: true });
    expect(fixture.changes).toHaveLength(2);
  },
);
