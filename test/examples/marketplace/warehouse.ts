import { type AnyActorRef, assign, sendTo, setup } from 'xstate';

/** Events can't create a warehouse. Create it with `PUT` or `client.start()`, and pass its stock. */
export const createOn = 'PUT';

/** A warehouse reserves an item for each order until a shipment collects the item. */
export default setup({
  types: {
    input: {} as { stock: number },
    context: {} as { stock: number; reserved: string[]; collected: string[] },
    events: {} as { type: 'reserve'; from: AnyActorRef } | { type: 'collect'; from: AnyActorRef },
  },
  guards: {
    isInStock: ({ context: { stock, reserved, collected } }) =>
      reserved.length + collected.length < stock,
  },
}).createMachine({
  id: 'warehouse',
  context: ({ input: { stock } }) => ({ stock, reserved: [], collected: [] }),
  on: {
    reserve: [
      {
        guard: 'isInStock',
        actions: [
          assign({ reserved: ({ context, event }) => [...context.reserved, event.from.id] }),
          sendTo(
            ({ event }) => event.from,
            ({ self }) => ({ type: 'reserved', from: self }),
          ),
        ],
      },
      { actions: sendTo(({ event }) => event.from, { type: 'soldOut' }) },
    ],
    collect: {
      actions: [
        assign({
          reserved: ({ context, event }) => context.reserved.filter((id) => id !== event.from.id),
          collected: ({ context, event }) => [...context.collected, event.from.id],
        }),
        sendTo(({ event }) => event.from, { type: 'collected' }),
      ],
    },
  },
});
