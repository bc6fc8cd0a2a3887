import type { EventOf, NodeInput, NodeTypes } from 'maelstate';
import {
  call,
  defineProtocol,
  isRpcError,
  linKv,
  request,
  responseTo,
  rpc,
  Type,
  update,
} from 'maelstate';
import { type AnyActorRef, assertEvent, fromPromise, setup, spawnChild } from 'xstate';

const protocol = defineProtocol({
  add: request({ delta: Type.Integer() }),
  read: request({}, { value: Type.Integer() }),
});

interface HandlerInput extends NodeInput {
  event: EventOf<typeof protocol>;
}

/** Reads a node's subtotal, which doesn't exist until that node has handled an `add`. */
async function readSubtotal(self: AnyActorRef, nodeId: string): Promise<number> {
  try {
    const { value } = await call(self, rpc, linKv.read(nodeId));
    return Number(value);
  } catch (error) {
    if (isRpcError(error, 'key-does-not-exist')) return 0;
    throw error;
  }
}

const handler = fromPromise<void, HandlerInput>(async ({ self, input, emit }) => {
  const { event, nodeId, nodeIds } = input;
  try {
    if (event.type === 'add') {
      const change = (subtotal: unknown = 0) => Number(subtotal) + event.body.delta;
      await call(self, update, { service: 'lin-kv', key: nodeId, change });
      emit(responseTo(event));
    } else {
      const subtotals = await Promise.all(nodeIds.map((id) => readSubtotal(self, id)));
      emit(responseTo(event, { value: subtotals.reduce((a, b) => a + b) }));
    }
  } catch (error) {
    if (!isRpcError(error)) throw error;
    emit(responseTo(event, error));
  }
});

/** A counter that keeps one subtotal per node in `lin-kv`, and handles each request in a promise. */
export default setup({
  schemas: protocol,
  types: {} as NodeTypes<typeof protocol, NodeInput>,
  actors: { handler },
  actions: {
    spawnHandler: spawnChild('handler', {
      input: ({ context, event }) => {
        assertEvent(event, ['add', 'read']);
        return { ...context, event };
      },
    }),
  },
}).createMachine({
  id: 'awaited-requests',
  context: ({ input }) => input,
  on: { add: { actions: 'spawnHandler' }, read: { actions: 'spawnHandler' } },
});
