import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { type AnyEventObject, assign, cancel, createMachine, emit, raise, sendTo } from 'xstate';
import { startActors } from 'maelstate/testing';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { runs } from '../../support/runs.ts';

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

// The differential test can't cover this, because its transitions with actions all update the context.
test('any sequence of transitions that have only an effect survives restarts', async () => {
  const effects = {
    send: sendTo(() => ({ machine: 'ledger', id: '1' }) as never, { type: 'add' } as never),
    emit: emit({ type: 'noted' }),
    schedule: raise({ type: 'late' }, { delay: 10 }),
    cancel: cancel('reminder'),
  };
  const step = fc.record({
    effect: fc.constantFrom('send', 'emit', 'schedule', 'cancel'),
    type: fc.constantFrom('handled', 'empty', 'guarded'),
    restarts: fc.boolean(),
  });
  const createTransitions = (...types: string[]) =>
    Object.entries(effects).map(([name, actions]) => ({
      guard: ({ event }: { event: AnyEventObject }) =>
        types.includes(event.type) && event['effect'] === name,
      actions: actions as never,
    }));
  const machine = createMachine({
    context: { fired: 0 },
    entry: raise({ type: 'late' }, { delay: 10, id: 'reminder' }),
    always: createTransitions('empty', 'guarded'),
    on: {
      handled: createTransitions('handled'),
      empty: {},
      guarded: { guard: () => false },
      late: { actions: assign({ fired: ({ context }) => context.fired + 1 }) },
    },
  });
  const property = fc.asyncProperty(fc.array(step), async (steps) => {
    const fixture = new ActorHostFixture(machine);
    await fixture.start('1');
    for (const { restarts, ...event } of steps) {
      await fixture.send('1', event);
      if (restarts) fixture.restart();
    }
    await fixture.pass(10);
    const count = (name: string) => steps.filter(({ effect }) => effect === name).length;
    expect(fixture.changes.flatMap(({ sent = [] }) => sent)).toHaveLength(count('send'));
    expect(fixture.changes.flatMap(({ emitted = [] }) => emitted)).toHaveLength(count('emit'));
    const reminders = count('cancel') > 0 ? 0 : 1;
    expect(fixture.view('1').context).toEqual({ fired: count('schedule') + reminders });
  });
  await fc.assert(property, { numRuns: runs(40) });
});
