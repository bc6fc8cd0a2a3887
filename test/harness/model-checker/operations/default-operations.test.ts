import { expect, it } from '@jest/globals';
import { defineProtocol, Json, reply, request, RpcError } from 'maelstate';
import { verify } from 'maelstate/testing';
import { assign, setup } from 'xstate';

const schemas = defineProtocol({
  read: request({ key: Json }, { value: Json }),
  write: request({ key: Json, value: Json }),
  cas: request({ key: Json, from: Json, to: Json }),
});

/** Creates a register whose `cas` has one flaw. */
function createRegister(flaw: string) {
  const store = assign(({ event: { body } }: any) => ({ value: body.value ?? body.to }));
  const matches = ({ context, event }: any) =>
    flaw === 'never compares' || context.value === event.body.from;
  const read = ({ context: { value } }: any) =>
    value === null ? new RpcError('key-does-not-exist', '') : { value };
  return setup({ schemas }).createMachine({
    context: { value: null },
    on: {
      read: { actions: reply(read) },
      write: { actions: [store, reply()] },
      cas: [
        { guard: matches, actions: flaw === 'never stores' ? reply() : [store, reply()] },
        { actions: reply(() => new RpcError('precondition-failed', '')) },
      ],
    },
  } as never);
}

it.each([
  ['never compares', false],
  ['never stores', false],
  ['is correct', true],
])('by default, verify completes for a cas that %s: %s', async (flaw, isValid) => {
  const { complete, problem } = await verify({
    node: createRegister(flaw),
    workload: 'lin-kv',
    nodeCount: 1,
  });
  expect([complete, problem === undefined]).toEqual([isValid, isValid]);
});
