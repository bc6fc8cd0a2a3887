import { expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { OutboxDispatcher } from '../../../../src/service/actors/messaging/outbox-dispatcher.ts';
import type { Delivery } from '../../../../src/service/actors/store/deliveries.ts';

test('queued events are delivered in order after the commit of an acknowledgment fails', async () => {
  const steps: string[] = [];
  let failures = 2;
  await new Promise<void>((resolve) => {
    const dispatcher = new OutboxDispatcher({
      machine: 'sender',
      log: () => {},
      ask: async (_, { key }) => (steps.push(`sent ${key}`), { delivery: key }),
      settle: async (_, { key }) => {
        if (failures-- > 0) throw new RpcError('temporarily-unavailable', 'The database is full');
        steps.push(`settled ${key}`);
        if (key === 'b') resolve();
        return true;
      },
    });
    for (const key of ['a', 'b'])
      dispatcher.add('ann', { key, to: { machine: 'notes', id: 'n1' } } as Delivery);
  });
  expect(steps).toEqual(['sent a', 'settled a', 'sent b', 'settled b']);
});
