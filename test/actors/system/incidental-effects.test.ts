import { expect, test } from '@jest/globals';
import { createMachine, emit, enqueueActions, raise, sendTo } from 'xstate';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

const reserve = { type: 'reserve' };

const effects = {
  sends: sendTo(() => ({ machine: 'buyer', id: '1' }) as never, { type: 'lowStock' } as never),
  emits: emit({ type: 'lowStock' }),
  'sets a timer': raise({ type: 'lowStock' }, { delay: 1e9 }),
};

/** Starts a sold-out item, which rejects `reserve`. Every event enables its eventless transition. */
async function startItem(actions: unknown) {
  const machine = createMachine({
    context: { stock: 0 },
    always: { guard: ({ context }) => context.stock < 5, actions: actions as never },
    on: { lowStock: {}, reserve: { guard: ({ context }) => context.stock > 0, actions: () => {} } },
  });
  const fixture = new ActorHostFixture(machine);
  await fixture.start('tea');
  return fixture;
}

test.each(Object.entries(effects))(
  'a rejected event is not taken and creates no actor if an unrelated eventless transition %s',
  async (_, actions) => {
    const fixture = await startItem(actions);
    for (const id of ['tea', 'typo'])
      expect(await fixture.send(id, reserve)).toMatchObject({ taken: false });
    expect(fixture.changes.map(({ id }) => id)).toEqual(['tea', 'tea']);
  },
);

test('the key of a rejected event with effects lasts like the key of a taken event', async () => {
  const fixture = await startItem(effects.sends);
  const send = (event = reserve) => fixture.send('tea', event, 'k');
  await send();
  await fixture.pass(3_600_000);
  fixture.restart();
  await expect(send({ type: 'other' })).rejects.toMatchObject({ reason: 'key-already-exists' });
  expect(await send()).toMatchObject({ taken: false });
  expect(fixture.state.sent.get('tea')).toHaveLength(2); // The actor's start sent the first event.
  await fixture.end('tea');
  await fixture.end('tea');
  await expect(send()).rejects.toThrow('has since been deleted');
  await fixture.start('tea');
  await expect(send()).rejects.toThrow('replaced by a new actor');
});

test('a first event creates its actor if it makes an eventless action send', async () => {
  const fixture = await startItem(
    enqueueActions(({ event, enqueue }) => {
      if (event.type === 'reserve') enqueue(effects.sends as never);
    }),
  );
  await fixture.send('coffee', reserve);
  expect(fixture.state.sent.get('coffee')).toHaveLength(1);
});
