import { expect, test } from '@jest/globals';
import { assign, fromPromise, setup, spawnChild } from 'xstate';
import { ActorHostFixture, flushPromises } from '../../support/actors/actor-host-fixture.ts';

const MESSAGES = [0, 1, 2, 3, 4, 5];

/** Starts an actor that sends each message with a promise, one at a time. */
async function startMailing({ hasIds = true, isChild = false } = {}) {
  const calls: unknown[] = [];
  const pending: ((response: unknown) => void)[] = [];
  const mail = fromPromise(({ input }) => {
    calls.push(input);
    return new Promise((resolve) => pending.push(resolve));
  });
  const machine = setup({ actors: { mail } }).createMachine({
    entry: MESSAGES.map((input) =>
      spawnChild('mail', { input, id: hasIds ? `mail${input}` : undefined }),
    ),
    on: { 'xstate.done.actor.*': { actions: assign(({ event }) => ({ id: event['output'].id })) } },
  });
  const parent = setup({ actors: { machine } }).createMachine({ invoke: { src: 'machine' } });
  const fixture = new ActorHostFixture(isChild ? parent : machine, {
    limits: { mail: { concurrency: 1 } },
  });
  await fixture.start('1');
  const respondToAll = async () => {
    while (pending.length > 0) {
      pending.shift()?.({ id: 'receipt' });
      await flushPromises();
    }
  };
  return { fixture, calls, pending, respondToAll };
}

test('queued calls with the same due time start in the order of their arrival', async () => {
  const { calls, respondToAll } = await startMailing();
  await respondToAll();
  expect(calls).toEqual(MESSAGES);
});

const rejection = () => Promise.reject(new Error('HTTP 503'));
const makesAssignThrow = () => undefined;

test.each([
  ['an assign throws', makesAssignThrow, {}],
  ['an assign throws and the calls have no IDs', makesAssignThrow, { hasIds: false }],
  ['an assign of a child machine throws', makesAssignThrow, { isChild: true }],
  ['a call rejects', rejection, {}],
  ['a call without an ID rejects', rejection, { hasIds: false }],
])('queued calls wait for a retry if their actor fails because %s', async (_, respond, options) => {
  const { fixture, calls, pending, respondToAll } = await startMailing(options);
  pending.shift()?.(respond());
  await flushPromises();
  expect(fixture.view('1').status).toBe('error');
  await respondToAll();
  expect(calls.splice(0)).toHaveLength(2); // The second call got its permit before the failure.
  await fixture.retry('1');
  await respondToAll();
  expect(calls.toSorted()).toEqual(MESSAGES);
});
