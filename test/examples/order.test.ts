import assert from 'node:assert/strict';
import { test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import * as order from './order.ts';

test('an order keeps its items across a restart and gets paid', async () => {
  const orders = startActors(order);
  await orders.send('42', { type: 'add', item: 'tea' });
  await orders.restart();
  await orders.send('42', { type: 'checkout' });
  const { context } = await orders.waitFor('42', 'paid');
  assert.deepEqual(context, { items: ['tea'], receipt: 'receipt 42' });
});

test('an order expires after an hour without events', async () => {
  const orders = startActors(order);
  await orders.start('42');
  await orders.pass(3_600_000);
  assert.equal((await orders.get('42')).value, 'forgotten');
});
