import { expect, it } from '@jest/globals';
import { defineProtocol, reply, replyTo, request, RpcError } from 'maelstate';
import { simulate } from 'maelstate/testing';
import { defineWorkload, finalReads, oneRequest, replyOf, Suspicion } from 'maelstate/workload';
import { raise, setup } from 'xstate';
import gossip from '../../../machines/simple-gossip/simple-gossip.ts';

/** Only `n0` accepts `open`. A `ping` takes 500 ms. */
const node = setup({ schemas: defineProtocol({ open: request(), ping: request() }) }).createMachine(
  {
    on: {
      open: {
        actions: reply(({ event }: any) =>
          event.dest === 'n0' ? {} : new RpcError('abort', 'backup'),
        ),
      },
      ping: { actions: raise(({ event }) => ({ type: 'due', ping: event }), { delay: 500 }) },
      due: { actions: replyTo(({ event }: any) => event.ping) },
    } as never,
  },
);

const ping = { f: 'ping', value: null };
const createWorkload = (finalCount = 0) =>
  defineWorkload({
    name: 'pings',
    replies: { open: replyOf('open_ok', {}), ping: replyOf('ping_ok', {}) },
    operations: { ping: {} },
    hasFinalOperations: true,
    setUp: () => ({ type: 'open' }),
    createSession: () =>
      oneRequest(
        () => ({ type: 'ping' }),
        () => null,
      ),
    createSource() {
      let remaining = finalCount;
      return { next: () => ping, nextFinal: () => (remaining-- > 0 ? ping : undefined) };
    },
    createChecker: () => ({ conclude: () => ({ findings: [] }) }),
  });

it.each([
  { type: 'topology', count: 1, test: { node: gossip, workload: 'broadcast' } },
  { type: 'open', count: 3, test: { node, workload: createWorkload() } },
])('a node with three clients gets $count $type request(s)', async ({ type, count, test }) => {
  const { messages } = await simulate({ ...test, nodeCount: 1, concurrency: 3, timeLimit: 1 });
  expect(messages.filter(({ body }) => body.type === type)).toHaveLength(count);
});

it.each([
  { concurrency: 1, valid: true },
  { concurrency: 2, valid: false },
])(
  'only a node without a client may reject a custom setup request: %j',
  async ({ concurrency, valid }) => {
    const test = { node, workload: createWorkload(), nodeCount: 2, timeLimit: 1, concurrency };
    expect((await simulate(test)).valid).toBe(valid);
  },
);

it.each([
  { count: 10, valid: true },
  { count: 30, valid: 'unknown' },
])('the verdict is unknown if final operations are cut off: %j', async ({ count, valid }) => {
  const outcome = await simulate({
    node,
    workload: createWorkload(count),
    nodeCount: 1,
    timeLimit: 1,
  });
  const isCutOff = outcome.summary.includes('final operations were cut off');
  expect([outcome.valid, isCutOff]).toEqual([valid, valid !== true]);
});

it("a custom checker can't fail a test whose final operations were cut off", async () => {
  const lost = new Suspicion('lost', 'Jobs were never processed.');
  lost.add({});
  const createChecker = () => ({ conclude: () => ({ findings: [lost] }) });
  const workload = { ...createWorkload(30), createChecker };
  expect((await simulate({ node, workload, nodeCount: 1, timeLimit: 1 })).valid).toBe('unknown');
});

it('a custom workload has no verdict if a node is never read', async () => {
  const workload = {
    ...createWorkload(),
    operations: { ping: {}, read: {} },
    setUp: undefined,
    // Only `n0` accepts this read.
    createSession: () =>
      oneRequest(
        () => ({ type: 'open' }),
        () => null,
      ),
    createSource: () => ({ next: () => ping, nextFinal: finalReads() }),
  };
  const { valid, summary } = await simulate({ node, workload, nodeCount: 2, timeLimit: 1 });
  expect([valid, summary]).toEqual(['unknown', expect.stringContaining('only 1 of 2 nodes')]);
});
