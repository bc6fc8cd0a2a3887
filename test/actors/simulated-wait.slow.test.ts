import { expect, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, fromPromise, sendTo } from 'xstate';
import fc from '../support/fast-check.ts';
import { runs } from '../support/runs.ts';

const DAY = 86_400_000;

const sleep = (ms: number) => fromPromise(() => new Promise((done) => setTimeout(done, ms)));
const timer = (ms: number) =>
  createMachine({ initial: 'a', states: { a: { after: { [ms]: 'b' } }, b: { type: 'final' } } });

/** The ways in which an order becomes `paid` after `ms` milliseconds. */
const causes = {
  promise: (ms: number) => ({ invoke: { src: sleep(ms), onDone: 'paid' } }),
  timer: (ms: number) => ({ after: { [ms]: 'paid' } }),
  child: (ms: number) => ({ invoke: { src: timer(ms), onDone: 'paid' } }),
  'event from another actor': () => ({ on: { pay: 'paid' } }),
};

function startShop(paying: object, ms: number, expires = true) {
  const order = createMachine({
    id: 'order',
    initial: 'paying',
    after: expires ? { [20 * DAY]: '.expired' } : {},
    states: { paying, paid: { after: { 1: 'expired' } }, expired: {} },
  });
  const actions = sendTo(actorRef('order', '1'), { type: 'pay' });
  const bank = createMachine({ id: 'bank', after: { [ms]: { actions } } });
  const clock = createMachine({ id: 'clock', context: () => ({ now: Date.now() }) });
  const shop = startActors({ order, bank, clock }, { startTime: 0 });
  return { ...shop, readClock: async () => (await shop.clock.start('1')).context.now };
}

test.each(Object.entries(causes))(
  'waitFor stops the clock at the change (cause: %s)',
  async (_, cause) => {
    for (const ms of [2000, 3 * DAY]) {
      for (const expires of [true, false]) {
        const { order, bank, readClock } = startShop(cause(ms), ms, expires);
        await order.start('1');
        await bank.start('1');
        await order.waitFor('1', 'paid');
        expect([await readClock(), (await order.get('1')).value]).toEqual([ms, 'paid']);
      }
    }
  },
);

test('waitFor stops the clock when an event creates the actor after a restart', async () => {
  const { order, bank } = startShop({ on: { pay: 'paid' } }, DAY);
  await bank.start('1');
  await order.restart();
  await order.waitFor('1', 'paid');
  expect((await order.get('1')).value).toBe('paid');
});

test.each([true, false])(
  'concurrent waitFor calls stop the clock when the last is satisfied (later timer: %p)',
  async (expires) => {
    const { order, readClock } = startShop(causes.promise(DAY), DAY, expires);
    const ids = Array.from({ length: 20 }, (_, index) => String(index));
    for (const id of ids) {
      await order.pass(10);
      await order.start(id);
    }
    await Promise.all(ids.map((id) => order.waitFor(id, 'paid')));
    expect(await readClock()).toBe(DAY + 200);
  },
);

test('waitFor does not skip past an event that the test sends during the wait', async () => {
  const { order, readClock } = startShop({ on: { pay: 'paid' } }, DAY);
  await order.start('1');
  await Promise.all([order.waitFor('1', 'paid'), order.send('1', { type: 'pay' })]);
  expect(await readClock()).toBe(0);
});

const createPlayer = (id: string, other: string) =>
  createMachine({
    id,
    context: { hits: 0 },
    on: {
      ball: {
        guard: ({ context }) => context.hits < 20,
        actions: [
          assign({ hits: ({ context }) => context.hits + 1 }),
          sendTo(actorRef(other, '1'), { type: 'ball' }),
        ],
      },
    },
  });

test('pass(0) delivers the events between actors and their replies', async () => {
  const { a, b } = startActors({ a: createPlayer('a', 'b'), b: createPlayer('b', 'a') });
  await a.send('1', { type: 'ball' });
  await a.pass(0);
  expect((await b.get('1')).context.hits).toBe(20);
});

test('during a pending waitFor, only pass moves the clock between calls', async () => {
  const call = fc.oneof(fc.constantFrom('get', 'start', 'send'), fc.integer({ min: 0, max: 5000 }));
  await fc.assert(
    fc.asyncProperty(
      fc.array(call, { minLength: 10, maxLength: 25 }),
      fc.boolean(),
      async (calls, expires) => {
        const { order, readClock } = startShop({ on: { pay: 'paid' } }, DAY, expires);
        await order.start('1');
        const paid = order.waitFor('1', 'paid');
        let expected = 0;
        for (const [index, next] of calls.entries()) {
          if (next === 'get') await order.get('1');
          else if (next === 'start') await order.start(`other-${index}`);
          else if (next === 'send') await order.send(`other-${index}`, { type: 'pay' });
          else {
            await order.pass(next);
            expected += next;
          }
        }
        await order.send('1', { type: 'pay' });
        expect([(await paid).value, await readClock()]).toEqual(['paid', expected]);
      },
    ),
    { numRuns: runs(10) },
  );
});
