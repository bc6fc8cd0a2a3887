import { expect, it } from '@jest/globals';
import { defineNode, defineProtocol, Json, message, reply, request, responseTo } from 'maelstate';
import { play, verify } from 'maelstate/testing';
import { enqueueActions, setup } from 'xstate';

type Moment = 'before' | 'after' | 'never';

/** A set on one disk. It replies to an add, and sends itself a note, before or after the sync. */
function createSet(replies: Moment, notes: Moment) {
  const act = (moment: Moment, add: any, enqueue: any) => {
    if (notes === moment) enqueue.emit({ type: 'send', dest: 'n0', body: { type: 'note' } });
    if (replies === moment) enqueue.emit(responseTo(add));
  };
  const schemas = defineProtocol({
    add: request({ element: Json }),
    read: request({}, { value: Json }),
    note: message({}),
  });
  const machine = setup({ schemas }).createMachine({
    context: ({ input }: any) => ({ values: input.kept?.records ?? [], add: undefined }),
    on: {
      add: {
        actions: enqueueActions(({ context, event, enqueue }: any) => {
          enqueue.assign({ values: [...context.values, event.body.element], add: event });
          enqueue.emit({ type: 'disk.append', records: [event.body.element] });
          act('before', event, enqueue);
        }),
      },
      'disk.synced': {
        actions: enqueueActions(({ context, enqueue }: any) => {
          if (context.add) act('after', context.add, enqueue);
          enqueue.assign({ add: undefined });
        }),
      },
      read: { actions: reply(({ context }: any) => ({ value: context.values })) },
      note: {},
    },
  } as never);
  return defineNode({ machine, stores: true });
}

const bounds = { workload: 'g-set', nodeCount: 1, operations: 1, kills: 1 };

it.each<Moment>(['never', 'after'])(
  'verify accepts a reply after the sync, with a message %s the sync',
  async (notes) => {
    expect(await verify({ ...bounds, node: createSet('after', notes) })).toMatchObject({
      complete: true,
    });
  },
);

it.each<Moment>(['never', 'before'])(
  'verify loses the value of a reply before the sync, with a message %s the sync',
  async (notes) => {
    const { problem, counterexample } = await verify({
      ...bounds,
      node: createSet('before', notes),
    });
    expect(problem).toMatch(/value was lost/);
    const choices = counterexample!;
    expect(choices).toContain('kill n0 unsynced');
    const replay = (replies: Moment) =>
      play({ workload: 'g-set', node: createSet(replies, notes), choices });
    expect([await replay('before'), await replay('after')]).toEqual([
      [expect.stringMatching(/lost/)],
      [],
    ]);
  },
);

it.each<[Moment, Moment]>([
  ['before', 'after'],
  ['after', 'before'],
])(
  'verify gives no verdict for a reply %s the sync and a message %s it',
  async (replies, notes) => {
    const node = createSet(replies, notes);
    expect((await verify({ ...bounds, node })).reason).toMatch(/cannot kill it in between/);
    expect((await verify({ ...bounds, node, kills: 0 })).complete).toBe(true);
  },
);
