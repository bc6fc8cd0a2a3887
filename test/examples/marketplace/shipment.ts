import type { Undelivered } from 'maelstate/client';
import { type AnyActorRef, assign, sendTo, setup } from 'xstate';

/** A shipment has the same ID as its order. It collects the item and reports the outcome to the order. */
export default setup({
  types: {
    context: {} as { order?: AnyActorRef; warehouse?: AnyActorRef },
    events: {} as
      | { type: 'ship'; from: AnyActorRef; warehouse: AnyActorRef }
      | { type: 'collected' }
      | Undelivered,
  },
  actions: {
    notifyOrder: sendTo(
      ({ context }) => context.order as AnyActorRef,
      (_, { type }: { type: 'arrived' | 'lost' }) => ({ type }),
    ),
  },
}).createMachine({
  id: 'shipment',
  context: {},
  initial: 'planned',
  states: {
    planned: {
      on: {
        ship: {
          target: 'collecting',
          actions: assign(({ event: { from, warehouse } }) => ({ order: from, warehouse })),
        },
      },
    },
    collecting: {
      entry: sendTo(
        ({ context }) => context.warehouse as AnyActorRef,
        ({ self }) => ({ type: 'collect', from: self }),
      ),
      on: { collected: 'underWay', 'maelstate.undelivered': 'lost' },
    },
    underWay: { after: { 200: 'arrived' } },
    arrived: { entry: { type: 'notifyOrder', params: { type: 'arrived' } } },
    lost: { entry: { type: 'notifyOrder', params: { type: 'lost' } } },
  },
});
