import { expect, test } from '@jest/globals';
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
  setup,
  type StateValue,
} from 'xstate';
import {
  ActorHostFixture,
  createDeferred,
  flushPromises,
} from '../../support/actors/actor-host-fixture.ts';

const DAY_MS = 24 * 3600 * 1000;

/**
 * Creates a payment provider that records the idempotency key of each charge. `pay` completes the
 * latest charge.
 */
function createProvider() {
  const keys: string[] = [];
  let pay = () => {};
  const charge = fromPromise<void>(({ self }) => {
    keys.push(self.sessionId);
    const { promise, resolve } = createDeferred<void>();
    pay = () => resolve();
    return promise;
  });
  return { keys, charge, pay: () => pay() };
}

type Provider = ReturnType<typeof createProvider>;

/** Creates a subscription whose state `name` has two promises and a 30-day timer. */
const createSubscription = ({ charge }: Provider, name: string) =>
  setup({ types: { context: {} as { entered: number } }, actors: { charge } }).createMachine({
    id: 'subscription',
    context: { entered: 0 },
    initial: name,
    states: {
      [name]: {
        entry: assign({ entered: ({ context }) => context.entered + 1 }),
        invoke: [
          { src: 'charge', onDone: { actions: assign({ entered: 100 }) } },
          { src: charge as never },
        ],
        after: { [30 * DAY_MS]: 'due' },
      },
      due: {},
    },
  });

/** Restarts with a new machine, and adds a step that renames the current state. */
async function upgrade(
  fixture: ActorHostFixture,
  machine: AnyStateMachine,
  renamed: StateValue,
  key = 2,
): Promise<void> {
  fixture.machine = machine;
  fixture.module = { migrate: { ...fixture.module.migrate, [key]: () => ({ renamed }) } };
  fixture.restart();
  await flushPromises();
}

test('a renamed state keeps its timers and promise sessionIds and does not rerun its entry actions', async () => {
  const provider = createProvider();
  const fixture = new ActorHostFixture(createSubscription(provider, 'booked'));
  await fixture.start('42');
  await fixture.pass(29 * DAY_MS);
  await upgrade(fixture, createSubscription(provider, 'reserved'), 'reserved');
  expect(fixture.view('42')).toMatchObject({ value: 'reserved', context: { entered: 1 } });
  const [first, second, ...restarted] = provider.keys;
  expect(restarted).toEqual([first, second]);

  // Rename it back.
  await upgrade(fixture, createSubscription(provider, 'booked'), 'booked', 3);
  expect(provider.keys.slice(4)).toEqual([first, second]);
  await fixture.pass(DAY_MS - 1);
  expect(fixture.view('42')).toMatchObject({ value: 'booked', context: { entered: 1 } });
  await fixture.pass(1);
  expect(fixture.view('42')).toMatchObject({ value: 'due' });
  expect(fixture.logs).toEqual([]);
});

test('the result of a promise reaches its renamed state', async () => {
  const provider = createProvider();
  const create = (name: string) =>
    setup({ actors: { charge: provider.charge } }).createMachine({
      initial: name,
      states: { [name]: { invoke: { src: 'charge', onDone: 'paid' } }, paid: {} },
    });
  const fixture = new ActorHostFixture(create('paying'));
  await fixture.start('42');
  await upgrade(fixture, create('charging'), 'charging');
  provider.pay();
  await flushPromises();
  expect(fixture.view('42')).toMatchObject({ value: 'paid' });
});

const createNestedOrder = (parent: string, card: string) =>
  createMachine({
    id: 'order',
    context: { note: 'order.checkout.card' },
    initial: parent,
    states: {
      [parent]: {
        initial: card,
        states: {
          [card]: { after: { 10: 'late' }, on: { pause: `#order.paused` } },
          late: {},
          back: { type: 'history' },
        },
        on: { stop: '#order.paused' },
      },
      paused: { on: { resume: `${parent}.back` } },
    },
  });

test.each<[StateValue, string, string]>([
  ['payment', 'payment', 'card'],
  ['payment.credit', 'payment', 'credit'],
  [{ checkout: 'credit' }, 'checkout', 'credit'],
])('migrate renames a nested state when it returns %j', async (renamed, parent, card) => {
  const fixture = new ActorHostFixture(createNestedOrder('checkout', 'card'));
  await fixture.start('42');
  await upgrade(fixture, createNestedOrder(parent, card), renamed);
  expect(fixture.view('42')).toMatchObject({
    value: { [parent]: card },
    context: { note: 'order.checkout.card' },
  });
  await fixture.pass(10);
  expect(fixture.view('42')).toMatchObject({ value: { [parent]: 'late' } });
});

test("migrate can move a state into a new parent without starting the parent's timers", async () => {
  const create = (isNested: boolean) => {
    const paying = { after: { 10: '#order.late' } };
    return createMachine({
      id: 'order',
      initial: isNested ? 'checkout' : 'paying',
      states: {
        ...(isNested
          ? { checkout: { initial: 'paying', states: { paying }, after: { 5: 'late' } } }
          : { paying }),
        late: {},
      },
    } as never);
  };
  const fixture = new ActorHostFixture(create(false));
  await fixture.start('42');
  await upgrade(fixture, create(true), 'checkout.paying');
  await fixture.pass(9);
  expect(fixture.view('42')).toMatchObject({ value: { checkout: 'paying' } });
  await fixture.pass(1);
  expect(fixture.view('42')).toMatchObject({ value: 'late' });
});

test('migrate can rename one parallel region, but renaming two is rejected as ambiguous', async () => {
  const create = (first: string, second: string) => {
    const states = { waiting: { after: { 10: 'over' } }, over: {} };
    const region = { initial: 'waiting', states };
    return createMachine({
      type: 'parallel',
      states: { [first]: region, [second]: region },
    } as never);
  };
  const fixture = new ActorHostFixture(create('pay', 'ship'));
  await fixture.start('42');
  await upgrade(fixture, create('charge', 'send'), { charge: 'waiting', send: 'waiting' });
  expect(fixture.logs.join()).toContain('rename only one at a time');
  await upgrade(fixture, create('charge', 'ship'), { charge: 'waiting', ship: 'waiting' });
  await fixture.pass(10);
  expect(fixture.view('42')).toMatchObject({ value: { charge: 'over', ship: 'over' } });
});

test('a pending entry action runs after its state is renamed', async () => {
  const done: string[] = [];
  const create = (name: string) =>
    createMachine({
      initial: 'cart',
      states: {
        cart: { on: { checkout: name } },
        [name]: { entry: ({ self }) => void done.push(self.id) },
      },
    });
  const fixture = new ActorHostFixture(create('paying'));
  await fixture.start('42');
  // Crash right after the transition is persisted, and restart with the new machine.
  fixture.crashAfterNextWrite();
  fixture.machine = create('charging');
  fixture.module = { migrate: { 2: () => ({ renamed: 'charging' }) } };
  void fixture.host.serve({ type: 'send', id: '42', event: { type: 'checkout' } });
  await flushPromises();
  await fixture.pass(0);
  expect(done).toEqual(['42']);
});

test('a failed actor resumes in its renamed state when it is retried', async () => {
  const create = (name: string, isFixed: boolean) =>
    createMachine({
      initial: name,
      states: {
        [name]: {
          after: { 5: { actions: assign(() => (isFixed ? {} : throwError())) }, 10: 'over' },
        },
        over: {},
      },
    });
  const throwError = () => {
    throw new Error('no tea');
  };
  const fixture = new ActorHostFixture(create('booked', false));
  await fixture.start('42');
  await fixture.pass(5);
  expect(fixture.view('42')).toMatchObject({ status: 'error' });
  await upgrade(fixture, create('reserved', true), 'reserved');
  await fixture.retry('42');
  expect(fixture.view('42')).toMatchObject({ value: 'reserved', status: 'active' });
  await fixture.pass(5);
  expect(fixture.view('42')).toMatchObject({ value: 'over' });
});

test('an actor waits if migrate renames its state to an unknown name', async () => {
  const fixture = new ActorHostFixture(createNestedOrder('checkout', 'card'));
  await fixture.start('42');
  await upgrade(fixture, createNestedOrder('payment', 'card'), 'payed');
  expect(fixture.logs).toEqual([expect.stringContaining('Top-level states: payment, paused')]);
  await upgrade(fixture, createNestedOrder('payment', 'card'), 'payment');
  expect(fixture.view('42')).toMatchObject({ value: { payment: 'card' } });
});
