import { expect, jest, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import {
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  sendParent,
  sendTo,
  setup,
} from 'xstate';
import {
  ActorHostFixture,
  createDeferred,
  flushPromises,
} from '../support/actors/actor-host-fixture.ts';

const DAY_MS = 24 * 3600 * 1000;

/** Creates an order machine without `onError`, whose payment provider fails until `isUp` is set. */
function createShop() {
  const keys: string[] = [];
  const provider = { isUp: false };
  const charge = fromPromise(async ({ self }) => {
    keys.push(self.sessionId);
    if (!provider.isUp) throw new RangeError('no paper');
  });
  const machine = setup({ actors: { charge } }).createMachine({
    id: 'order',
    context: { items: 1 },
    initial: 'cart',
    states: {
      cart: { on: { checkout: 'paying' } },
      paying: { invoke: { src: 'charge', onDone: 'paid' } },
      paid: {},
    },
  });
  return { fixture: new ActorHostFixture(machine), keys, provider };
}

test('an unhandled promise rejection is logged once with its stack trace', async () => {
  const { fixture } = createShop();
  await fixture.send('42', { type: 'checkout' });
  fixture.restart();
  await flushPromises();
  expect(fixture.logs).toHaveLength(1);
  expect(fixture.logs[0]).toMatch(
    /^42: Actor failed in state "paying".*RangeError: no paper\n +at .*test\.ts/,
  );
  expect(fixture.view('42')).toMatchObject({ status: 'error', error: 'no paper', value: 'paying' });
});

test('a failed actor is retained, and a retry resumes it from the state before the failure', async () => {
  const { fixture, keys, provider } = createShop();
  await fixture.send('42', { type: 'checkout' });
  await fixture.pass(30 * DAY_MS);
  expect(await fixture.retry('42')).toMatchObject({ status: 'active', value: 'paying' });
  expect(fixture.view('42')).toMatchObject({ status: 'error' });
  provider.isUp = true;
  fixture.restart();
  expect(await fixture.retry('42')).toMatchObject({ status: 'active', value: 'paying' });
  expect(fixture.view('42')).toMatchObject({ status: 'active', value: 'paid' });
  expect(new Set(keys).size).toBe(1); // every attempt uses the same idempotency key
  expect(keys).toHaveLength(3);
  await expect(fixture.retry('42')).rejects.toThrow(
    'Cannot retry actor "42" because it has not failed. Its status is "active".',
  );
  await expect(fixture.retry('43')).rejects.toThrow('Actor "43" not found');
});

test('a failed actor that is retried after an upgrade runs the fixed machine', async () => {
  const createCounter = (getIncrement: () => number) =>
    createMachine({
      context: { count: 1 },
      initial: 'waiting',
      states: {
        waiting: {
          after: {
            10: {
              target: 'over',
              actions: assign({ count: ({ context }) => context.count + getIncrement() }),
            },
          },
        },
        over: {},
      },
    });
  const throwError = () => {
    throw new Error('not a number');
  };
  const fixture = new ActorHostFixture(createCounter(throwError));
  await fixture.start('42');
  await fixture.pass(10);
  expect(fixture.view('42')).toMatchObject({ status: 'error', value: 'waiting' });
  fixture.machine = createCounter(() => 1);
  fixture.restart();
  await fixture.retry('42');
  await fixture.pass(0);
  expect(fixture.view('42')).toMatchObject({ value: 'over', context: { count: 2 } });
});

test('retrying a failed actor from store version 1, which has no pre-failure state, reenters its state', async () => {
  const { fixture, keys, provider } = createShop();
  await fixture.send('42', { type: 'checkout' });
  const { before: _, ...persisted } = fixture.disk.get('42')!;
  fixture.put('42', { ...persisted, goesAt: 1 });
  fixture.restart();
  await fixture.pass(DAY_MS);
  provider.isUp = true;
  await fixture.retry('42');
  expect(fixture.view('42')).toMatchObject({ value: 'paid', context: { items: 1 } });
  expect(new Set(keys).size).toBe(2);
});

test('overdue timers fire before interrupted promises restart', async () => {
  const charges: string[] = [];
  const charge = fromPromise(async ({ self }) => {
    charges.push(self.sessionId);
    if (charges.length === 1) throw new Error('no paper');
    await new Promise(() => {});
  });
  const machine = setup({ actors: { charge } }).createMachine({
    id: 'order',
    initial: 'open',
    states: {
      open: {
        after: { [30 * DAY_MS]: 'cancelled' },
        initial: 'cart',
        states: {
          cart: { on: { checkout: 'paying' } },
          paying: { invoke: { src: 'charge' } },
        },
      },
      cancelled: {},
    },
  });
  const fixture = new ActorHostFixture(machine);
  await fixture.send('failed', { type: 'checkout' });
  await fixture.send('killed', { type: 'checkout' });
  expect(fixture.view('failed')).toMatchObject({ status: 'error' });
  fixture.loseOwnership();
  await fixture.pass(31 * DAY_MS);
  fixture.restart();
  expect(await fixture.retry('failed')).toMatchObject({ value: 'cancelled' });
  await fixture.pass(0);
  expect(fixture.view('killed')).toMatchObject({ value: 'cancelled' });
  expect(charges).toHaveLength(2);
});

test('a stopped actor is deleted after the configured retention period', async () => {
  const { fixture } = createShop();
  fixture.retentionMs = 100;
  fixture.restart();
  await fixture.start('42');
  await fixture.end('42');
  await fixture.pass(99);
  expect(fixture.disk.size).toBe(1);
  await fixture.pass(1);
  expect(fixture.disk.size).toBe(0);
});

test('actor details report the first start time and the start count of a running promise', async () => {
  const machine = createMachine({
    initial: 'idle',
    states: {
      idle: { on: { go: 'busy' } },
      busy: { invoke: { id: 'work', src: fromPromise(() => new Promise(() => {})) } },
    },
  });
  const fixture = new ActorHostFixture(machine);
  await fixture.start('42');
  await fixture.pass(5);
  await fixture.send('42', { type: 'go' });
  await fixture.pass(5);
  for (let restarts = 0; restarts < 2; restarts++) {
    fixture.restart();
    await flushPromises();
  }
  expect(fixture.details('42')).toMatchObject({
    beganAt: new Date(0).toJSON(),
    changedAt: new Date(10).toJSON(),
    running: [{ id: 'work', beganAt: new Date(5).toJSON(), times: 3 }],
  });
});

const failOnce = (): any =>
  assign(
    jest
      .fn(() => ({}))
      .mockImplementationOnce(() => {
        throw new Error('no paper');
      }),
  );

const credit = (delay?: number) =>
  sendTo(actorRef('account', 'ann'), { type: 'credit' }, { delay });

/** Starts an actor that invokes a child machine, and fails once, after 10 ms or on `progress`. */
async function startFailingParent(child: object) {
  const actions = failOnce();
  const fixture = new ActorHostFixture(
    createMachine({
      invoke: { src: createMachine(child) },
      after: { 10: { actions } },
      on: { progress: { actions } },
    }),
  );
  await fixture.start('42');
  return fixture;
}

const listSent = ({ changes }: ActorHostFixture) => changes.flatMap(({ sent = [] }) => sent);

test.each<[string, (result: Promise<void>) => object]>([
  ['a delayed transition', () => ({ after: { 20: { actions: credit() } } })],
  ['a delayed event', () => ({ entry: credit(20) })],
  [
    'a promise',
    (result) => ({ invoke: { src: fromPromise(() => result), onDone: { actions: credit() } } }),
  ],
])('%s in the child of a failed actor takes effect once, after the retry', async (_, getChild) => {
  const { promise, resolve } = createDeferred<void>();
  const fixture = await startFailingParent(getChild(promise));
  await fixture.pass(10);
  resolve();
  await fixture.pass(10);
  expect(listSent(fixture)).toHaveLength(0);
  await fixture.retry('42');
  expect(listSent(fixture)).toHaveLength(1);
});

test('a promise that a failing step invokes starts once, after the retry', async () => {
  const charge = jest.fn(async () => {});
  const charging = {
    entry: sendParent({ type: 'progress' }),
    invoke: { src: fromPromise(charge) },
  };
  const fixture = await startFailingParent({
    initial: 'due',
    states: { due: { after: { 5: 'charging' } }, charging },
  });
  await fixture.pass(5);
  await fixture.retry('42');
  expect(charge).toHaveBeenCalledTimes(1);
});

test('a rejection waits for the retry if an overdue timer fails its sender', async () => {
  const on = { 'maelstate.undelivered': { actions: assign({ isRefunded: true }) } };
  const fixture = await startFailingParent({ entry: credit(), on });
  const delivery = listSent(fixture)[0]!;
  const notify = () => fixture.host.serve({ type: 'refused', id: '42', delivery, problem: 'gone' });
  fixture.stall(10);
  expect(await notify()).toEqual({ isOver: false });
  await fixture.retry('42');
  expect(await notify()).toEqual({ isOver: true });
  expect(fixture.details('42').children).toMatchObject([{ context: { isRefunded: true } }]);
});

test.each<[string, string, (invoke: object) => object]>([
  ['that failed', 'error', (invoke) => ({ invoke, after: { 5: { actions: failOnce() } } })],
  [
    'whose child failed',
    'error',
    (invoke) => ({
      invoke: { src: createMachine({ invoke, after: { 5: { actions: failOnce() } } } as never) },
    }),
  ],
  [
    'that is waiting',
    'waiting',
    (invoke) => ({ invoke, after: { 5: { actions: assign({ fee: () => new WeakMap() }) } } }),
  ],
])('deleting an actor %s stops only its own callback', async (_, status, getConfig) => {
  const cleanUp = jest.fn();
  const fixture = new ActorHostFixture(
    createMachine(getConfig({ src: fromCallback(() => cleanUp) })),
  );
  await fixture.start('42');
  await fixture.pass(5);
  await fixture.start('43');
  expect(fixture.view('42').status).toBe(status);
  expect(await fixture.end('42')).toEqual({ isGone: true });
  expect(cleanUp).toHaveBeenCalledTimes(1);
});
