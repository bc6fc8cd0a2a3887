import { describe, expect, it } from '@jest/globals';
import {
  defineProtocol,
  isRpcError,
  linKv,
  linTso,
  lwwKv,
  type NodeInput,
  type NodeTypes,
  reply,
  request,
  rpc,
  RpcError,
  rpcFor,
  type RpcInput,
  seqKv,
} from 'maelstate';
import { startNode } from 'maelstate/testing';
import { assign, setup } from 'xstate';

const protocol = defineProtocol({ go: request() });

interface Context extends NodeInput {
  output: unknown;
  error: unknown;
}

/**
 * Starts a node and makes it invoke `rpc` with `input`. The node stores the output or error in its
 * context.
 */
async function launch(input: RpcInput) {
  const machine = setup({
    schemas: protocol,
    types: {} as NodeTypes<typeof protocol, Context>,
    actors: { rpc },
  }).createMachine({
    id: 'asking',
    context: (spawned) => ({ ...spawned.input, output: null, error: null }),
    initial: 'idle',
    states: {
      idle: { on: { go: { target: 'asking', actions: reply() } } },
      asking: {
        invoke: {
          src: 'rpc',
          input,
          onDone: { target: 'idle', actions: assign({ output: ({ event }) => event.output }) },
          onError: { target: 'idle', actions: assign({ error: ({ event }) => event.error }) },
        },
      },
    },
  });
  const node = startNode(machine);
  await node.ask({ type: 'go' });
  const in_reply_to = node.sent[0]?.body.msg_id as number;
  return { node, helloOk: { type: 'hello_ok', in_reply_to, name: 'n1' } };
}

const hello = { dest: 'n1', body: { type: 'hello', name: 'n0' } };

it('rpcFor returns the rpc actor itself', () => {
  expect<unknown>(rpcFor(protocol)).toBe(rpc);
});

describe('rpc', () => {
  it('sends the request with a new msg_id', async () => {
    const { node } = await launch(hello);
    const body = { ...hello.body, msg_id: expect.any(Number) };
    expect(node.sent).toEqual([{ src: 'n0', dest: 'n1', body }]);
  });

  it('resolves with the reply', async () => {
    const { node, helloOk } = await launch(hello);
    await node.tell(helloOk);
    expect(node.snapshot).toMatchObject({
      value: 'idle',
      context: { output: helloOk, error: null },
    });
  });

  it('rejects with an RpcError when the reply is an error', async () => {
    const { node, helloOk } = await launch(hello);
    await node.tell({ ...helloOk, type: 'error', code: 22, text: 'not so' });
    const { error } = node.snapshot.context;
    expect(error).toBeInstanceOf(RpcError);
    expect(error).toMatchObject({
      code: 22,
      reason: 'precondition-failed',
      message: 'not so',
      isDefinite: true,
    });
    expect(isRpcError(error, 'precondition-failed')).toBe(true);
    expect(isRpcError(error, 'timeout')).toBe(false);
  });

  it.each([
    [undefined, 1000],
    [250, 250],
  ])(
    'with timeoutMs %p, rejects with an indefinite error after %i ms',
    async (timeoutMs, after) => {
      const { node } = await launch({ ...hello, ...(timeoutMs && { timeoutMs }) });
      await node.pass(after - 1);
      expect(node.snapshot.value).toBe('asking');
      await node.pass(2);
      expect(node.snapshot.context.error).toMatchObject({
        code: 0,
        reason: 'timeout',
        isDefinite: false,
        message: `n1 did not reply to hello within ${after} ms`,
      });
    },
  );

  it('ignores and logs a reply that arrives after the timeout', async () => {
    const { node, helloOk } = await launch(hello);
    await node.pass(2000);
    await node.tell(helloOk);
    expect(node.snapshot.context.output).toBeNull();
    expect(node.logs).toEqual([
      expect.stringMatching(
        /Ignoring reply "hello_ok" from n1 because it matches no pending request/,
      ),
    ]);
  });

  it('ignores a duplicate reply and a reply from the wrong node', async () => {
    const { node, helloOk } = await launch(hello);
    await node.tell(helloOk, 'n2');
    expect(node.snapshot.value).toBe('asking');
    await node.tell(helloOk);
    await node.tell(helloOk);
    expect(node.logs).toHaveLength(2);
    expect(node.snapshot.value).toBe('idle');
  });

  it('treats custom and crash error codes as indefinite', () => {
    expect(new RpcError(1001, 'own')).toMatchObject({ reason: 'custom', isDefinite: false });
    expect(new RpcError(13, 'crash').isDefinite).toBe(false);
    expect(new RpcError(11, 'later').isDefinite).toBe(true);
  });
});

describe('Maelstrom service clients', () => {
  it.each([
    [linKv.read('k'), 'lin-kv', { type: 'read', key: 'k' }],
    [seqKv.write('k', [1]), 'seq-kv', { type: 'write', key: 'k', value: [1] }],
    [lwwKv.cas('k', 1, 2), 'lww-kv', { type: 'cas', key: 'k', from: 1, to: 2 }],
    [
      linKv.cas('k', 1, 2, true),
      'lin-kv',
      { type: 'cas', key: 'k', from: 1, to: 2, create_if_not_exists: true },
    ],
    [linTso.next(), 'lin-tso', { type: 'ts' }],
  ])("build a request in Maelstrom's format: %j", (input, dest, body) => {
    expect(input).toEqual({ dest, body });
  });
});
