import {
  defineProtocol,
  message,
  type NodeInput,
  type NodeTypes,
  recordOf,
  reply,
  request,
  Type,
  type View,
} from 'maelstate';
import { assertEvent, assign, emit, enqueueActions, setup } from 'xstate';

const protocol = defineProtocol({
  topology: request({ topology: recordOf(Type.Array(Type.String())) }),
  broadcast: request({ message: Type.Integer() }),
  read: request({}, { messages: Type.Array(Type.Integer()) }),
  gossip: message({ value: Type.Integer() }),
  ack: message({ value: Type.Integer() }),
});

interface Delivery {
  dest: string;
  value: number;
}

interface Context extends NodeInput {
  values: number[];
  neighbors: string[];
  unacknowledged: Delivery[];
}

const gossip = ({ dest, value }: Delivery) =>
  ({ type: 'send', dest, body: { type: 'gossip', value } }) as const;

/** A typical first broadcast node: it forwards each new value until its neighbors acknowledge it. */
export default setup({
  schemas: protocol,
  types: {} as NodeTypes<typeof protocol, Context>,
  actions: {
    learn: enqueueActions(({ context, event, enqueue }) => {
      assertEvent(event, ['broadcast', 'gossip']);
      const value = event.type === 'gossip' ? event.body.value : event.body.message;
      if (context.values.includes(value)) return;
      const deliveries = context.neighbors
        .filter((id) => id !== event.src)
        .map((dest) => ({ dest, value }));
      enqueue.assign({
        values: [...context.values, value],
        unacknowledged: [...context.unacknowledged, ...deliveries],
      });
      for (const delivery of deliveries) enqueue.emit(gossip(delivery));
    }),
    resend: enqueueActions(({ context, enqueue }) => {
      for (const delivery of context.unacknowledged) enqueue.emit(gossip(delivery));
    }),
  },
}).createMachine({
  id: 'ack-gossip',
  context: ({ input }) => ({ ...input, values: [], neighbors: [], unacknowledged: [] }),
  initial: 'running',
  states: { running: { after: { 500: { target: 'running', reenter: true, actions: 'resend' } } } },
  on: {
    topology: {
      actions: [
        assign({ neighbors: ({ context, event }) => event.body.topology[context.nodeId] ?? [] }),
        reply(),
      ],
    },
    broadcast: { actions: ['learn', reply()] },
    read: { actions: reply(({ context }) => ({ messages: context.values })) },
    gossip: {
      actions: [
        'learn',
        emit(({ event: { src, body } }) => ({
          type: 'send',
          dest: src,
          body: { type: 'ack', value: body.value },
        })),
      ],
    },
    ack: {
      actions: assign({
        unacknowledged: ({ context, event: { src, body } }) =>
          context.unacknowledged.filter(({ dest, value }) => dest !== src || value !== body.value),
      }),
    },
  },
});

export const view: View<Context> = { node: ({ context }) => ({ values: context.values }) };
