import { expect, jest, test } from '@jest/globals';
import { assign, createMachine, enqueueActions, fromPromise } from 'xstate';
import { ActorHostFixture, createDeferred } from '../../support/actors/actor-host-fixture.ts';

const hang = () => new Promise(() => {});

test('retention deletes an actor only after its last action has finished', async () => {
  const { promise, resolve } = createDeferred<void>();
  const done = { type: 'final', entry: () => promise } as const;
  const jobs = new ActorHostFixture(createMachine({ initial: 'done', states: { done } }));
  jobs.retentionMs = 1000;
  jobs.restart();
  await jobs.start('1');
  await jobs.pass(1_000_000);
  expect(jobs.disk.size).toBe(1);
  resolve();
  await jobs.pass(0);
  expect(jobs.disk.size).toBe(0);
});

test('an event whose step enqueues an inline function is rejected', async () => {
  const mail = jest.fn();
  const pay = { actions: enqueueActions(({ enqueue }) => enqueue(mail)) };
  const orders = new ActorHostFixture(createMachine({ on: { pay } }));
  await expect(orders.send('1', { type: 'pay' })).rejects.toThrow('Name it in setup');
  expect([orders.disk.size, mail.mock.calls]).toEqual([0, []]);
});

test.each<[string, (args: any) => unknown]>([
  ['Action "typo" in machine "m" is not', ({ enqueue }) => enqueue('typo')],
  ['Action "typo" in machine "m" is not', ({ enqueue }) => enqueue({ type: 'typo', params: 1 })],
  ['Action "xstate.typo" in machine "m" is not', ({ enqueue }) => enqueue('xstate.typo')],
  [
    'Delay "typo" in machine "m" is not',
    ({ enqueue }) => enqueue.raise({ type: 'x' }, { delay: 'typo' }),
  ],
  [
    'Delay "typo" in machine "m" is not',
    ({ enqueue, self }) => enqueue.sendTo(self, { type: 'x' }, { delay: 'typo' }),
  ],
  ["Guard 'typo' is not", ({ check }) => check('typo')],
])(
  'a step that uses an unknown name is rejected in any machine: %s (%#)',
  async (text, collect) => {
    const actions = enqueueActions(collect);
    const src = createMachine({ id: 'm', entry: actions });
    for (const config of [
      { id: 'm', entry: actions, on: { pay: {} } },
      { id: 'm', on: { pay: { actions } } },
      { initial: 'open', states: { open: { on: { pay: 'paid' } }, paid: { invoke: { src } } } },
    ]) {
      const orders = new ActorHostFixture(createMachine(config as never));
      await expect(orders.send('1', { type: 'pay' })).rejects.toThrow(text);
      expect(orders.disk.size).toBe(0);
    }
  },
);

test.each([
  ['an action', () => assign({ isPaid: true })],
  ['an async action', async () => assign({ isPaid: true })],
])('%s that returns a built-in action fails its machine', async (_, store) => {
  const actions = { store };
  const machine = createMachine({ on: { pay: { actions: 'store' } } }, { actions });
  const orders = new ActorHostFixture(machine);
  await orders.send('1', { type: 'pay' });
  await new Promise(setImmediate);
  expect(orders.view('1')).toMatchObject({
    status: 'error',
    error: expect.stringContaining('machine.actions.store returns assign(…)'),
  });
});

class Money {
  cents = 900;
  toJSON() {
    return '9.00';
  }
}

test.each<[string, (output: any) => unknown, unknown[], string]>([
  ['its public data', ({ total }) => total.cents, [900, 900], 'active'],
  ['its JSON', ({ total }) => JSON.stringify(total), ['"9.00"'], 'error'],
  ['a method in a map', ({ lines }) => lines.get('tea').toJSON(), ['9.00'], 'error'],
])('a restarted action that reads %s of an instance', async (_, read, expected, status) => {
  const seen: unknown[] = [];
  const src = fromPromise(async () => ({
    total: new Money(),
    lines: new Map([['tea', new Money()]]),
  }));
  const actions = async ({ event }: any) => {
    try {
      seen.push(read(event.output));
    } catch {
      return; // Catching the error must not hide the loss.
    }
    await hang();
  };
  const orders = new ActorHostFixture(createMachine({ invoke: { src, onDone: { actions } } }));
  await orders.start('1');
  orders.restart();
  await orders.pass(0);
  expect([seen, orders.view('1').status]).toEqual([expected, status]);
});
