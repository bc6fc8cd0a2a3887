import {
  defineProtocol,
  type EventOf,
  Json,
  type NodeInput,
  type NodeTypes,
  reply,
  replyTo,
  request,
  type RpcError,
  rpcFor,
} from 'maelstate';
import { assertEvent, setup, spawnChild } from 'xstate';

const protocol = defineProtocol({
  echo: request({ echo: Json }, { echo: Json }),
  hop: request({ value: Json }, { value: Json }),
});

interface RelayContext {
  nextNodeId: string;
  clientRequest: EventOf<typeof protocol, 'echo'>;
}

/** Handles one request: calls the next node and forwards its reply or error to the client. */
const relay = setup({
  types: { context: {} as RelayContext, input: {} as RelayContext },
  actors: { rpc: rpcFor<typeof protocol, 'hop'>(protocol) },
}).createMachine({
  id: 'relay',
  context: ({ input }) => input,
  initial: 'asking',
  states: {
    asking: {
      invoke: {
        src: 'rpc',
        input: ({ context: { nextNodeId, clientRequest } }) => ({
          dest: nextNodeId,
          body: { type: 'hop', value: clientRequest.body.echo },
          timeoutMs: 500,
        }),
        onDone: {
          target: 'done',
          actions: replyTo(
            ({ context }) => context.clientRequest,
            ({ event }) => ({ echo: event.output.value }),
          ),
        },
        onError: {
          target: 'done',
          actions: replyTo(
            ({ context }) => context.clientRequest,
            ({ event }) => event.error as RpcError,
          ),
        },
      },
    },
    done: { type: 'final' },
  },
});

/**
 * An echo node that relays each request through the next node, using one child actor per request.
 */
export default setup({
  schemas: protocol,
  types: {} as NodeTypes<typeof protocol, NodeInput>,
  actors: { relay },
}).createMachine({
  id: 'relaying',
  context: ({ input }) => input,
  on: {
    echo: {
      actions: spawnChild('relay', {
        input: ({ context: { nodeId, nodeIds }, event }) => {
          assertEvent(event, 'echo'); // Narrows the event type, which XState can't infer here.
          const nextNodeId = nodeIds[(nodeIds.indexOf(nodeId) + 1) % nodeIds.length] as string;
          return { nextNodeId, clientRequest: event };
        },
      }),
    },
    hop: { actions: reply(({ event }) => ({ value: event.body.value })) },
  },
});
