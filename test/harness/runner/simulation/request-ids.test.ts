import { expect, it } from '@jest/globals';
import { call, defineProtocol, Json, reply, replyTo, request, responseTo, rpc } from 'maelstate';
import { simulate } from 'maelstate/testing';
import { assign, fromPromise, setup, spawnChild } from 'xstate';
import { modelCheckMachine } from '../../model-checker/model-check-machine.ts';

const forward = fromPromise(async ({ self, input, emit }: any) => {
  const { msg_id: _, ...body } = input.body;
  const payload = await call(self, rpc, { dest: 'lin-kv', body }).then(
    ({ value }) => (body.type === 'read' ? { value } : {}),
    (error) => error,
  );
  emit(responseTo(input, payload));
});
const handle: any = { actions: spawnChild(forward, { input: ({ event }: any) => event }) };
const proxy = setup({
  schemas: defineProtocol({ read: request({}, { value: Json }), write: request(), cas: request() }),
}).createMachine({ on: { read: handle, write: handle, cas: handle } });

it('a reply to a killed node does not settle an rpc after its restart', async () => {
  const { history } = await simulate({
    node: proxy,
    workload: 'lin-kv',
    nodeCount: 1,
    concurrency: 2,
    latency: 200,
    timeLimit: 2,
    schedule: [{ kind: 'kill', from: 0.15, to: 0.2, nodes: ['n0'] }],
    operations: [
      { time: 1e8, worker: 0, f: 'write', value: [0, 1] },
      { time: 2.5e8, worker: 1, f: 'cas', value: [0, [3, 4]] },
    ],
  });
  expect(history.filter(({ f }) => f === 'cas').map(({ type }) => type)).toEqual([
    'invoke',
    'fail',
  ]);
});

it('verify accepts a killed node that relays each echo through its peer', async () => {
  const echo = request({ echo: Json }, { echo: Json });
  const input = ({ event: { dest, body } }: any) => ({
    dest: dest === 'n0' ? 'n1' : 'n0',
    body: { type: 'relay', echo: body.echo },
  });
  const answer = replyTo(
    ({ context }: any) => context.asked,
    ({ event }: any) => ({ echo: event.output.echo }),
  );
  const fail = replyTo(
    ({ context }: any) => context.asked,
    ({ event }: any) => event.error,
  );
  const echoBack = { actions: reply(({ event }: any) => ({ echo: event.body.echo })) };
  const node = setup({ schemas: defineProtocol({ echo, relay: echo }) }).createMachine({
    initial: 'idle',
    states: {
      idle: {
        on: { echo: { target: 'relaying', actions: assign({ asked: ({ event }) => event }) } },
      },
      relaying: {
        invoke: {
          src: rpc,
          input,
          onDone: { target: 'idle', actions: answer },
          onError: { target: 'idle', actions: fail },
        },
      },
    },
    on: { echo: echoBack, relay: echoBack },
  } as any);
  const bounds = { nodeCount: 2, operations: 2, kills: 1, timers: 0 };
  const { problem, end } = await modelCheckMachine(node, 'echo', bounds);
  expect([problem, end]).toEqual([undefined, 'complete']);
});
