import { describe, expect, test } from '@jest/globals';
import { assign, createActor, createMachine, fromPromise } from 'xstate';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

const push = assign(({ context, event }: any) => {
  context.players.push(event.name);
  return {};
});
const join = (name: string) => ({ type: 'join', name });

describe('a new actor gets its own initial context', () => {
  test.each([
    ['a literal', { players: [] }],
    ['a literal that resembles a snapshot', { players: [], machine: 'room', value: 1 }],
  ])('from %s', async (_, context) => {
    const rooms = new ActorHostFixture(createMachine({ context, on: { join: { actions: push } } }));
    await rooms.send('first', join('ann'));
    await rooms.start('second');
    expect(rooms.view('first').context).toMatchObject({ players: ['ann'] });
    expect(rooms.view('second').context).toMatchObject({ players: [] });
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
    expect(rooms.view('second').context).toMatchObject({ players: [] });
  });

  test('with the current values of the literal', async () => {
    const prices = { book: 10 };
    const orders = new ActorHostFixture(createMachine({ context: { prices } }));
    await orders.start('first');
    prices.book = 12;
    await orders.start('second');
    expect(orders.view('second').context).toEqual({ prices: { book: 12 } });
  });

  test('including maps, sets, dates, URLs, and binary data', async () => {
    const create = () => ({
      map: new Map([['list', [0]]]),
      set: new Set<number>(),
      date: new Date(0),
      url: new URL('http://localhost/'),
      query: new URLSearchParams(),
      bytes: Buffer.from([0]),
    });
    const change = assign(({ context }: { context: ReturnType<typeof create> }) => {
      context.map.get('list')?.push(1);
      context.set.add(1);
      context.date.setTime(1);
      context.url.pathname = '/changed';
      context.query.set('a', '1');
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
    expect(changed.snapshot('second').context).toEqual(untouched.snapshot('second').context);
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

  const frozen = Object.freeze({ limits: Object.freeze([1]) });

  test.each([
    ['a deeply frozen object from a factory', () => ({ plan: frozen }), frozen],
    ['a deeply frozen object', { plan: frozen }, frozen],
  ])('but %s keeps its identity', async (_, context, plan) => {
    const guard = (args: any) => args.context.plan === plan;
    const states = { new: { always: { guard, target: 'same' } }, same: {} };
    const fixture = new ActorHostFixture(createMachine({ context, initial: 'new', states }));
    await fixture.start('1');
    expect(fixture.view('1').value).toBe('same');
  });

  test('and ordinary XState actors of the same machine are unaffected', async () => {
    const context = { players: [] };
    const child = createMachine({ context });
    await new ActorHostFixture(createMachine({ invoke: { src: child } })).start('1');
    expect(createActor(child).getSnapshot().context).toBe(context);
  });
});
