import { expect, it } from '@jest/globals';
import { defineProtocol, Json, reply, request, rpc } from 'maelstate';
import { simulate } from 'maelstate/testing';
import { assign, setup } from 'xstate';

const add = assign({ value: ({ context, event }: any) => [...context.value, event.body.element] });
const read = { actions: reply(({ context }: any) => ({ value: context.value })) };
const pull = ({ context }: any) => ({ dest: context.peer, body: { type: 'pull' }, timeoutMs: 150 });

/** Pulls its peer's set, but stops waiting before the reply arrives. */
const node = setup({
  schemas: defineProtocol({
    add: request({ element: Json }),
    read: request({}, { value: Json }),
    pull: request({}, { value: Json }),
  }),
}).createMachine({
  context: ({ input }: any) => ({ value: [], peer: input.nodeId === 'n0' ? 'n1' : 'n0' }),
  initial: 'resting',
  states: {
    resting: { after: { 400: 'pulling' } },
    pulling: { invoke: { src: rpc, input: pull, onError: 'resting' } },
  },
  on: { add: { actions: [add, reply()] }, read, pull: read },
} as any);

const run = () =>
  simulate({
    node,
    workload: 'g-set',
    nodeCount: 2,
    timeLimit: 5,
    latency: 100,
    operations: [{ time: 5e8, worker: 0, f: 'add', value: 77 }],
    schedule: [
      { kind: 'partition', from: 0, to: 4, shape: 'one', cuts: { n0: ['n1'], n1: ['n0'] } },
    ],
  });

it('the excerpt shows the reply that first delivered a missing value', async () => {
  const { summary } = await run();
  expect(summary).toMatch(/excerpt[^]*pull_ok.*77/);
});

it('the headline names an ignored reply, and the log says that it may have been late', async () => {
  const { summary, logs } = await run();
  expect(summary).toMatch(/"pull_ok" message that arrived at n1 from n0 at \S+ s listed 77/);
  expect(logs[0]?.text).toContain('The request may have timed out');
});
