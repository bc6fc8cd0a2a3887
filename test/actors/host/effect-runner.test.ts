import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, jest, test } from '@jest/globals';
import fc from 'fast-check';
import { enqueueActions, fromCallback, fromPromise, setup } from 'xstate';
import actorStore from '../../../src/actors/store/actors.ts';
import { actorsNode } from '../../../src/actors/actors-node.ts';
import { PermitQueue } from '../../../src/actors/host/environment/permit-queue.ts';
import { PromiseMetrics } from '../../../src/actors/host/environment/promise-metrics.ts';
import { isStuck } from '../../../src/actors/queries/actor-filter.ts';
import {
  ActorHostFixture,
  createDeferred,
  flushPromises,
} from '../../support/actors/actor-host-fixture.ts';
import { runs } from '../../support/runs.ts';

const directory = mkdtempSync(join(tmpdir(), 'calls-'));
afterAll(() => rmSync(directory, { recursive: true }));

/**
 * Creates a subscription machine that charges after 10 ms. The test settles each charge through
 * `charges`.
 */
function createShop() {
  const charges: { id: string; signal: AbortSignal; pay(): void; reject(error: Error): void }[] =
    [];
  const charge = fromPromise<void, string>(({ input, signal }) => {
    return new Promise((pay, reject) => charges.push({ id: input, signal, pay, reject }));
  });
  const machine = setup({ actors: { charge } }).createMachine({
    id: 'subscription',
    initial: 'trial',
    states: {
      trial: { after: { 10: 'paying' }, on: { pay: 'paying' } },
      paying: {
        invoke: { src: 'charge', input: ({ self }) => self.id, onDone: 'paid', onError: 'dunning' },
        on: { cancel: 'cancelled' },
      },
      paid: {},
      dunning: {},
      cancelled: {},
    },
  });
  const fixture = new ActorHostFixture(machine);
  fixture.promiseMetrics = new PromiseMetrics();
  return { fixture, charges, ids: () => charges.map(({ id }) => id) };
}

test('promises above the concurrency limit are queued and start in the order of their due times', async () => {
  const { fixture, charges, ids } = createShop();
  fixture.module = { limits: { charge: { concurrency: 2 } } };
  fixture.restart();
  for (const id of ['a', 'b', 'c', 'd', 'e']) {
    await fixture.start(id);
    await fixture.pass(1);
  }
  await fixture.pass(20);
  expect(ids()).toEqual(['a', 'b']);
  await fixture.send('c', { type: 'cancel' }); // still queued, so it never starts
  charges[0]?.pay();
  await flushPromises();
  expect(ids()).toEqual(['a', 'b', 'd']);

  charges.length = 0;
  fixture.promiseMetrics = new PromiseMetrics();
  fixture.restart();
  await fixture.pass(0);
  expect(ids()).toEqual(['b', 'd']);
  charges[0]?.reject(new Error('no money'));
  await fixture.pass(0);
  expect(ids()).toEqual(['b', 'd', 'e']);
  expect(fixture.view('b')).toMatchObject({ value: 'dunning' });
  expect(fixture.promiseMetrics?.getCounters('charge')).toMatchObject({
    done: 0,
    error: 1,
    running: 2,
    waiting: 0,
  });
});

const MINUTE = 60_000;

const listStuck = ({ disk, now }: ActorHostFixture) =>
  [...disk].flatMap(([id, actor]) => (isStuck(actor, now) ? [id] : []));

test('the time that a promise is queued does not count toward being stuck', async () => {
  const { fixture, charges } = createShop();
  fixture.module = { limits: { charge: { concurrency: 1 } } };
  fixture.restart();
  for (const id of ['a', 'b']) await fixture.send(id, { type: 'pay' });
  await fixture.pass(11 * MINUTE);
  expect(listStuck(fixture)).toEqual(['a']);
  expect(fixture.details('b').running).toEqual([{ id: expect.any(String), times: 0 }]);
  charges[0]?.pay();
  await fixture.pass(9 * MINUTE);
  expect(listStuck(fixture)).toEqual([]);
  expect(fixture.details('b').running).toMatchObject([
    { beganAt: new Date(11 * MINUTE).toJSON(), times: 1 },
  ]);
  await fixture.pass(2 * MINUTE);
  expect(listStuck(fixture)).toEqual(['b']);
});

test('a restart counts only for the promises that start again', async () => {
  const { fixture, ids } = createShop();
  fixture.module = { limits: { charge: { concurrency: 1 } } };
  fixture.restart();
  for (const id of ['b', 'a', 'c']) await fixture.send(id, { type: 'pay' });
  const restart = async () => {
    await fixture.release();
    await fixture.pass(1);
    fixture.restart(true);
    await fixture.host.wake('a');
    await fixture.pass(0);
  };
  const listTimes = () => ['a', 'b', 'c'].map((id) => fixture.details(id).running?.[0]?.times);
  for (let count = 0; count < 5; count++) await restart();
  await fixture.pass(11 * MINUTE);
  expect(ids()).toEqual(['b', 'a', 'a', 'a', 'a', 'a']);
  expect(listTimes()).toEqual([5, 1, 0]);
  expect(listStuck(fixture)).toEqual(['a']);

  fixture.module = {};
  await restart();
  expect(listTimes()).toEqual([6, 2, 1]);
  expect(fixture.details('c').running?.[0]?.beganAt).toBe(new Date(fixture.now).toJSON());
});

test('a promise that exceeds timeoutMs is aborted and takes the onError transition', async () => {
  const { fixture, charges } = createShop();
  fixture.module = { limits: { charge: { concurrency: 1, timeoutMs: 1000 } } };
  fixture.restart();
  for (const id of ['a', 'b']) await fixture.send(id, { type: 'pay' });
  await fixture.pass(999);
  expect(charges[0]?.signal.aborted).toBe(false);
  await fixture.pass(1);
  expect(charges[0]?.signal.aborted).toBe(true);
  expect(fixture.view('a')).toMatchObject({ value: 'dunning' });
  expect(charges[1]?.id).toBe('b');
  charges[0]?.pay(); // too late
  await fixture.pass(999);
  expect(fixture.view('a')).toMatchObject({ value: 'dunning' });
  expect(fixture.view('b')).toMatchObject({ value: 'paying' });
});

test.each([
  ['never settles', undefined, 20_000, 1],
  ['never settles and has a longer timeoutMs', 60_000, 55_000, 0],
  ['settles', undefined, 1000, 0],
])(
  'a call that %s frees its shared permit after its shard has moved',
  async (kind, timeoutMs, heldMs, warnings) => {
    const { fixture, charges } = createShop();
    const queue = new PermitQueue(1);
    fixture.module = { limits: { charge: { concurrency: 1, timeoutMs } } };
    fixture.sharedLimits = { getQueue: () => queue };
    fixture.restart();
    await fixture.send('a', { type: 'pay' });
    await fixture.pass(5000);
    fixture.host.stop();
    await fixture.pass(heldMs - 1);
    expect([charges[0]?.signal.aborted, queue.demand.running]).toEqual([true, 1]);
    if (kind === 'settles') charges[0]?.pay();
    await flushPromises();
    await fixture.pass(1);
    expect(queue.demand.running).toBe(0);
    await fixture.pass(MINUTE);
    expect(fixture.logs.filter((text) => text.includes('has not settled'))).toHaveLength(warnings);
  },
);

test.each([
  [
    { charg: {} },
    'Unknown actor "charg" in the limits export. Actors in setup({ actors }): charge.',
  ],
  [{ charge: { concurrency: 0 } }, 'Invalid limits.charge.concurrency: 0. Use a positive integer.'],
  [
    { charge: { timeoutMs: Infinity } },
    'Invalid limits.charge.timeoutMs: Infinity. Use a positive number of milliseconds, at most',
  ],
  [
    { charge: { timeout: 5 } },
    'Unknown option "timeout" in limits.charge. Valid options: concurrency, timeoutMs.',
  ],
])('actorsNode rejects the invalid limits %j', (limits, text) => {
  const { machine } = createShop().fixture;
  expect(() => actorsNode(machine, actorStore, 'shop', { limits: limits as never })).toThrow(text);
});

test('a callback that exited the process fails its actor after the restart, and runs again on retry', async () => {
  const cause = 'with exit code 7';
  let startCount = 0;
  const work = fromCallback(() => {
    startCount++;
    if (startCount === 1) process.emit('exit', 7); // As `process.exit` does, but without exiting.
  });
  const machine = setup({ actors: { work } }).createMachine({
    initial: 'idle',
    states: { idle: { on: { go: 'working' } }, working: { invoke: { src: 'work' } } },
  });
  const fixture = new ActorHostFixture(machine);
  fixture.directory = directory;
  fixture.restart();
  await fixture.send('guilty', { type: 'go' });
  expect(fixture.logs).toEqual([`guilty: "work" is terminating the process ${cause}`]);
  fixture.restart();
  await fixture.pass(0);
  expect(fixture.view('guilty')).toMatchObject({
    status: 'error',
    error: `"work" was not run again because it terminated the process ${cause}`,
  });
  expect(startCount).toBe(1);
  expect(readdirSync(directory)).toEqual([]);
  await fixture.retry('guilty');
  expect(startCount).toBe(2);
});

/** Creates a mailing that spawns `count` calls for each `add`, with the event's `id` as input. */
function createMailing(
  call: (args: { input: string; signal: AbortSignal }) => Promise<void>,
  count = 1,
  concurrency = 1,
): ActorHostFixture {
  const machine = setup({ actors: { mail: fromPromise(call) } }).createMachine({
    initial: 'sending',
    states: { sending: { on: { cancel: 'canceled' } }, canceled: { type: 'final' } },
    on: {
      add: {
        actions: enqueueActions(({ enqueue, event }) => {
          for (let index = 0; index < count; index++)
            enqueue.spawnChild('mail', { id: crypto.randomUUID(), input: event['id'] });
        }),
      },
    },
  });
  return new ActorHostFixture(machine, { limits: { mail: { concurrency } } });
}

test.each(['cancel', 'end'])(
  '%s starts none of the queued promises that it stops',
  async (type) => {
    const call = jest.fn(() => new Promise<void>(() => {}));
    const fixture = createMailing(call);
    for (const id of ['a', 'a', 'a', 'a', 'b']) {
      await fixture.send(id, { type: 'add' });
      await fixture.pass(1);
    }
    await (type === 'end' ? fixture.end('a') : fixture.send('a', { type }));
    await flushPromises();
    expect(call).toHaveBeenCalledTimes(2);
    expect(fixture.details('b').running).toMatchObject([{ times: 1 }]);
  },
);

test('a long queue of promises that throw synchronously does not overflow the stack', async () => {
  const first = createDeferred<void>();
  let callCount = 0;
  const fixture = createMailing(() => {
    if (callCount++ === 0) return first.promise;
    throw new Error('The provider is down');
  }, 1500);
  await fixture.send('a', { type: 'add' });
  fixture.blockWrites();
  first.resolve();
  await flushPromises();
  expect(callCount).toBe(1500);
});

test('any sequence of calls and cancellations uses every permit and starts no canceled call', async () => {
  const size = fc.integer({ min: 1, max: 3 });
  const step = fc.tuple(
    fc.constantFrom('a', 'b'),
    fc.constantFrom('add', 'add', 'resolve', 'cancel', 'end'),
  );
  const sequence = fc.array(step, { minLength: 4 });
  const property = fc.asyncProperty(size, size, sequence, async (count, concurrency, steps) => {
    const calls: { id: string; signal: AbortSignal; resolve(): void }[] = [];
    const fixture = createMailing(
      ({ input: id, signal }) => new Promise((resolve) => calls.push({ id, signal, resolve })),
      count,
      concurrency,
    );
    const unfinished = { a: 0, b: 0 };
    let running: typeof calls = [];
    for (const [id, type] of steps) {
      await fixture.start(id);
      const oldest = running.find((call) => call.id === id);
      if (type === 'add') {
        await fixture.send(id, { type, id } as never);
        unfinished[id] += count;
      } else if (type !== 'resolve') {
        await (type === 'end' ? fixture.end(id) : fixture.send(id, { type }));
        unfinished[id] = 0;
      } else if (oldest) {
        oldest.resolve();
        running = running.filter((call) => call !== oldest);
        unfinished[id]--;
      }
      await fixture.pass(1);
      expect(calls.map(({ signal }) => signal.aborted)).not.toContain(true);
      running = [...running.filter(({ signal }) => !signal.aborted), ...calls.splice(0)];
      expect(running).toHaveLength(Math.min(concurrency, unfinished.a + unfinished.b));
      if (type === 'cancel' || type === 'end') await fixture.end(id); // Frees the ID for the next step.
    }
  });
  await fc.assert(property, { numRuns: runs(30, 200) });
});
