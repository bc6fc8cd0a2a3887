import {
  defineNode,
  defineProtocol,
  type EventOf,
  Json,
  message,
  type NodeInput,
  type NodeTypes,
  reply,
  replyTo,
  request,
  responseTo,
  rpc,
  RpcError,
  Type,
} from 'maelstate';
import { type as arkType } from 'arktype';
import * as v from 'valibot';
import { assign, emit, enqueueActions, setup } from 'xstate';
import { z } from 'zod';

// Type tests for the node API. tsc checks this file and fails if an expected error is missing.

const protocol = defineProtocol({
  add: request({ element: Type.Integer() }),
  read: request({}, { value: Type.Array(Type.Integer()) }),
  find: request(z.object({ text: z.string() }), z.object({ at: z.number() })),
  share: message({ values: Type.Array(Json) }),
});

interface Context extends NodeInput {
  elements: number[];
  asked: EventOf<typeof protocol, 'read'> | null;
}

const node = setup({
  schemas: protocol,
  types: {} as NodeTypes<typeof protocol, Context, { type: 'own'; n: number }>,
  actors: { rpc },
  actions: { forget: assign({ elements: [] }) },
});

const context = ({ input }: { input: NodeInput }) => ({ ...input, elements: [], asked: null });
const getPendingRead = ({ context: { asked } }: { context: Context }) =>
  asked as EventOf<typeof protocol, 'read'>;

export const machine = node.createMachine({
  id: 'set',
  context,
  on: {
    add: {
      actions: [
        assign({
          elements: ({ context: { elements }, event }) => [...elements, event.body.element],
        }),
        reply(),
      ],
    },
    read: {
      actions: [
        assign({ asked: ({ event }) => event }),
        reply(({ context: { elements } }) => ({ value: elements })),
      ],
    },
    find: {
      actions: reply(({ event }) =>
        event.body.text === ''
          ? new RpcError('malformed-request', 'find what?')
          : { at: event.body.text.length },
      ),
    },
    share: {
      actions: emit({ type: 'send', dest: 'n1', body: { type: 'share', values: [1, 'two'] } }),
    },
    own: { actions: ['forget', assign({ elements: ({ event }) => [event.n] })] },
    'disk.synced': { guard: ({ event }) => event.upTo > 0, actions: 'forget' },
  },
  initial: 'asking',
  states: {
    asking: {
      invoke: {
        src: 'rpc',
        input: ({ context: { nodeId } }) => ({ dest: nodeId, body: { type: 'hello' } }),
        onDone: {
          actions: replyTo(getPendingRead, ({ event }) => ({ value: [event.output.type.length] })),
        },
        onError: { actions: replyTo(getPendingRead, ({ event }) => event.error as RpcError) },
      },
      after: { 100: { actions: replyTo(getPendingRead, () => ({ value: [] })) } },
    },
  },
});

node.createMachine({
  context,
  on: {
    // @ts-expect-error -- the reply is missing `value`
    read: { actions: reply(({ context: { elements } }) => ({ values: elements })) },
    // @ts-expect-error -- a reply field has the wrong type
    find: { actions: reply(() => ({ at: 'start' })) },
    // @ts-expect-error -- a one-way message has no reply
    share: { actions: reply() },
    // @ts-expect-error -- an internal event has no reply
    own: { actions: reply() },
  },
});

node.createMachine({
  context,
  on: {
    // @ts-expect-error -- a reply with fields requires a payload function
    read: { actions: reply() },
    // @ts-expect-error -- unknown error code
    add: { actions: reply(() => new RpcError('no-such-code', '')) },
    // @ts-expect-error -- unknown context property
    find: { actions: reply(({ context: { elemens } }) => ({ at: elemens })) },
    // @ts-expect-error -- unknown action
    share: { actions: 'forgot' },
  },
});

node.createMachine({
  context,
  // @ts-expect-error -- unknown message type
  on: { ad: { actions: 'forget' } },
});

node.createMachine({
  context,
  // @ts-expect-error -- a done event is not a request, so this requires `replyTo`
  invoke: {
    src: 'rpc',
    input: { dest: 'n1', body: { type: 'hello' } },
    onDone: { actions: reply() },
  },
});

node.createMachine({
  context,
  invoke: {
    src: 'rpc',
    input: { dest: 'n1', body: { type: 'hello' } },
    // @ts-expect-error -- the reply is missing `value`
    onDone: { actions: replyTo(getPendingRead, () => ({ values: [] })) },
  },
});

node.createMachine({
  context,
  // @ts-expect-error -- `dest` is required
  invoke: { src: 'rpc', input: { body: { type: 'hello' } } },
});

node.createMachine({
  context,
  on: {
    // @ts-expect-error -- the message type is not in the protocol
    share: { actions: emit({ type: 'send', dest: 'n1', body: { type: 'shaer', values: [] } }) },
  },
});

node.createMachine({
  context,
  on: {
    add: { actions: enqueueActions(({ event, enqueue }) => enqueue.emit(responseTo(event))) },
    read: { actions: emit(({ event }) => responseTo(event, { value: [] })) },
  },
});

const fields = {
  ids: z.array(z.number()),
  hops: z.number().optional(),
  size: v.optional(v.number(), 1),
  note: arkType('string').optional(),
  step: arkType('number').default(1),
};
const withFields = defineProtocol({
  put: request(fields, fields),
});

const converted = {
  at: z.date().optional(),
  booking: z.object({ at: z.date() }),
  kind: z.enum(['a', 'b']),
  price: z.object({ cents: z.string().transform(Number) }),
};
const withConverted = defineProtocol({ put: request(converted) });

export const castToOutput = ({ body }: EventOf<typeof withConverted, 'put'>) => [
  body.at as Date,
  body.kind === '',
  body.booking as z.infer<typeof converted.booking>,
  body.price as z.infer<typeof converted.price>,
];

const fieldNode = setup({ schemas: withFields, types: {} as NodeTypes<typeof withFields> });
fieldNode.createMachine({ on: { put: { actions: reply(() => ({ ids: [1] })) } } });
const storedIds: readonly Json[] = [1];
fieldNode.createMachine({ on: { put: { actions: reply(() => ({ ids: storedIds })) } } });
// @ts-expect-error -- a required field of the reply is missing
fieldNode.createMachine({ on: { put: { actions: reply(() => ({ hops: 1 })) } } });

export const wrappedResponseTo: typeof responseTo = (asked, parts) => {
  const response = responseTo(asked, parts);
  return { ...response, body: { ...response.body, traceId: response.body.in_reply_to } };
};

export default defineNode({
  options: { batch: Type.Integer({ default: 1 }) },
  machine: ({ batch }) => {
    // @ts-expect-error -- options have the types of their schemas
    const text: string = batch;
    return text ? machine : machine;
  },
});
