import { expect, it, jest } from '@jest/globals';
import { defineProtocol, Json, message, reply, request, rpc, Type } from 'maelstate';
import { type AnyStateMachine, emit, setup } from 'xstate';
import { verify } from '../../../../src/testing.ts';
import { modelCheckMachine } from '../model-check-machine.ts';

const protocol = defineProtocol({
  echo: request({ echo: Json }, { echo: Json }),
  note: message({ count: Type.Integer() }),
  ping: request({ count: Type.Integer() }),
});

/** Creates a node that enters `sending` after a timer. */
const createNode = (sending: object) =>
  setup({ schemas: protocol, actors: { rpc } } as never).createMachine({
    initial: 'idle',
    states: { idle: { after: { 100: 'sending' } }, sending },
    on: { echo: { actions: reply() }, ping: { actions: reply() } },
  } as never) as unknown as AnyStateMachine;

const emits = (body: object) => ({ entry: emit({ type: 'send', dest: 'n1', body }) });
const requests = (body: object) => ({
  invoke: { src: 'rpc', input: { dest: 'n1', body }, onDone: 'idle', onError: 'idle' },
});
const bounds = { nodeCount: 2, operations: 0, timers: 1 };

it.each([
  ['a wrong field', emits({ type: 'note', count: 'x' }), /"note" from n0 to n1 .*count/],
  ['a request without msg_id', emits({ type: 'ping', count: 1 }), /"ping" .*msg_id/],
  ['an unknown type', emits({ type: 'nope' }), /"nope" .*Unknown message type/],
  ['a malformed rpc request', requests({ type: 'ping' }), /"ping" .*count/],
])('verify warns once about %s, and keeps its verdict', async (_, sending, warning) => {
  expect(await modelCheckMachine(createNode(sending), 'echo', bounds)).toMatchObject({
    end: 'complete',
    warnings: [expect.stringMatching(warning)],
  });
});

it.each([
  ['a valid message that the machine ignores', emits({ type: 'note', count: 1 })],
  ['a valid request and its reply', requests({ type: 'ping', count: 1 })],
])('verify does not warn about %s', async (_, sending) => {
  expect((await modelCheckMachine(createNode(sending), 'echo', bounds)).warnings).toEqual([]);
});

it('verify() emits a process warning for a rejected message', async () => {
  const emitWarning = jest.spyOn(process, 'emitWarning').mockImplementation(() => {});
  try {
    await verify({ node: createNode(emits({ type: 'nope' })), workload: 'echo', ...bounds });
    expect(emitWarning.mock.calls).toEqual([[expect.stringContaining('"nope"')]]);
  } finally {
    emitWarning.mockRestore();
  }
});
