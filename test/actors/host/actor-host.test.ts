import { expect, test } from '@jest/globals';
import { assign, createMachine, emit, fromPromise, raise, sendTo, setup } from 'xstate';
import {
  ActorHostFixture,
  createDeferred,
  flushPromises,
} from '../../support/actors/actor-host-fixture.ts';
import { allowTestRequests } from '../../support/actors/allow-test-requests.ts';

allowTestRequests();

/** Creates an order machine whose charges complete when the test calls `pay`. */
function createShop() {
  /** Every charge that has started, with its idempotency key. */
  const charges: { key: string; pay(): void }[] = [];
  const thanked: string[] = [];
  const charge = fromPromise<string>(({ self }) => {
    const { promise, resolve } = createDeferred<string>();
    charges.push({ key: self.sessionId, pay: () => resolve('receipt') });
    return promise;
  });
  const machine = setup({
    actors: { charge },
    actions: {
      count: assign({ paid: ({ context }) => context.paid + 1 }),
      thank: ({ self }) => void thanked.push(self.id),
    },
  }).createMachine({
    context: { paid: 0 },
    initial: 'cart',
    states: {
      cart: { on: { checkout: 'paying' } },
      paying: {
        invoke: { src: 'charge', onDone: { target: 'cart', actions: ['count', 'thank'] } },
      },
    },
  });
  const fixture = new ActorHostFixture(machine);
  const keys = () => charges.map(({ key }) => key);
  /** Completes the most recent charge. */
  const pay = async () => {
    charges.at(-1)?.pay();
    await flushPromises();
  };
  return { fixture, charges, keys, pay, thanked };
}

const checkout = { type: 'checkout' };
const paidOnce = { value: 'cart', context: { paid: 1 } };

test('an invoked promise starts only after the state is persisted', async () => {
  const { fixture, charges } = createShop();
  const release = fixture.blockWrites();
  const response = fixture.send('42', checkout);
  await flushPromises();
  expect(charges).toHaveLength(0);
  release();
  expect(await response).toMatchObject({ taken: true, value: 'paying' });
  expect(charges).toHaveLength(1);
});

test('a promise restarts with the same unique sessionId after a crash', async () => {
  const { fixture, keys } = createShop();
  await fixture.send('42', checkout);
  fixture.restart();
  await flushPromises();
  await fixture.send('43', checkout);
  const [first, restarted, other] = keys();
  expect(restarted).toBe(first);
  expect(other).not.toBe(first);
});

test('the result of a promise from a killed process is ignored in favor of the restarted promise', async () => {
  const { fixture, charges, pay, thanked } = createShop();
  await fixture.send('42', checkout);
  fixture.restart();
  charges[0]?.pay();
  await flushPromises();
  expect(fixture.view('42')).toMatchObject({ value: 'paying' });
  await pay();
  expect(fixture.view('42')).toMatchObject(paidOnce);
  expect(thanked).toEqual(['42']);
});

test('duplicate and unhandled events do not interrupt a running promise', async () => {
  const { fixture, pay } = createShop();
  await fixture.send('42', checkout, 'once');
  await fixture.send('42', checkout, 'once');
  await fixture.send('42', { type: 'no such event' });
  await pay();
  expect(fixture.view('42')).toMatchObject(paidOnce);
});

test('a promise keeps running if the transition that would stop it cannot be persisted', async () => {
  let resolve = () => {};
  const machine = createMachine({
    context: { why: undefined as unknown },
    initial: 'paying',
    states: {
      paying: {
        invoke: {
          src: fromPromise(() => new Promise<void>((resolveCharge) => (resolve = resolveCharge))),
          onDone: 'paid',
        },
        on: { cancel: { target: 'cart', actions: assign({ why: () => Symbol('a whim') }) } },
      },
      cart: {},
      paid: {},
    },
  });
  const fixture = new ActorHostFixture(machine);
  await fixture.start('42');
  await expect(fixture.send('42', { type: 'cancel' })).rejects.toThrow(
    'Cannot persist 42.snapshot.context.why',
  );
  resolve();
  await flushPromises();
  expect(fixture.view('42')).toMatchObject({ value: 'paid' });
});

test('an action that a crash interrupted runs once after the restart', async () => {
  const { fixture, pay, thanked } = createShop();
  await fixture.send('42', checkout);
  fixture.crashAfterNextWrite();
  await pay();
  expect(thanked).toEqual(['42']);
  fixture.restart();
  await flushPromises();
  expect(thanked).toEqual(['42']);
});

test('a promise result is not logged as lost when another node has taken over the actors', async () => {
  const { fixture, pay } = createShop();
  await fixture.send('42', checkout);
  fixture.loseOwnership();
  await pay();
  expect(fixture.logs).toEqual([]);

  fixture.restart();
  await flushPromises();
  await pay();
  expect(fixture.view('42')).toMatchObject(paidOnce);
});

test('an event with a reused idempotency key is applied once, even after a restart', async () => {
  const count = assign({
    count: ({ context }: { context: { count: number } }) => context.count + 1,
  });
  const machine = createMachine({ context: { count: 0 }, on: { up: { actions: count } } });
  const fixture = new ActorHostFixture(machine);
  const up = { type: 'up' };
  const once = { taken: true, context: { count: 1 } };
  const responses = [fixture.send('a', up, 'first'), fixture.send('a', up, 'first')];
  expect(await Promise.all(responses)).toMatchObject([once, once]);
  fixture.restart();
  expect(await fixture.send('a', up, 'first')).toMatchObject(once);
  expect(await fixture.send('a', up, 'second')).toMatchObject({ context: { count: 2 } });
  expect(await fixture.send('b', up, 'first')).toMatchObject(once);
});

test('an event changes nothing if the machine throws or the new state cannot be persisted', async () => {
  class Cup {
    size = 3;
  }
  const machine = createMachine({
    context: { item: null as unknown },
    on: {
      fail: {
        actions: assign(() => {
          throw new Error('no tea');
        }),
      },
      cup: { actions: assign({ item: new Cup() }) },
      tea: { actions: assign({ item: 'tea' }) },
    },
  });
  const fixture = new ActorHostFixture(machine);
  await fixture.send('a', { type: 'tea' });
  const persisted = fixture.disk.get('a');
  await expect(fixture.send('a', { type: 'fail' })).rejects.toThrow(
    'so nothing was changed: no tea',
  );
  await expect(fixture.send('a', { type: 'cup' })).rejects.toThrow(
    'Cannot persist a.snapshot.context.item',
  );
  expect(fixture.disk.get('a')).toBe(persisted);
});

test('a throwing guard rejects the event, but a throwing action is logged and the transition commits', async () => {
  const fail = () => {
    throw new Error('no tea');
  };
  const machine = createMachine({
    initial: 'cart',
    states: {
      cart: {
        on: { guarded: { target: 'end', guard: fail }, go: { target: 'end', actions: fail } },
      },
      end: {},
    },
  });
  const fixture = new ActorHostFixture(machine);
  await fixture.start('a');
  await expect(fixture.send('a', { type: 'guarded' })).rejects.toThrow('no tea');
  expect(fixture.view('a')).toMatchObject({ value: 'cart' });
  expect(await fixture.send('a', { type: 'go' })).toMatchObject({ value: 'end' });
  expect(fixture.view('a')).toMatchObject({ value: 'end', status: 'error' });
  expect(fixture.logs).toEqual([
    expect.stringMatching(/^a: Action failed: no tea\n +at /),
    expect.stringContaining('Actor failed'),
  ]);
});

test('an infinite loop is aborted with an error that names the machine and its state', async () => {
  const loop = { a: { always: 'b' }, b: { always: 'a' } };
  const ping = { actions: sendTo(({ self }) => self, { type: 'ping' }) };
  const on = { loop: 'a', ping, again: { actions: raise({ type: 'again' }) } };
  const fixture = new ActorHostFixture(
    createMachine({ id: 'shop', initial: 'open', states: { open: { on }, ...loop } }),
  );
  await fixture.start('1');
  for (const type of ['loop', 'ping', 'again']) {
    await expect(fixture.send('1', { type })).rejects.toThrow(
      new RegExp(
        `^Machine "shop" in state "open" failed to process event "${type}", so nothing was changed: .*10000`,
      ),
    );
  }
  expect(fixture.view('1')).toMatchObject({ value: 'open' });
  fixture.machine = createMachine({ id: 'shop', initial: 'a', states: loop });
  fixture.restart();
  await expect(fixture.start('2')).rejects.toThrow(
    /^Machine "shop" failed to process the start request for actor "2".*10000/,
  );
});

test('spawning an unregistered machine fails with an error that shows how to register it', async () => {
  const kid = createMachine({ id: 'kid' });
  const child = assign(({ spawn }) => ({ child: spawn(kid as never) }));
  const fixture = new ActorHostFixture(createMachine({ on: { spawn: { actions: child } } }));
  await expect(fixture.send('1', { type: 'spawn' })).rejects.toThrow(
    'setup({ actors: { kid: … } })',
  );
});

test('an unhandled event does not create an actor', async () => {
  const { fixture } = createShop();
  expect(await fixture.send('a', { type: 'typo' })).toMatchObject({ taken: false, value: 'cart' });
  expect(fixture.disk.size).toBe(0);
  expect(await fixture.send('a', checkout)).toMatchObject({ taken: true });
  expect(await fixture.send('a', { type: 'typo' })).toMatchObject({
    taken: false,
    value: 'paying',
  });
});

test('an actor whose state was removed waits until a machine version defines the state again', async () => {
  const before = createMachine({
    initial: 'old',
    states: { old: { on: { go: 'end' }, after: { 10: 'end' } }, end: {} },
  });
  const fixture = new ActorHostFixture(before);
  await fixture.start('a');
  fixture.machine = createMachine({ initial: 'end', states: { end: {} } });
  fixture.restart();
  await fixture.pass(20);
  await expect(fixture.send('a', { type: 'go' })).rejects.toThrow(
    'Waiting for a machine version that has state old',
  );
  expect(fixture.logs.join()).toContain('Waiting for a machine version that has state old');
  fixture.machine = before;
  fixture.restart();
  await fixture.pass(0);
  expect(fixture.view('a')).toMatchObject({ value: 'end' });
});

test('a reused idempotency key returns the original response without another write', async () => {
  const { fixture } = createShop();
  const first = await fixture.send('42', checkout, 'once');
  const persisted = fixture.disk.get('42');
  expect(await fixture.send('42', checkout, 'once')).toEqual(first);
  expect(fixture.disk.get('42')).toBe(persisted);
});

test('a stopped actor is retained for 24 hours and then deleted', async () => {
  const { fixture } = createShop();
  await fixture.send('42', checkout);
  expect(await fixture.end('42')).toEqual({ isGone: false });
  await fixture.pass(24 * 3600 * 1000 - 1);
  expect(fixture.view('42')).toMatchObject({ value: 'paying', status: 'stopped' });
  fixture.restart();
  await fixture.pass(1);
  expect(fixture.disk.size).toBe(0);
});

test('an actor that reuses the ID of a deleted actor gets higher versions and a new sessionId', async () => {
  const { fixture, keys } = createShop();
  await fixture.send('42', checkout);
  const { version = 0 } = fixture.disk.get('42') ?? {};
  await fixture.end('42');
  await fixture.end('42');
  await fixture.pass(10);
  await fixture.send('42', checkout);
  expect(fixture.disk.get('42')?.version).toBeGreaterThan(version);
  expect(new Set(keys()).size).toBe(2);
});

test('an end request with a reused idempotency key returns the original response', async () => {
  const { fixture } = createShop();
  await fixture.send('42', checkout);
  for (const [key, isGone] of [
    ['once', false],
    ['again', true],
  ] as const) {
    expect(await fixture.end('42', key)).toEqual({ isGone });
    expect(await fixture.end('42', key)).toEqual({ isGone });
  }
  await expect(fixture.end('43')).rejects.toMatchObject({ reason: 'key-does-not-exist' });
});

test('emitted events are recorded once, with the change that caused them', async () => {
  const entry = emit({ type: 'begun' });
  const go = { actions: [emit({ type: 'gone', to: new Date(0) }), () => {}] };
  const fixture = new ActorHostFixture(createMachine({ entry, on: { go } }));
  const gone = { type: 'gone', to: '1970-01-01T00:00:00.000Z' };
  await fixture.send('a', { type: 'go' });
  await fixture.send('a', { type: 'go' });
  // Each event is followed by a second write, which records that its action completed.
  expect(fixture.changes.map(({ emitted }) => emitted)).toEqual([
    [{ type: 'begun' }, gone],
    undefined,
    [gone],
    undefined,
  ]);
});

test('replaying the journal of an actor, including promise results, reproduces its state', async () => {
  const { fixture, pay } = createShop();
  await fixture.host.serve({ type: 'start', id: 'a', hasJournal: true });
  await fixture.send('a', checkout);
  await pay();
  const audited = await fixture.host.serve({ type: 'audit', id: 'a' });
  expect(audited).toMatchObject({ view: paidOnce, replayed: paidOnce });
});
