import type { NodeInput, NodeTypes, View } from 'maelstate';
import { defineProtocol, recordOf, reply, request, rpcFor, Type } from 'maelstate';
import { assertEvent, assign, type DoneActorEvent, enqueueActions, setup, stopChild } from 'xstate';

const protocol = defineProtocol({
  topology: request({ topology: recordOf(Type.Array(Type.String())) }),
  broadcast: request({ message: Type.Number() }),
  read: request({}, { messages: Type.Array(Type.Number()) }),
  // Nodes send each other `gossip`. The reply, `gossip_ok`, is the acknowledgment.
  gossip: request({ message: Type.Number() }),
});

interface Delivery {
  dest: string;
  message: number;
}

/** Sends one value to one neighbor, and retries until the neighbor acknowledges it. */
const delivery = setup({
  types: { context: {} as Delivery, input: {} as Delivery },
  actors: { rpc: rpcFor(protocol) },
}).createMachine({
  id: 'delivery',
  context: ({ input }) => input,
  initial: 'sending',
  states: {
    sending: {
      invoke: {
        src: 'rpc',
        input: ({ context: { dest, message } }) => ({ dest, body: { type: 'gossip', message } }),
        onDone: 'acknowledged',
        onError: 'backingOff',
      },
    },
    // An error reply can arrive at once, so a retry without a delay would flood the network.
    backingOff: { after: { 100: 'sending' } },
    acknowledged: { type: 'final' },
  },
});

interface Context extends NodeInput {
  messages: number[];
  neighbors: string[];
}

/** A broadcast node that forwards each new value with one child actor per neighbor. */
export default setup({
  schemas: protocol,
  types: {} as NodeTypes<typeof protocol, Context, DoneActorEvent>,
  actors: { delivery },
  actions: {
    storeNeighbors: assign(({ context, event }) => {
      assertEvent(event, 'topology');
      return { neighbors: event.body.topology[context.nodeId] ?? context.neighbors };
    }),
    forwardIfNew: enqueueActions(({ context, event, enqueue }) => {
      assertEvent(event, ['broadcast', 'gossip']);
      const { message } = event.body;
      if (context.messages.includes(message)) return; // A forwarded duplicate would loop forever.
      enqueue.assign({ messages: [...context.messages, message] });
      for (const dest of context.neighbors.filter((neighbor) => neighbor !== event.src)) {
        const id = `delivery of ${message} to ${dest}`;
        enqueue.spawnChild('delivery', { id, input: { dest, message } });
      }
    }),
  },
}).createMachine({
  id: 'acked-broadcast',
  context: ({ input }) => ({
    ...input,
    messages: [],
    neighbors: input.nodeIds.filter((id) => id !== input.nodeId),
  }),
  on: {
    topology: { actions: ['storeNeighbors', reply()] },
    broadcast: { actions: ['forwardIfNew', reply()] },
    gossip: { actions: ['forwardIfNew', reply()] },
    read: { actions: reply(({ context }) => ({ messages: context.messages })) },
    // XState keeps a finished child until its parent stops it.
    'xstate.done.actor.*': { actions: stopChild(({ event }) => event.actorId) },
  },
});

/** Selects the values that the player and the inspector show for each node. */
export const view: View<Context> = { node: ({ context }) => ({ values: context.messages }) };
