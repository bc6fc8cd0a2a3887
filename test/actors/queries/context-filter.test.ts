import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { createMachine } from 'xstate';

async function list(filter: unknown): Promise<string[]> {
  const orders = startActors(createMachine({ context: ({ input }) => ({ customer: input }) }));
  for (const customer of ['ann', 'bob']) await orders.start(customer, customer);
  const ids: string[] = [];
  for await (const { id } of orders.list(filter as never)) ids.push(id);
  return ids;
}

test.each([undefined, () => 'ann', Symbol('ann'), null])(
  'list rejects a context filter whose value is %p',
  async (customer) => {
    await expect(list({ context: { city: 'Rome', customer } })).rejects.toMatchObject({
      reason: 'malformed-request',
      message: expect.stringContaining('customer'),
    });
  },
);

test.each([undefined, {}, { context: undefined }, { context: {} }, { state: undefined }])(
  'list returns every actor for the filter %p',
  async (filter) => {
    expect(await list(filter)).toEqual(['ann', 'bob']);
  },
);
