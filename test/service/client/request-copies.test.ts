import { expect, test } from '@jest/globals';
import { RpcError } from '../../../src/node/api/rpc-error.ts';
import type { Body } from '../../../src/node/wire/message.ts';
import { ServiceClient } from '../../../src/service/client/service-client.ts';
import cart from '../../support/actors/cart.ts';
import { useServices } from '../../support/actors/use-services.ts';

const start = useServices();

test('a call that the client queues sends its event as it was at the call', async () => {
  const carts = await start(cart);
  await carts.start('1');
  const items = Array.from({ length: 110 }, (_, index) => `item ${index}`);
  const event = { type: 'add' };
  await Promise.all(items.map((item) => carts.send('1', Object.assign(event, { item }))));
  expect((await carts.get('1')).context.items).toEqual(items);
});

test('a retry sends the request as it was at the call', async () => {
  const items = ['tea'];
  const sent: string[] = [];
  const call = async (body: Body) => {
    if (sent.push(String(body['items'])) > 1) return {};
    items.push('milk');
    throw new RpcError('timeout', 'No response');
  };
  const client = new ServiceClient({ call, engine: async () => 3, close: async () => {} }, {});
  await client.ask({ type: 'order', items });
  expect(sent).toEqual(['tea', 'tea']);
});
