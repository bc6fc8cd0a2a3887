import { expect, it } from '@jest/globals';
import {
  defineProtocol,
  type MessageEvent,
  type NodeInput,
  message,
  request,
  Type,
} from 'maelstate';
import { enqueueActions, setup } from 'xstate';
import { simulate } from '../../../../src/testing.ts';

interface CounterVariant {
  /** The destinations of each add. Default: all other nodes. */
  sendTo?: (input: NodeInput) => string[];
  /** Encodes the list of deltas in a message. */
  encode?: (deltas: number[]) => unknown;
  appliesLocally?: boolean;
  /** The node multiplies the sum by this factor when it replies to a read. */
  factor?: number;
}

const peers = ({ nodeId, nodeIds }: NodeInput) => nodeIds.filter((id) => id !== nodeId);

/** Simulates a counter whose nodes forward each add once. */
async function simulateCounter({
  sendTo = peers,
  encode = (deltas) => deltas,
  appliesLocally = true,
  factor = 1,
}: CounterVariant) {
  const node = setup({
    schemas: defineProtocol({
      add: request(),
      read: request(),
      tell: message({ deltas: Type.Array(Type.Number()) }),
    }),
    types: {} as { context: NodeInput & { sum: number }; input: NodeInput; events: MessageEvent },
  }).createMachine({
    context: ({ input }) => ({ ...input, sum: 0 }),
    on: {
      '*': {
        actions: enqueueActions(({ context, event: { src, body }, enqueue }) => {
          const send = (dest: string | string[], sent: object) =>
            enqueue.emit({ type: 'send', dest, body: sent } as never);
          const add = (delta: unknown) => enqueue.assign({ sum: context.sum + Number(delta) });
          if (body.type === 'tell') return add((body.deltas as number[])[0]);
          if (body.type === 'read') {
            return send(src, {
              type: 'read_ok',
              in_reply_to: body.msg_id,
              value: factor * context.sum,
            });
          }
          if (appliesLocally) add(body.delta);
          send(sendTo(context), {
            type: 'tell',
            deltas: encode([Number(body.delta)]),
            metadata: {},
          });
          send(src, { type: 'add_ok', in_reply_to: body.msg_id });
        }),
      },
    },
  });
  const { valid, results, summary } = await simulate({
    node,
    workload: 'g-counter',
    nodeCount: 3,
    timeLimit: 3,
  });
  const hints = results.findings
    .map(({ type }) => type)
    .filter((type) => type === 'set or map' || type === 'sent to self');
  return { valid, hints: summary.includes('exactly twice') ? [...hints, 'doubled'] : hints };
}

const everyNode = ({ nodeIds }: NodeInput) => nodeIds;

it.each<[string, CounterVariant, string]>([
  ['sends an empty object instead of an array', { encode: () => ({}) }, 'set or map'],
  ['sends only to itself', { sendTo: ({ nodeId }) => [nodeId] }, 'sent to self'],
  ['applies an add and also sends it to itself', { sendTo: everyNode }, 'sent to self'],
  ['returns twice the sum', { factor: 2 }, 'doubled'],
])('gives one hint for a counter that %s', async (_, variant, hint) => {
  expect(await simulateCounter(variant)).toEqual({ valid: false, hints: [hint] });
});

it.each<[string, CounterVariant, boolean]>([
  ['is correct', {}, true],
  ['is correct and sends to itself', { sendTo: everyNode, appliesLocally: false }, true],
  [
    'sends to itself and fails for another reason',
    { sendTo: everyNode, appliesLocally: false, factor: 3 },
    false,
  ],
])('gives no hint for a counter that %s', async (_, variant, valid) => {
  expect(await simulateCounter(variant)).toEqual({ valid, hints: [] });
});
