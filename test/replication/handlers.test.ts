import { describe, expect, test } from '@jest/globals';
import { request, RpcError, Type } from 'maelstate';
import { counter, defineReplicated } from 'maelstate/gossip';
import { defineService } from 'maelstate/raft';
import { startNode } from 'maelstate/testing';

const requests = {
  write: request(),
  mistakenRead: request(),
  otherMistakenRead: request(),
  read: request({}, { value: Type.Integer() }),
};
const isRead = ({ type }: { type: string }) => type !== 'write';

/** Each engine defines a counter. `handle` gets the result that would add 1, and returns the handler's. */
const engines = {
  gossip: (handle: (result: object) => any) => {
    const handler = () => handle({ change: 1, reply: {} });
    const answer = { write: handler, mistakenRead: handler, otherMistakenRead: handler };
    return defineReplicated({
      requests,
      isRead,
      value: counter,
      answer: { ...answer, read: (value) => ({ reply: { value } }) },
    });
  },
  Raft: (handle: (result: object) => any) => {
    const handler = (state: number) => handle({ state: state + 1, reply: {} });
    const apply = { write: handler, mistakenRead: handler, otherMistakenRead: handler };
    return defineService({
      requests,
      isRead,
      initial: 0,
      apply: { ...apply, read: (state) => ({ state, reply: { value: state } }) },
    });
  },
};

describe.each(Object.entries(engines))('a %s handler', (_, define) => {
  const error = new RpcError('precondition-failed', 'no');
  const rejection = { type: 'error', code: 22, text: 'no' };
  const start = (handle: (result: object) => unknown) =>
    startNode(define(handle) as any, { nodeIds: ['n0'] }) as any;

  test.each(['write', 'mistakenRead'])(
    'that returns an RpcError fails a %s with that error',
    async (type) => {
      const node = start(() => error);
      expect(await node.ask({ type })).toMatchObject(rejection);
      expect([(await node.ask({ type: 'read' })).value, node.logs]).toEqual([0, []]);
    },
  );
});

test.each([
  ['gossip', 'precondition-failed', 22, 1],
  ['Raft', 'precondition-failed', 14, 0],
  ['Raft', 'crash', 13, 1],
] as const)(
  'a %s handler that returns a change with the error %s gets error %d, and the value is %d',
  async (engine, reason, code, value) => {
    const definition = engines[engine]((result) => ({
      ...result,
      reply: new RpcError(reason, 'no'),
    }));
    const node = startNode(definition as any, { nodeIds: ['n0'] }) as any;
    expect(await node.ask({ type: 'write' })).toMatchObject({ type: 'error', code });
    expect((await node.ask({ type: 'read' })).value).toBe(value);
  },
);

test('a Raft handler that returns a change for a read gets error 14', async () => {
  const node = startNode(
    engines.Raft((result) => result),
    { nodeIds: ['n0'] },
  ) as any;
  await node.ask({ type: 'write' });
  for (const type of ['mistakenRead', 'otherMistakenRead']) {
    const text = expect.stringMatching(`apply.${type} changed the state .* isRead `);
    expect(await node.ask({ type })).toMatchObject({ code: 14, text });
  }
  expect((await node.ask({ type: 'read' })).value).toBe(1);
});
