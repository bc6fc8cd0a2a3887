import { defineProtocol, Json, type NodeInput, type NodeTypes, reply, request } from 'maelstate';
import { assign, setup } from 'xstate';

const protocol = defineProtocol({ generate: request({}, { id: Json }) });

/** A node that repeats its IDs after each restart. */
export const forgetfulIds = setup({
  schemas: protocol,
  types: {} as NodeTypes<typeof protocol, NodeInput & { count: number }>,
}).createMachine({
  context: ({ input }) => ({ ...input, count: 0 }),
  on: {
    generate: {
      actions: [
        assign({ count: ({ context }) => context.count + 1 }),
        reply(({ context }) => ({ id: `${context.nodeId}-${context.count}` })),
      ],
    },
  },
});
