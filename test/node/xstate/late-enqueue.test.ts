import { expect, test } from '@jest/globals';
import { createActor, createMachine, enqueueActions } from 'xstate';
import { checkEnqueueCalls } from '../../../src/node/xstate/ignored-actions.ts';
import { IsolatedActor } from '../../../src/node/xstate/isolated-actor.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

const LATE = 'enqueue was called after its enqueueActions callback returned';

/** Returns an action that assigns in `.then`, and the promise of its latest call. */
function createLateAction() {
  const late: { call?: Promise<void> } = {};
  const action = enqueueActions(({ enqueue }) => {
    late.call = Promise.resolve().then(() => enqueue.assign({ isPaid: true }));
    late.call.catch(() => {});
  });
  return { late, action };
}

const places = Object.entries<(action: any) => object>({
  entry: (entry) => ({ entry }),
  exit: (exit) => ({ initial: 'a', states: { a: { exit, on: { go: 'b' } }, b: {} } }),
  transition: (actions) => ({ on: { go: { actions } } }),
  always: (actions) => ({
    initial: 'a',
    states: { a: { always: { target: 'b', actions } }, b: {} },
  }),
  initial: (actions) => ({ initial: { target: 'a', actions }, states: { a: {} } }),
  name: () => ({ on: { go: { actions: 'pay' } } }),
  callback: (action) => ({
    on: { go: { actions: enqueueActions(({ enqueue }) => enqueue(action)) } },
  }),
});

function define(place: string, toConfig: (action: unknown) => object) {
  const { late, action } = createLateAction();
  const actions = place === 'name' ? { pay: action } : {};
  return {
    late,
    machine: createMachine({ context: {}, ...toConfig(action) }, { actions } as never),
  };
}

test.each(places)("a late enqueue throws on XState's interpreter: %s", async (...args) => {
  const { late, machine } = define(...args);
  new IsolatedActor(machine, { onCreate: checkEnqueueCalls } as never).start().send({ type: 'go' });
  await expect(late.call).rejects.toThrow(LATE);
  createActor(machine).start().send({ type: 'go' });
  await expect(late.call).resolves.toBeUndefined(); // An ordinary actor is unaffected.
});

test.each(places)('a late enqueue throws in a durable actor: %s', async (...args) => {
  const { late, machine } = define(...args);
  await new ActorHostFixture(machine).send('a', { type: 'go' });
  await expect(late.call).rejects.toThrow(LATE);
});
