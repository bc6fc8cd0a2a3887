import { describe, expect, it } from '@jest/globals';
import { call, defineProtocol, linKv, message, rpc, update } from 'maelstate';
import { fast } from 'maelstate/fast';
import { startActors, startNode, type TestedNode } from 'maelstate/testing';
import {
  type AnyActorRef,
  type AnyStateMachine,
  assign,
  createActor,
  createMachine,
  fromPromise,
  setup,
  toPromise,
} from 'xstate';

const request = { dest: 'n1', body: { type: 'ping' }, timeoutMs: 100 };
const ping = (self: AnyActorRef) => call(self, rpc, request);
const pingUntilAnswered = (self: AnyActorRef): Promise<unknown> =>
  ping(self).catch(() => pingUntilAnswered(self));
const answer = (node: TestedNode, index: number, body: object = {}) =>
  node.tell({ type: 'ping_ok', in_reply_to: node.sent[index]!.body.msg_id!, ...body });

function createConfig(work: (self: AnyActorRef) => Promise<unknown>) {
  const keep = {
    target: 'idle',
    actions: assign(({ event }) => ({ result: event.output ?? String(event.error) })),
  };
  const invoke = { src: fromPromise(({ self }) => work(self)), onDone: keep, onError: keep };
  return {
    id: 'caller',
    initial: 'busy',
    states: { busy: { invoke, on: { leave: 'idle' } }, idle: {} },
  } as {};
}

describe.each([
  ['XState', (machine: AnyStateMachine) => machine],
  ['the fast interpreter', fast],
])('with %s, call', (_, prepare) => {
  async function start(work: (self: AnyActorRef) => Promise<unknown>) {
    const schemas = defineProtocol({ leave: message({}) });
    const node = startNode(prepare(setup({ schemas }).createMachine(createConfig(work))));
    await node.pass(1);
    return node;
  }

  it('gives each of several concurrent calls its own reply', async () => {
    const node = await start((self) => Promise.all([ping(self), ping(self), ping(self)]));
    for (const index of [2, 0, 1]) await answer(node, index, { index });
    expect(node.snapshot.context.result).toMatchObject([{ index: 0 }, { index: 1 }, { index: 2 }]);
  });

  it('runs update', async () => {
    const node = await start(async (self) => {
      await call(self, update, { service: 'lin-kv', key: 'k', change: () => 7 });
      return call(self, rpc, linKv.read('k'));
    });
    await node.pass(10);
    expect(node.snapshot.context.result).toMatchObject({ value: 7 });
  });

  it('rejects after the timeout', async () => {
    const node = await start(ping);
    await node.pass(100);
    expect(node.snapshot.context.result).toBe('RpcError: n1 did not reply to ping within 100 ms');
  });

  it('ends a retry loop when the promise actor stops', async () => {
    const node = await start(pingUntilAnswered);
    await node.pass(250);
    await node.tell({ type: 'leave' });
    await node.pass(1000);
    expect(node.sent).toHaveLength(3);
  });

  it('never settles after the promise actor has settled', async () => {
    let isSettled = false;
    const node = await start((self) =>
      Promise.all([ping(self), ping(self).finally(() => (isSettled = true))]),
    );
    await answer(node, 0, { type: 'error', code: 11, text: 'busy' });
    await node.pass(1000);
    expect([node.snapshot.context.result, isSettled]).toEqual(['RpcError: busy', false]);
  });

  it('sends nothing from a promise actor that has stopped', async () => {
    const node = await start((self) =>
      new Promise((resolve) => setTimeout(resolve, 50)).then(() => ping(self)),
    );
    await node.tell({ type: 'leave' });
    await node.pass(1000);
    expect(node.sent).toEqual([]);
  });
});

describe('call rejects', () => {
  it('in a plain XState actor', async () => {
    const actor = createActor(fromPromise(({ self }) => ping(self))).start();
    await expect(toPromise(actor)).rejects.toThrow('only inside a node');
  });

  it('in a durable actor', async () => {
    const actors = startActors(createMachine(createConfig(ping)) as AnyStateMachine);
    await actors.start('a');
    await actors.pass(10);
    expect(JSON.stringify(await actors.get('a'))).toContain('only inside a node');
  });

  it.each([
    ['no self', [rpc, request]],
    ['an undefined self', [undefined, rpc, request]],
    ['no logic', [createActor(fromPromise(async () => {})), request]],
    ["a machine's self", [createActor(createMachine({})), rpc, request]],
  ])('with %s', async (_, args) => {
    await expect(Reflect.apply(call, undefined, args)).rejects.toThrow('call() takes the self');
  });
});
