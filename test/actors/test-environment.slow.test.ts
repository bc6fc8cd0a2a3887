// These tests replace globals, so they can't share a process with other files.
import { readFile } from 'node:fs';
import { stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import { afterEach, expect, jest, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, fromPromise, sendTo } from 'xstate';
import { SimulatedClock } from '../../src/harness/cluster/time/simulated-clock.ts';
import { SimulatedWaiter } from '../../src/testing/simulated-waiter.ts';

afterEach(() => void jest.useRealTimers().restoreAllMocks());

const sleep = fromPromise(() => new Promise((resolve) => setTimeout(resolve, 5000)));
const plan = createMachine({
  id: 'plan',
  initial: 'trial',
  states: {
    trial: { after: { 60_000: 'paying' } },
    paying: { invoke: { src: sleep, onDone: 'paid' } },
    paid: { entry: sendTo(actorRef('ledger', 'l'), { type: 'book' }) },
  },
});
const ledger = createMachine({
  id: 'ledger',
  context: { at: 0 },
  initial: 'open',
  states: { open: { on: { book: 'booked' } }, booked: { entry: assign({ at: () => Date.now() }) } },
});

test.each([
  ['before', false],
  ['after', false],
  ['before', true],
])(
  "actors use simulated time if Jest's fake timers start %s them (legacy: %p)",
  async (order, legacyFakeTimers) => {
    if (order === 'before') jest.useFakeTimers({ legacyFakeTimers });
    const shop = startActors({ plan, ledger }, { startTime: 0 });
    if (order === 'after') jest.useFakeTimers({ legacyFakeTimers });
    await shop.plan.start('a');
    expect((await shop.ledger.waitFor('l', 'booked')).context.at).toBe(65_000);
    await shop.plan.restart();
    expect((await shop.plan.get('a')).value).toBe('paid');
    expect(Date.parse('1970-01-01T00:00:01Z')).toBe(1000);
  },
);

function startReader(read: (path: string) => Promise<unknown>, after = {}) {
  let result: Promise<unknown> | undefined;
  const src = fromPromise(() => (result ??= read(import.meta.filename)));
  const states = { reading: { invoke: { src, onDone: 'read' }, after }, read: {} };
  return startActors(createMachine({ initial: 'reading', states }));
}

test.each([
  ['a promise', stat],
  ['a callback', promisify(readFile)],
])(
  'waitFor warns and lets real I/O with %s finish if the machine keeps retrying',
  async (_, read) => {
    const warn = jest.spyOn(process, 'emitWarning').mockImplementation(() => {});
    const actors = startReader(read, { 1000: { target: 'reading', reenter: true } });
    await actors.start('a');
    await actors.waitFor('a', 'read');
    expect(warn.mock.calls).toEqual([[expect.stringContaining('simulated time does not wait')]]);
  },
);

test('an endless wait warns and unblocks the event loop, so that the test can time out', async () => {
  const warn = jest.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const request = async () => ({ changes: [{}] });
  const service = { now: 0, realIo: undefined, request, getActorVersion: () => 0 };
  const waiter = new SimulatedWaiter(service, new SimulatedClock());
  const onTurn = jest.fn();
  setImmediate(onTurn);
  const poll = () => waiter.request({ type: 'watch', id: 'a', since: 1 });
  for (let count = 1; count < 10_000; count++) await poll();
  expect(onTurn).not.toHaveBeenCalled();
  for (let count = 0; count < 5; count++) await poll();
  expect(onTurn).toHaveBeenCalled();
  expect(warn.mock.calls).toEqual([[expect.stringContaining('Still waiting for actor "a"')]]);
});

test('the timeout of waitFor names the real I/O that an idle actor started', async () => {
  const actors = startReader(stat);
  await actors.start('a');
  await expect(actors.waitFor('a', 'read')).rejects.toThrow('A machine started file I/O');
});

test("a spy that is added after startActors sees an action's timer", async () => {
  const actors = startActors(createMachine({ entry: () => void setTimeout(() => {}, 7000) }));
  const spy = jest.spyOn(globalThis, 'setTimeout');
  await actors.start('a');
  expect(spy).toHaveBeenCalledWith(expect.any(Function), 7000);
});
