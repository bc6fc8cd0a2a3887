import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { assign, fromPromise, setup } from 'xstate';

const charge = fromPromise(async () => 'x'.repeat(2000));

/** An order that stores added notes and the result of its charge in its context. */
const order = setup({
  types: {
    context: {} as { notes: string[] },
    events: {} as { type: 'add'; note: string } | { type: 'checkout' },
  },
  actors: { charge },
}).createMachine({
  id: 'order',
  context: { notes: [] },
  initial: 'cart',
  states: {
    cart: {
      on: {
        add: { actions: assign({ notes: ({ context, event }) => [...context.notes, event.note] }) },
        checkout: 'paying',
      },
    },
    paying: {
      invoke: {
        src: 'charge',
        onDone: { target: 'paid', actions: assign({ notes: ({ event }) => [event.output] }) },
      },
    },
    paid: { type: 'final' },
  },
});

test('at the state size limit, new actors and large growth are rejected but existing actors can finish', async () => {
  const orders = await serve(order, { maxState: 0.05, log: () => {} });
  const note = 'x'.repeat(5000);
  const createOrders = async () => {
    for (let count = 0; count < 40; count++) await orders.send(`${count}`, { type: 'add', note });
  };
  await expect(createOrders()).rejects.toMatchObject({
    reason: 'abort',
    message: expect.stringContaining('Cannot create actor'),
  });
  const add = orders.send('0', { type: 'add', note });
  await expect(add).rejects.toMatchObject({ message: expect.stringContaining('cannot grow') });
  await orders.send('0', { type: 'add', note: 'short' });
  await orders.send('0', { type: 'checkout' });
  await orders.waitFor('0', 'paid');

  for (const id of ['1', '2', '3']) while (!(await orders.end(id)).isGone);
  await orders.send('new', { type: 'add', note });
  await orders.close();
});
