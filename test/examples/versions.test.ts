import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import * as earlier from './versions/earlier.ts';
import * as next from './versions/order.ts';

test('migrates an order with a pending payment to the next machine version', async () => {
  const before = startActors(earlier);
  await before.send('42', { type: 'checkout' });
  const orders = await before.restart(next);
  expect(await orders.get('42')).toMatchObject({ value: 'charging' });
  expect(await orders.send('42', { type: 'send' })).toMatchObject({ value: 'sent' });
});
