import { call, defineProtocol, message, request, rpcFor, Type } from 'maelstate';
import { type AnyActorRef, setup } from 'xstate';
import { z } from 'zod';

// Type tests for `rpcFor`. tsc checks this file and fails if an expected error is missing.

const protocol = defineProtocol({
  put: request({ key: Type.String(), value: Type.Number(), ttl: Type.Optional(Type.Number()) }),
  get: request({ key: Type.String() }, { value: Type.Number() }),
  find: request(
    z.object({ text: z.string().transform(Number), limit: z.number().default(1) }),
    z.object({ keys: z.array(z.string()) }),
  ),
  scan: request({ from: z.string(), to: z.string().optional() }),
  ping: request(z.object({}), z.object({})),
  clear: request(),
  share: message({ key: Type.String() }),
});

const rpc = rpcFor(protocol);
const get = rpcFor<typeof protocol, 'get'>(protocol);
// @ts-expect-error -- a one-way message gets no reply
rpcFor<typeof protocol, 'share'>(protocol);

const dest = 'n1';
const { createStateConfig: state } = setup({ actors: { rpc: rpcFor(protocol), get } });

state({ invoke: { src: 'rpc', input: { dest, body: { type: 'get', key: 'a' }, timeoutMs: 5 } } });
state({ invoke: { src: 'rpc', input: () => ({ dest, body: { type: 'get', key: 'a' } }) } });
// @ts-expect-error -- the protocol has no such request
state({ invoke: { src: 'rpc', input: () => ({ dest, body: { type: 'got', key: 'a' } }) } });
// @ts-expect-error -- the field has the wrong type
state({ invoke: { src: 'rpc', input: () => ({ dest, body: { type: 'get', key: 1 } }) } });
// @ts-expect-error -- the field is misspelled
state({ invoke: { src: 'rpc', input: () => ({ dest, body: { type: 'get', kye: 'a' } }) } });
// @ts-expect-error -- a field is missing
state({ invoke: { src: 'rpc', input: () => ({ dest, body: { type: 'put', key: 'a' } }) } });
// @ts-expect-error -- the field is misspelled
state({ invoke: { src: 'rpc', input: { dest, body: { type: 'scan', form: 'a' } } } });
// @ts-expect-error -- this actor sends only `get`
state({ invoke: { src: 'get', input: () => ({ dest, body: { type: 'clear' } }) } });

const input = { dest, body: { type: 'get', key: 'a' } } as const;
state({
  invoke: {
    src: 'rpc',
    input,
    onDone: [
      { guard: ({ event: { output } }) => output.type === 'get_ok' && output.value > 0 },
      // @ts-expect-error -- not every reply has this field
      { guard: ({ event }) => event.output.value > 0 },
    ],
  },
});
state({
  invoke: {
    src: 'get',
    input,
    onDone: [
      { guard: ({ event }) => event.output.value > 0 },
      // @ts-expect-error -- the reply's field is misspelled
      { guard: ({ event }) => event.output.valeu > 0 },
    ],
  },
});

export async function callWithRequests(self: AnyActorRef) {
  await call(self, rpc, { dest, body: { type: 'put', key: 'a', value: 1 } });
  await call(self, rpc, { dest, body: { type: 'put', key: 'a', value: { toJSON: () => 1 } } });
  await call(self, rpc, { dest, body: { type: 'find', text: '1' } });
  await call(self, rpc, { dest, body: { type: 'scan', from: 'a' } });
  await call(self, rpc, { dest, body: { type: 'ping' } });
  await call(self, rpc, { dest, body: { type: 'clear' } });
  // @ts-expect-error -- the protocol has no such request
  await call(self, rpc, { dest, body: { type: 'got', key: 'a' } });
  // @ts-expect-error -- a one-way message gets no reply
  await call(self, rpc, { dest, body: { type: 'share', key: 'a' } });
  // @ts-expect-error -- the field has the wrong type
  await call(self, rpc, { dest, body: { type: 'get', key: 1 } });
  // @ts-expect-error -- a request holds the input of its schema, not the output
  await call(self, rpc, { dest, body: { type: 'find', text: 1 } });
  // @ts-expect-error -- the field is misspelled
  await call(self, rpc, { dest, body: { type: 'get', kye: 'a' } });
  // @ts-expect-error -- the optional field is misspelled
  await call(self, rpc, { dest, body: { type: 'put', key: 'a', value: 1, tll: 1 } });
  // @ts-expect-error -- the field belongs to another request
  await call(self, rpc, { dest, body: { type: 'get', key: 'a', value: 1 } });
  // @ts-expect-error -- a field is missing
  await call(self, rpc, { dest, body: { type: 'put', key: 'a' } });
}

export async function callForReplies(self: AnyActorRef) {
  const reply = await call(self, rpc, { dest, body: { type: 'find', text: '1' } });
  if (reply.type === 'find_ok') reply.keys satisfies string[];
  const { value } = await call(self, get, input);
  value satisfies number;
  // @ts-expect-error -- the reply's field has another type
  value satisfies string;
}
