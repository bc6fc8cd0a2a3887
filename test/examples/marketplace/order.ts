import { actorRef, type Undelivered } from 'maelstate/client';
import { type AnyActorRef, assign, sendTo, setup } from 'xstate';
import type shipment from './shipment.ts';
import type warehouse from './warehouse.ts';

/** An order that reserves an item at its city's warehouse and then requests a shipment. */
export default setup({
  types: {
    context: {} as { city: string; warehouse?: AnyActorRef },
    events: {} as
      | { type: 'buy'; city: string }
      | { type: 'reserved'; from: AnyActorRef }
      | { type: 'soldOut' | 'arrived' | 'lost' }
      | Undelivered,
  },
}).createMachine({
  id: 'order',
  context: { city: '' },
  initial: 'cart',
  states: {
    cart: {
      on: {
        buy: { target: 'reserving', actions: assign({ city: ({ event }) => event.city }) },
      },
    },
    reserving: {
      entry: sendTo(
        ({ context }) => actorRef<typeof warehouse>('warehouse', context.city),
        ({ self }) => ({ type: 'reserve', from: self }),
      ),
      on: {
        reserved: {
          target: 'shipping',
          actions: assign({ warehouse: ({ event }) => event.from }),
        },
        soldOut: 'soldOut',
        'maelstate.undelivered': 'waiting', // The warehouse doesn't exist yet, so retry later.
      },
    },
    waiting: { after: { 1000: 'reserving' } },
    shipping: {
      entry: sendTo(
        ({ self }) => actorRef<typeof shipment>('shipment', self.id),
        ({ context, self }) => ({
          type: 'ship',
          from: self,
          warehouse: context.warehouse as AnyActorRef,
        }),
      ),
      on: { arrived: 'delivered', lost: 'refunded' },
    },
    delivered: {},
    soldOut: {},
    refunded: {},
  },
});
