import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { type AnyActorRef, assign, createMachine, setup } from 'xstate';

/** Creates a machine whose `finish` event exits a state that has a history child. */
const createOrder = (onFinish = () => {}) =>
  createMachine({
    id: 'order',
    initial: 'open',
    states: {
      open: {
        initial: 'cart',
        states: { cart: {}, last: { type: 'history' } },
        on: { finish: { target: 'finished', actions: onFinish } },
      },
      finished: { type: 'final' },
    },
  });

test('an actor with recorded history reaches its final state and runs the custom action once', async () => {
  let calls = 0;
  const orders = startActors(createOrder(() => void calls++));
  expect(await orders.send('1', { type: 'finish' })).toMatchObject({ status: 'done' });
  await orders.restart();
  expect(await orders.get('1')).toMatchObject({ value: 'finished', status: 'done' });
  expect(calls).toBe(1);
  expect(orders.logs).toEqual([]);
});

test('the snapshot of a finished child has its recorded history after a restart', async () => {
  const shop = setup({
    types: { context: {} as { order: AnyActorRef; paths: string[][] } },
    actors: { order: createOrder() },
  }).createMachine({
    id: 'shop',
    context: ({ spawn }) => ({ order: spawn('order'), paths: [] }),
    on: {
      finish: { actions: ({ context }) => context.order.send({ type: 'finish' }) },
      read: {
        actions: assign({
          paths: ({ context }) =>
            context.order
              .getSnapshot()
              .historyValue['order.open.last'].map(({ path }: { path: string[] }) => path),
        }),
      },
    },
  });
  const shops = startActors(shop);
  await shops.send('1', { type: 'finish' });
  await shops.restart();
  const { context } = await shops.send('1', { type: 'read' });
  expect(context.paths).toEqual([['open', 'cart']]);
});

test.each([
  ['the machine ID', 'shop.order', 'packing', undefined],
  ['a key', 'order', 'step.2', undefined],
  ['a state ID', 'order', 'packing', 'order.step.2'],
])('history survives a restart if %s has a dot', async (_, id, key, stateId) => {
  const states = {
    charging: { on: { paid: key.replace('.', '\\.') } },
    [key]: { ...(stateId && { id: stateId }) },
    last: { type: 'history' as const },
  };
  const orders = startActors(
    createMachine({
      id,
      initial: 'active',
      states: {
        active: { initial: 'charging', on: { hold: 'held' }, states },
        held: { on: { resume: 'active.last' } },
      },
    }),
  );
  for (const type of ['paid', 'hold']) await orders.send('1', { type });
  await orders.restart();
  expect((await orders.send('1', { type: 'resume' })).value).toEqual({ active: key });
});
