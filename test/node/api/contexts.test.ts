import { describe, expect, it } from '@jest/globals';
import { defineProtocol, Json, type NodeInput, recordOf, reply, request, Type } from 'maelstate';
import { simulate, startNode } from 'maelstate/testing';
import { type AnyStateMachine, setup, SimulatedClock } from 'xstate';
import { toNodeDefinition } from '../../../src/node/api/define-node.ts';
import { NodeHost } from '../../../src/node/runtime/host/node-host.ts';

const protocol = defineProtocol({
  topology: request({ topology: recordOf(Type.Array(Type.String())) }),
  broadcast: request({ message: Json }),
  read: request({}, { messages: Type.Array(Json) }),
});

/** Creates a broadcast node that never gossips. Its actions mutate the context in place. */
function createSilentNode(context: unknown): AnyStateMachine {
  return setup({ schemas: protocol }).createMachine({
    id: 'silent',
    context,
    on: {
      topology: { actions: reply() },
      broadcast: {
        actions: [
          ({ context: { seen }, event }: any) => void seen.messages.add(event.body.message),
          reply(),
        ],
      },
      read: { actions: reply(({ context: { seen } }: any) => ({ messages: [...seen.messages] })) },
    },
  } as never) as never;
}

describe('a context that is mutated in place', () => {
  const inPlace = createSilentNode({ seen: { messages: new Set() } });

  it('is not shared between simulated nodes', async () => {
    for (let round = 0; round < 2; round++) {
      const { valid, results, messages } = await simulate({ node: inPlace, workload: 'broadcast' });
      expect(
        messages.filter(({ src, dest }) => src.startsWith('n') && dest.startsWith('n')),
      ).toEqual([]);
      expect(valid).toBe(false);
      expect(results.workload).toMatchObject({ 'valid?': false });
    }
  });

  it('is reset each time a node starts', async () => {
    for (let round = 0; round < 2; round++) {
      const node = startNode(inPlace);
      expect(await node.ask({ type: 'read' })).toMatchObject({ messages: [] });
      await node.ask({ type: 'broadcast', message: 1 });
      expect(await node.ask({ type: 'read' })).toMatchObject({ messages: [1] });
    }
  });

  it('is not shared when a context function creates it', async () => {
    const lazy = createSilentNode(({ input }: { input: NodeInput }) => ({
      ...input,
      seen: { messages: new Set() },
    }));
    expect((await simulate({ node: lazy, workload: 'broadcast' })).valid).toBe(false);
  });

  it('is rejected if it contains a class instance that cannot be copied', async () => {
    class Messages extends Set {}
    const node = startNode(createSilentNode({ seen: { messages: new Messages() } }));
    await expect(node.ask({ type: 'read' })).rejects.toThrow(
      /"silent" contains an instance of Messages.*context: \(\) => \(\{/,
    );
  });
});

describe('an object in a literal context', () => {
  const open = { label: 'open' };
  const closed = Object.freeze({ label: 'closed', since: new URL('a:b') });
  const machine = createSilentNode(Object.freeze({ open, again: open, closed }));

  it('keeps its identity in a node that has its own module', () => {
    const host = new NodeHost(toNodeDefinition(machine)!.create({}), {
      clock: new SimulatedClock(),
      now: () => 0,
      generateSeed: () => 0,
      soon() {},
      send() {},
      log() {},
      onEnd() {},
    });
    const body = { type: 'init', msg_id: 1, node_id: 'n0', node_ids: ['n0'] };
    host.receive({ src: 'c0', dest: 'n0', body });
    expect(host.actor!.getSnapshot().context.open).toBe(open);
  });

  it('is copied once for a node that shares its module, unless it is frozen', () => {
    const { context } = startNode(machine).snapshot;
    expect(context['open']).not.toBe(open);
    expect(context['again']).toBe(context['open']);
    expect(context['closed']).toBe(closed);
  });
});

describe('state in a module-level variable', () => {
  const seen = new Set<Json>();
  const shared = setup({ schemas: protocol }).createMachine({
    id: 'shared',
    on: {
      topology: { actions: reply() },
      broadcast: { actions: [({ event }: any) => void seen.add(event.body.message), reply()] },
      read: { actions: reply(() => ({ messages: [...seen] })) },
    },
  } as never) as never as AnyStateMachine;

  it('makes the result unknown, because all simulated nodes share it', async () => {
    for (let round = 0; round < 2; round++) {
      const { valid, summary } = await simulate({ node: shared, workload: 'broadcast' });
      expect([valid, summary]).toEqual(['unknown', expect.stringMatching(/module-level variable/)]);
    }
  });

  it('is detected when it is only a counter', async () => {
    let count = 0;
    const counting = setup({ schemas: defineProtocol({ generate: request({}, { id: Json }) }) });
    const node = counting.createMachine({
      id: 'counting',
      on: { generate: { actions: reply((() => ({ id: ++count })) as never) } },
    } as never) as never as AnyStateMachine;
    const { valid, summary } = await simulate({ node, workload: 'unique-ids' });
    expect([valid, summary]).toEqual(['unknown', expect.stringMatching(/module-level variable/)]);
  });
});
