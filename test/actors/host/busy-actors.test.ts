import { expect, test } from '@jest/globals';
import { assign, createMachine, SimulatedClock } from 'xstate';
import { RpcError } from '../../../src/node/api/rpc-error.ts';
import { QueuedCommands } from '../../../src/actors/host/commands/queued-commands.ts';
import {
  WAKEUP_BATCH_SIZE,
  WakeupScheduler,
} from '../../../src/actors/host/turns/wakeup-scheduler.ts';
import {
  ActorHostFixture,
  createDeferred,
  flushPromises,
} from '../../support/actors/actor-host-fixture.ts';

const RETRY = { key: 'k', repeated_after_ms: 700 };

/** Starts an account whose first event waits for storage until `unblock` is called. */
async function startBusyAccount() {
  const machine = createMachine({
    context: { balance: 0 },
    on: {
      touch: { actions: assign({}) },
      deposit: { actions: assign({ balance: ({ context }) => context.balance + 1 }) },
      withdraw: {
        guard: ({ context }) => context.balance > 0,
        actions: assign({ balance: ({ context }) => context.balance - 1 }),
      },
    },
  });
  const fixture = new ActorHostFixture(machine);
  await fixture.start('a');
  const send = (type: string, fields = {}): Promise<any> =>
    fixture.host
      .serve({ type: 'send', id: 'a', event: { type }, ...fields })
      .catch((error) => error);
  const unblock = fixture.blockWrites();
  void send('touch');
  return { fixture, send, unblock };
}

test('a retry is answered in the turn of its queued attempt', async () => {
  const { send, unblock } = await startBusyAccount();
  const responses = Promise.all([
    send('deposit', { key: 'k' }),
    send('deposit'),
    send('deposit', RETRY),
  ]);
  unblock();
  expect((await responses).map(({ context }) => context.balance)).toEqual([1, 2, 1]);
});

test('a delayed attempt is not applied after a joined retry was reported as unhandled', async () => {
  const { send, unblock } = await startBusyAccount();
  const responses = Promise.all([
    send('withdraw', { key: 'k' }),
    send('deposit'),
    send('withdraw', RETRY),
    send('withdraw', { key: 'k' }),
  ]);
  unblock();
  expect((await responses).map(({ taken }) => taken)).toEqual([false, true, false, false]);
});

test('an unhandled event that is sent again on purpose gets its own turn', async () => {
  const { send, unblock } = await startBusyAccount();
  const responses = Promise.all([
    send('withdraw', { key: 'k' }),
    send('deposit'),
    send('withdraw', { key: 'k' }),
  ]);
  unblock();
  expect((await responses).map(({ taken }) => taken)).toEqual([false, true, true]);
});

test('a different event with the same key does not join', async () => {
  const { send, unblock } = await startBusyAccount();
  const responses = Promise.all([send('deposit', { key: 'k' }), send('withdraw', RETRY)]);
  unblock();
  expect(await responses).toMatchObject([{ taken: true }, { code: 21 }]);
});

test('a retry does not join an attempt that a storage failure rejected', async () => {
  const { fixture, send, unblock } = await startBusyAccount();
  const first = send('deposit', { key: 'k' });
  fixture.writeError = new RpcError('temporarily-unavailable', 'The database is down');
  unblock();
  expect(await first).toMatchObject({ code: 11 });
  fixture.writeError = undefined;
  await flushPromises();
  void send('touch');
  expect(await send('deposit', RETRY)).toMatchObject({ context: { balance: 1 } });
});

/** Creates a scheduler whose wakeups of the IDs that start with `busy` last until `release` is called. */
function createScheduler() {
  const clock = new SimulatedClock();
  const { promise, resolve: release } = createDeferred<void>();
  const woken: string[] = [];
  const scheduler = new WakeupScheduler({ clock, now: () => clock.now() }, async (id) => {
    woken.push(id);
    if (id.startsWith('busy')) await promise;
  });
  const expire = (ids: string[]) => {
    for (const id of ids) scheduler.set(id, 0);
    clock.increment(1);
    return flushPromises();
  };
  return { woken, expire, release };
}

test('the wakeup of a busy actor delays only its own next wakeup', async () => {
  const { woken, expire, release } = createScheduler();
  for (let count = 0; count < 3; count++) await expire(['busy', 'idle']);
  expect(woken.splice(0)).toEqual(['busy', 'idle', 'idle', 'idle']);
  release();
  await flushPromises();
  expect(woken).toEqual(['busy']);
});

test('a backlog of wakeups runs in order, with limited concurrency', async () => {
  const { woken, expire, release } = createScheduler();
  const ids = Array.from({ length: WAKEUP_BATCH_SIZE + 10 }, (_, index) => `busy${index}`);
  for (const id of ids) await expire([id]);
  expect(woken).toHaveLength(WAKEUP_BATCH_SIZE);
  release();
  await flushPromises();
  expect(woken).toEqual(ids);
});

test('a start does not join an attempt that precedes a deletion', async () => {
  const { fixture, unblock } = await startBusyAccount();
  const start = () => fixture.host.serve({ type: 'start', id: 'a', key: 'p' });
  const end = () => fixture.host.serve({ type: 'end', id: 'a' });
  const responses = Promise.all([start(), end(), end(), start()]);
  unblock();
  expect((await responses).at(-1)).toMatchObject({ isNew: true });
});

test.each([
  [{ type: 'send' }, { taken: true }, true],
  [{ type: 'send' }, { taken: false }, false],
  [{ type: 'send', ...RETRY }, { taken: false }, true],
  [{ type: 'start' }, { isNew: true }, true],
  [{ type: 'start' }, { isNew: false }, false],
  [{ type: 'end' }, { isGone: false }, true],
])('a queued retry of %j reuses the response %j: %p', async (command, response, isReused) => {
  const [queued, record] = [new QueuedCommands(), { key: 'k', asked: 'a' }];
  const retry = queued.joinOrEnqueue({ ...command, ...RETRY } as never, record, (onStart) =>
    flushPromises().then(() => onStart() ?? {}),
  );
  queued.shareIfFinal(command as never, record, response as object);
  expect(await retry).toEqual(isReused ? response : {});
});
