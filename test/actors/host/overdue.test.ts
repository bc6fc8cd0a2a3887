import { expect, test } from '@jest/globals';
import { assign, createMachine, fromPromise, setup } from 'xstate';
import {
  ActorHostFixture,
  createDeferred,
  flushPromises,
} from '../../support/actors/actor-host-fixture.ts';

const DAY_MS = 24 * 3600 * 1000;

/**
 * Simulates `ms` of downtime. After the restart, requests arrive before the host has processed
 * overdue timers.
 */
function restartAfter(fixture: ActorHostFixture, ms: number): void {
  fixture.stall(ms);
  fixture.restart(true);
}

const order = createMachine({
  id: 'order',
  initial: 'open',
  states: { open: { on: { pay: 'paid' }, after: { 10: 'expired' } }, paid: {}, expired: {} },
});

test('a timer that expired during downtime fires before the next event', async () => {
  const fixture = new ActorHostFixture(order);
  await fixture.start('42');
  restartAfter(fixture, 10);
  expect(await fixture.send('42', { type: 'pay' }, 'once')).toMatchObject({
    taken: false,
    value: 'expired',
  });
  expect(fixture.view('42')).toMatchObject({ value: 'expired' });
});

test('an overdue timer that throws fails the actor before the next event is processed', async () => {
  const fail = () => {
    throw new Error('no tea');
  };
  const fixture = new ActorHostFixture(
    createMachine({
      initial: 'open',
      states: { open: { on: { pay: 'paid' }, after: { 10: { actions: assign(fail) } } }, paid: {} },
    }),
  );
  await fixture.start('42');
  restartAfter(fixture, 10);
  await expect(fixture.send('42', { type: 'pay' })).rejects.toThrow('has failed');
  expect(fixture.logs).toEqual([expect.stringContaining('42: Actor failed in state "open"')]);
});

test('a promise result is ignored if an overdue timer exits the invoking state', async () => {
  const { promise, resolve } = createDeferred<void>();
  const fixture = new ActorHostFixture(
    setup({ actors: { charge: fromPromise(() => promise) } }).createMachine({
      initial: 'paying',
      states: {
        paying: { invoke: { src: 'charge', onDone: 'paid' }, after: { 10: 'expired' } },
        paid: {},
        expired: {},
      },
    }),
  );
  await fixture.start('42');
  fixture.stall(10); // the wakeup is late
  resolve();
  await flushPromises();
  expect(fixture.view('42')).toMatchObject({ value: 'expired' });
});

test('an actor past its retention period is deleted before the next request is processed', async () => {
  const fixture = new ActorHostFixture(order);
  await fixture.start('42');
  await fixture.end('42');
  restartAfter(fixture, DAY_MS);
  await fixture.start('42');
  expect(fixture.view('42')).toMatchObject({ value: 'open', status: 'active' });
});

test('the idempotency record of an unhandled event lasts a minute, unless the request was a retry', async () => {
  const fixture = new ActorHostFixture(
    setup({ actors: { bill: fromPromise(() => new Promise(() => {})) } }).createMachine({
      initial: 'billing',
      states: {
        billing: { invoke: { src: 'bill', onDone: 'active' }, on: { stop: 'active' } },
        active: { on: { upgrade: 'upgraded' } },
        upgraded: {},
      },
    }),
  );
  await fixture.start('42');
  restartAfter(fixture, 1); // restarts the promise
  const upgrade = () => fixture.send('42', { type: 'upgrade' }, 'once');
  const late = { type: 'send', id: '42', event: { type: 'upgrade' }, key: 'late' } as const;
  expect(await upgrade()).toMatchObject({ taken: false, value: 'billing' });
  expect(await fixture.host.serve({ ...late, repeated_after_ms: 700 })).toMatchObject({
    taken: false,
  });
  await fixture.send('42', { type: 'stop' });
  expect(await fixture.host.serve(late)).toMatchObject({ taken: false, value: 'active' });
  await fixture.pass(60_000);
  expect(await upgrade()).toMatchObject({ taken: true, value: 'upgraded' });
  expect(await upgrade()).toMatchObject({ taken: true, value: 'upgraded' });
  expect(await fixture.host.serve(late)).toMatchObject({ taken: false, value: 'upgraded' });
});

test('a promise does not restart if its state timed out during downtime', async () => {
  let startCount = 0;
  const charge = fromPromise(() => new Promise(() => startCount++));
  const fixture = new ActorHostFixture(
    setup({ actors: { charge } }).createMachine({
      initial: 'paying',
      states: { paying: { invoke: { src: 'charge' }, after: { 10: 'late' } }, late: {} },
    }),
  );
  await fixture.start('42');
  fixture.stall(10);
  fixture.restart();
  await flushPromises();
  expect(fixture.view('42')).toMatchObject({ value: 'late' });
  expect(startCount).toBe(1);
});

test("an event that precedes the background migration enters the machine's own initial state", async () => {
  const states = { checkout: { initial: 'cart', states: { cart: {}, approved: {} } } };
  const config = { initial: 'checkout', on: { reset: '.checkout' }, states };
  const fixture = new ActorHostFixture(createMachine({ ...config, version: '1' }));
  await fixture.start('42');
  fixture.machine = createMachine({ ...config, version: '2' });
  fixture.module = { migrate: { 2: () => ({ value: { checkout: 'approved' } }) } };
  fixture.restart(true);
  expect(await fixture.send('42', { type: 'reset' })).toMatchObject({
    value: { checkout: 'cart' },
  });
});
