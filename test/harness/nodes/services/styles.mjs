// Three ways to use a service from an XState node.
import {
  call,
  defineProtocol,
  isRpcError,
  Json,
  replyTo,
  request,
  responseTo,
  rpc,
  update,
} from 'maelstate';
import { assign, enqueueActions, fromPromise, sendParent, setup, spawnChild } from 'xstate';
import { countRequest, service } from './settings.mjs';

const requests = {
  add: request({ delta: Json }),
  read: request({}, { value: Json }),
  generate: request({}, { id: Json }),
  txn: request({ txn: Json }, { txn: Json }),
  send: request({ key: Json, msg: Json }, { offset: Json }),
  poll: request({ offsets: Json }, { msgs: Json }),
  commit_offsets: request({ offsets: Json }),
  list_committed_offsets: request({ keys: Json }, { offsets: Json }),
};
const schemas = defineProtocol(requests);
const count = assign({ served: ({ context }) => countRequest(context.served) });

function spawnPerRequest(handler) {
  const input = ({ context, event }) => ({ nodeId: context.nodeId, event });
  const actions = [count, spawnChild('handler', { input })];
  return setup({ schemas, actors: { handler } }).createMachine({
    id: 'node',
    context: (args) => args.input,
    on: Object.fromEntries(Object.keys(requests).map((type) => [type, { actions }])),
  });
}

/** Handles each request in a promise. `handlers` return the fields of the reply. */
export function createPromiseNode(handlers) {
  return spawnPerRequest(
    fromPromise(async ({ self, input: { event, nodeId }, emit }) => {
      const ask = (body) => call(self, rpc, { dest: service, body });
      const store = {
        nodeId,
        ask,
        change: (key, change) => call(self, update, { service, key, change }),
        read: (key, initial) =>
          ask({ type: 'read', key }).then(
            ({ value }) => value,
            (error) => (isRpcError(error, 'key-does-not-exist') ? initial : Promise.reject(error)),
          ),
      };
      try {
        emit(responseTo(event, await handlers[event.type](event.body, store)));
      } catch (error) {
        if (!isRpcError(error)) throw error;
        emit(responseTo(event, error));
      }
    }),
  );
}

/** Handles each request in a child machine that invokes `src`, which is `rpc` or `update`. */
export function createMachineNode({ src, getInput, getReply }) {
  const respond = (getFields) => ({
    target: 'done',
    actions: replyTo(({ context }) => context.event, getFields),
  });
  return spawnPerRequest(
    setup({ actors: { rpc, update } }).createMachine({
      context: ({ input }) => input,
      initial: 'asking',
      states: {
        asking: {
          invoke: {
            src,
            input: ({ context }) => getInput(context.event.body, context.nodeId),
            onDone: respond(({ event }) => getReply(event.output)),
            onError: respond(({ event }) => event.error),
          },
        },
        done: { type: 'final' },
      },
    }),
  );
}

const backgroundRequest = setup({ actors: { rpc } }).createMachine({
  context: ({ input }) => input,
  initial: 'asking',
  states: {
    asking: {
      invoke: {
        src: 'rpc',
        input: ({ context }) => ({ dest: service, body: context }),
        onError: 'done',
        onDone: {
          target: 'done',
          actions: sendParent(({ context, event }) => ({
            ...event.output,
            type: 'answered',
            key: context.key,
          })),
        },
      },
    },
    done: { type: 'final' },
  },
});

/** Answers clients from memory. Every 100 ms, sends requests to the service and merges the replies. */
export function createTimerNode({ initial, listRequests, merge, actions }) {
  const transitions = Object.entries(actions).map(([type, list]) => [
    type,
    { actions: [count, ...list] },
  ]);
  return setup({ schemas, actors: { backgroundRequest } }).createMachine({
    id: 'node',
    context: ({ input }) => ({ ...input, ...initial }),
    initial: 'running',
    states: {
      running: {
        entry: enqueueActions(({ context, enqueue }) => {
          for (const input of listRequests(context))
            enqueue.spawnChild('backgroundRequest', { input });
        }),
        after: { 100: { target: 'running', reenter: true } },
      },
    },
    on: {
      answered: { actions: assign(({ context, event }) => merge(context, event)) },
      ...Object.fromEntries(transitions),
    },
  });
}
