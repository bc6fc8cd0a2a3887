import { describe, expect, test } from '@jest/globals';
import { assign, createActor, createMachine, enqueueActions, fromPromise, setup } from 'xstate';
import { ActorHostFixture } from '../../../support/actors/actor-host-fixture.ts';

const push = assign(({ context, event }: any) => {
  context.players.push(event.name);
  return {};
});
const join = (name: string) => ({ type: 'join', name });

describe('a new actor gets its own initial context', () => {
  const defaults = { players: [] };

  test.each([
    ['a literal', { players: [] }],
    ['a factory that returns constants', () => ({ ...defaults })],
  ])('from %s', async (_, context) => {
    const rooms = new ActorHostFixture(createMachine({ context, on: { join: { actions: push } } }));
    await rooms.send('first', join('ann'));
    await rooms.start('second');
    expect(rooms.view('first').context).toEqual({ players: ['ann'] });
    expect(rooms.view('second').context).toEqual({ players: [] });
  });

  test('after a rejected event', async () => {
    const fail = assign(() => {
      throw new Error('full');
    });
    const rooms = new ActorHostFixture(
      createMachine({ context: { players: [] }, on: { join: { actions: [push, fail] } } }),
    );
    await expect(rooms.send('first', join('ann'))).rejects.toThrow('full');
    await rooms.start('second');
    expect(rooms.view('second').context).toEqual({ players: [] });
  });

  test('after another actor was reset to the literal and changed it', async () => {
    const context = { players: [] };
    const on = { join: { actions: push }, reset: { actions: assign(context) } };
    const rooms = new ActorHostFixture(createMachine({ context, on }));
    await rooms.send('first', { type: 'reset' });
    await rooms.send('first', join('ann'));
    await rooms.start('second');
    expect(rooms.view('second').context).toEqual({ players: [] });
  });

  test('including maps, sets, dates, URLs, and binary data', async () => {
    const create = () => ({
      map: new Map([['list', [0]]]),
      set: new Set<number>(),
      date: new Date(0),
      url: new URL('http://localhost/'),
      bytes: Buffer.from([0]),
    });
    const change = assign(({ context }: { context: ReturnType<typeof create> }) => {
      context.map.get('list')?.push(1);
      context.set.add(1);
      context.date.setTime(1);
      context.url.pathname = '/changed';
      context.bytes[0] = 1;
      return {};
    });
    const build = () =>
      new ActorHostFixture(
        createMachine({ context: create(), on: { change: { actions: change } } } as never),
      );
    const [changed, untouched] = [build(), build()];
    await changed.send('first', { type: 'change' });
    for (const fixture of [changed, untouched]) await fixture.start('second');
    expect(changed.view('second').context).toEqual(untouched.view('second').context);
    expect(changed.view('first').context).not.toEqual(untouched.view('second').context);
  });

  test('but functions and actor logic keep their identity', async () => {
    const context = { format: String, logic: fromPromise(async () => 1) };
    const fixture = new ActorHostFixture(createMachine({ context }));
    await fixture.start('1');
    const stored = fixture.snapshot('1').context as typeof context;
    expect(stored.format).toBe(context.format);
    expect(stored.logic).toBe(context.logic);
  });

  test("but a child's input keeps its identity", async () => {
    const child = createMachine({
      context: ({ input }: any) => ({ item: input.order.item }),
      entry: enqueueActions(({ context, enqueue }) =>
        enqueue.sendParent({ type: 'remove', ...context }),
      ),
    });
    const parent = setup({ actors: { child } }).createMachine({
      context: () => ({ items: [{ name: 'tea' }] }),
      invoke: {
        src: 'child',
        input: ({ context }: any) => ({ order: { item: context['items'][0] } }),
      },
      on: {
        remove: {
          actions: assign(({ context, event }) => ({
            items: context['items'].filter((item: object) => item !== event['item']),
          })),
        },
      },
    });
    const fixture = new ActorHostFixture(parent);
    await fixture.start('1');
    expect(fixture.view('1').context).toEqual({ items: [] });
  });

  test('and ordinary XState actors of the same machine are unaffected', async () => {
    const context = { players: [] };
    const child = createMachine({ context });
    await new ActorHostFixture(createMachine({ invoke: { src: child } })).start('1');
    expect(createActor(child).getSnapshot().context).toBe(context);
  });
});
