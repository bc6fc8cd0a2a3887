import { describe, expect, test } from '@jest/globals';
import { assign, createMachine, enqueueActions } from 'xstate';
import { ActorHostFixture, flushPromises } from '../../../support/actors/actor-host-fixture.ts';

const push = assign(({ context, event }: any) => {
  context.players.push(event.name);
  return {};
});

describe('a change to the context in place', () => {
  const spend = ({ context }: any) => void context.cards--;
  const createGame = (play: object) =>
    new ActorHostFixture(
      createMachine({ context: { cards: 1000, players: [] }, on: { play } } as never, {
        actions: { spend },
      }),
    );

  test.each<[string, object, string]>([
    ['a named action', { actions: 'spend' }, 'actions.spend'],
    ['an inline action', { actions: (args: object) => spend(args) }, 'on.play.actions'],
    [
      'an async action',
      { actions: (args: object) => flushPromises().then(() => spend(args)) },
      'on.play.actions',
    ],
    [
      'an enqueued action',
      { actions: enqueueActions(({ enqueue }) => enqueue((args) => spend(args))) },
      '"play"',
    ],
    [
      'a guard that passes',
      { guard: (args: object) => !spend(args) as boolean, actions: () => {} },
      '"play"',
    ],
    ['a guard that fails', { guard: spend, actions: () => {} }, '"play"'],
  ])('in %s logs one warning that names it', async (_, play, name) => {
    const games = createGame(play);
    for (const id of ['1', '2']) {
      await games.start(id);
      await games.send(id, { type: 'play' });
      await flushPromises();
      expect(games.logs).toEqual([expect.stringContaining(name)]);
      games.restart();
    }
    expect(games.logs[0]).toContain('Use assign()');
    expect(games.view('1').status).toBe('active');
  });

  test('is found by sampling if it starts late', async () => {
    let runs = 0;
    const games = createGame({ actions: (args: object) => ++runs > 50 && spend(args) });
    for (let count = 0; count < 300; count++) await games.send('1', { type: 'play' });
    expect(games.logs).toHaveLength(1);
  });

  test('inside assign logs nothing, even while an async action is running', async () => {
    const wait = async () => void (await flushPromises(), await flushPromises());
    const games = createGame({ actions: [push, wait] });
    await Promise.all([1, 2, 3].map(() => games.send('1', { type: 'play' })));
    await wait();
    expect(games.logs).toEqual([]);
  });
});
