import { expect, test } from '@jest/globals';
import {
  type AnyActorRef,
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  fromTransition,
  setup,
  stopChild,
} from 'xstate';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

const friend = createMachine({ id: 'friend', on: { wave: {} } });

/** A machine that passes actor logic directly to `spawn`, as XState's examples do. */
const config = {
  id: 'friends',
  context: { friends: [] as AnyActorRef[] },
  on: {
    add: {
      actions: assign(({ context, spawn }: any) => ({
        friends: [...context.friends, spawn(friend, { id: `friend-${context.friends.length}` })],
      })),
    },
    drop: {
      actions: [
        stopChild(({ context }: any) => context.friends[0]),
        assign(({ context }: any) => ({ friends: context.friends.slice(1) })),
      ],
    },
  },
};

test('spawning an unregistered machine is rejected with the setup call to add', async () => {
  const fixture = new ActorHostFixture(createMachine(config as never));
  await expect(fixture.send('1', { type: 'add' })).rejects.toThrow(
    'Cannot persist child actor "friend-0" because its logic is not registered, so it could not be restored after a restart. Register it with setup({ actors: { friend: … } }).createMachine(…)',
  );
});

test.each([
  ['promise', fromPromise(() => new Promise(() => {}))],
  ['callback', fromCallback(() => {})],
  ['transition', fromTransition((count: number) => count + 1, 0)],
])('spawning %s logic is rejected until the logic is registered in setup', async (_, logic) => {
  const add = { actions: assign({ one: ({ spawn }: any) => spawn(logic, { id: 'my.own' }) }) };
  const ownerConfig = { id: 'own', context: { one: undefined }, on: { add } } as never;
  const fixture = new ActorHostFixture(createMachine(ownerConfig));
  const message = /child actor "my\.own" .* Register it with setup\(\{ actors: \{ name: … \} \}\)/;
  await expect(fixture.send('1', { type: 'add' })).rejects.toThrow(message);
  const registered = new ActorHostFixture(
    setup({ actors: { logic } }).createMachine(ownerConfig) as never,
  );
  expect(await registered.send('1', { type: 'add' })).toMatchObject({
    context: { one: { id: 'my.own' } },
  });
});

test('a spawned machine that is registered in setup survives a restart and can be stopped', async () => {
  const fixture = new ActorHostFixture(
    setup({ actors: { friend } }).createMachine(config as never) as never,
  );
  await fixture.send('1', { type: 'add' });
  await fixture.send('1', { type: 'add' });
  fixture.restart();
  expect(await fixture.send('1', { type: 'drop' })).toMatchObject({
    context: { friends: [{ id: 'friend-1' }] },
  });
  expect(fixture.details('1').children).toEqual([expect.objectContaining({ id: 'friend-1' })]);
});
