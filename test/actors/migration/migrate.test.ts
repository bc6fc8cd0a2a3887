import { expect, test } from '@jest/globals';
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
  setup,
  spawnChild,
} from 'xstate';
import { listActors } from '../../../src/actors/queries/list-actors.ts';
import { logRateLimited } from '../../../src/actors/host/environment/rate-limited-log.ts';
import type { Migrate } from '../../../src/actors/api/machine-module.ts';
import { ActorHostFixture, flushPromises } from '../../support/actors/actor-host-fixture.ts';
import { createOrder, deploy, startWith } from '../../support/actors/deployments.ts';

const previousMachine = createMachine({
  id: 'order',
  context: { items: 2 },
  initial: 'paying',
  states: { paying: { on: { stay: 'paying' } }, cart: {} },
});

/** Creates the next version, which replaces the `paying` state with `checkout.card`. */
function createNext() {
  const keys: string[] = [];
  let pay = () => {};
  const charge = fromPromise<void>(({ self }) => {
    keys.push(self.sessionId);
    return new Promise((resolve) => (pay = resolve));
  });
  const machine = setup({ actors: { charge } }).createMachine({
    id: 'order',
    context: { items: 0, entered: 0 },
    initial: 'cart',
    states: {
      cart: { on: { checkout: 'checkout' } },
      checkout: {
        initial: 'address',
        states: {
          address: {},
          card: {
            entry: assign({ entered: ({ context }) => context.entered + 1 }),
            invoke: { src: 'charge', onDone: '#order.cart' },
            after: { 1000: 'late' },
          },
          late: {},
        },
      },
    },
  });
  return { machine, keys, pay: () => pay() };
}

async function startAndUpgrade(migrate?: Migrate) {
  const fixture = new ActorHostFixture(previousMachine);
  await fixture.start('42');
  const next = createNext();
  fixture.machine = next.machine;
  fixture.module = { ...(migrate && { migrate: { 2: migrate } }) };
  fixture.restart();
  await flushPromises();
  return { fixture, ...next };
}

test('the log names at most 10 actors that are blocked for the same reason', async () => {
  const fixture = new ActorHostFixture(previousMachine);
  for (let id = 0; id < 100; id++) await fixture.start(`${id}`);
  fixture.machine = createNext().machine;
  fixture.restart();
  await fixture.pass(1);
  expect(fixture.logs).toHaveLength(11);
  expect(fixture.logs.at(-1)).toMatch(
    /^\d+ and others: Actor cannot continue: .*suppressing repeats for up to 1 hour/,
  );
});

test('logRateLimited limits each message separately and resets after an hour', () => {
  const logged: string[] = [];
  const logActor = (id: string, text: string) => void logged.push(`${id}: ${text}`);
  const environment = { logActor, now: () => now };
  let now = 0;
  for (let id = 0; id < 20; id++) logRateLimited(environment, `${id}`, 'it waits', 'error');
  expect(logged).toHaveLength(11);
  logRateLimited(environment, '42', 'it has no input', 'warning');
  now = 3600_001;
  logRateLimited(environment, '43', 'it waits', 'error');
  expect(logged.slice(11)).toEqual(['42: it has no input', '43: it waits']);
});

test('a stub machine with only an ID can display stored actors without running them', async () => {
  const { fixture, keys } = await startAndUpgrade(() => ({ value: { checkout: 'card' } }));
  expect(keys).toHaveLength(1);
  fixture.machine = createMachine({ id: 'order' });
  fixture.module = {};
  fixture.restart();
  await fixture.pass(2000); // past the due time of the timer
  expect(keys).toHaveLength(1);
  expect(fixture.details('42')).toMatchObject({
    status: 'waiting',
    value: { checkout: 'card' },
    context: { items: 2 },
  });
});

test('an actor in a removed state is listed as waiting and resumes after a rollback', async () => {
  const { fixture, machine } = await startAndUpgrade();
  expect(fixture.logs).toEqual([
    expect.stringContaining(
      "42: Actor cannot continue: Waiting for a machine version that has state paying. In the machine's module, return a state from a new migration step",
    ),
  ]);
  expect(fixture.logs[0]).toContain('If you call serve(), pass it the whole module');
  expect(fixture.logs[0]).toContain("export const renamed = { 'paying': 'checkout' }");
  await expect(fixture.send('42', { type: 'checkout' })).rejects.toThrow(
    'Waiting for a machine version',
  );
  await expect(fixture.retry('42')).rejects.toThrow(
    'has not failed. Its status is "waiting" (blocked in state "paying")',
  );
  for (const filter of [{ status: 'waiting' }, { state: 'paying' }]) {
    expect(await listActors(machine, fixture.disk, filter, fixture.now)).toEqual({
      actors: [{ id: '42', value: 'paying', status: 'waiting', waits: fixture.view('42').waits }],
    });
  }
  const mistyped = listActors(machine, fixture.disk, { state: 'payed' }, fixture.now);
  await expect(mistyped).rejects.toThrow('Unknown state "payed". Top-level states: cart');
  fixture.machine = previousMachine;
  fixture.restart();
  expect(await fixture.send('42', { type: 'stay' })).toMatchObject({
    taken: true,
    value: 'paying',
  });
});

test('migrate can move an actor to another state, whose entry actions and promises run once', async () => {
  const { fixture, keys, pay } = await startAndUpgrade(({ value, context }) => {
    expect(value).toBe('paying');
    return { value: { checkout: 'card' }, context: { ...(context as object), entered: 0 } };
  });
  const moved = { value: { checkout: 'card' }, context: { items: 2, entered: 1 } };
  expect(fixture.view('42')).toMatchObject(moved);
  fixture.restart();
  await flushPromises();
  expect(fixture.view('42')).toMatchObject(moved);
  expect(new Set(keys).size).toBe(1);
  pay();
  await flushPromises();
  expect(fixture.view('42')).toMatchObject({ value: 'cart' });
  // After the migration, the actor behaves like any other order.
  expect(await fixture.send('42', { type: 'checkout' })).toMatchObject({
    value: { checkout: 'address' },
  });
});

test('migrate can change the context without interrupting promises and timers', async () => {
  const keys: string[] = [];
  let pay = () => {};
  const create = (version: string, context: object) =>
    setup({
      actors: {
        charge: fromPromise<void>(({ self }) => {
          keys.push(self.sessionId);
          return new Promise((resolve) => (pay = resolve));
        }),
      },
    }).createMachine({
      version,
      context,
      initial: 'paying',
      states: {
        paying: { invoke: { src: 'charge', onDone: 'paid' }, after: { 9: 'late' } },
        paid: {},
        late: {},
      },
    });
  const fixture = new ActorHostFixture(create('1', { items: 2 }));
  await fixture.start('42');
  await fixture.start('43');
  fixture.machine = create('2', { items: 0, notes: [] });
  const migrate: Migrate = ({ version, context }) => {
    expect(version).toBe('1');
    return { context: { notes: ['old'], ...context } };
  };
  fixture.module = { migrate: { 2: migrate } };
  fixture.restart();
  await flushPromises();
  const context = { items: 2, notes: ['old'] };
  expect(fixture.view('42')).toMatchObject({ value: 'paying', context });
  pay();
  await flushPromises();
  expect(fixture.view('43')).toMatchObject({ value: 'paid', context });
  expect(new Set(keys).size).toBe(2);
  expect(keys).toHaveLength(4);
  fixture.restart(); // does not call migrate again
  await fixture.pass(9);
  expect(fixture.view('42')).toMatchObject({ value: 'late', context });
  expect(fixture.logs).toEqual([]);
});

test('the state that migrate returns starts its timers, and an unknown state blocks the actor', async () => {
  const { fixture } = await startAndUpgrade(() => ({ value: 'checkout.card' }));
  await fixture.pass(1000);
  expect(fixture.view('42')).toMatchObject({ value: { checkout: 'late' } });
  const misspelled = await startAndUpgrade(() => ({ value: 'payed' }));
  expect(misspelled.fixture.logs).toEqual([
    `42: Actor cannot continue: Cannot resume in state "payed" because the machine doesn't define it. Top-level states: cart, checkout.`,
  ]);
});

test('an actor waits if the new version is missing its running promise or the state of its child', async () => {
  let pay = () => {};
  const charge = fromPromise<void>(() => new Promise((resolve) => (pay = resolve)));
  const courier = (state: string) =>
    createMachine({ initial: state, states: { [state]: { after: { 9: 'late' } }, late: {} } });
  const create = (name: string, state: string) =>
    setup({ actors: { [name]: charge, courier: courier(state) } }).createMachine({
      entry: spawnChild('courier', { id: 'courier' }),
      initial: 'paying',
      states: { paying: { invoke: { src: name, onDone: 'paid' } }, paid: {} },
    });
  const fixture = new ActorHostFixture(create('charge', 'driving'));
  await fixture.start('42');
  await fixture.start('43');
  for (const [name, state, missing] of [
    ['pay', 'driving', 'charge'],
    ['charge', 'rolling', 'courier'],
  ] as const) {
    fixture.machine = create(name, state);
    fixture.restart();
    const reason = `Waiting for a machine version that can resume actor "${missing}"`;
    await expect(fixture.send('42', { type: 'any' })).rejects.toThrow(reason);
    expect(fixture.logs.join()).toContain(`42: Actor cannot continue: ${reason}`);
  }
  expect(await fixture.end('43')).toEqual({ isGone: true });
  fixture.machine = create('charge', 'driving');
  fixture.restart();
  await flushPromises();
  pay();
  await flushPromises();
  expect(fixture.view('42')).toMatchObject({ value: 'paid' });
});

const createParcel = (state: string) => createMachine({ initial: state, states: { [state]: {} } });

test.each<[string, (state: string) => AnyStateMachine]>([
  [
    'a state of a spawned machine',
    (state) => {
      const van = setup({ actors: { parcel: createParcel(state) } }).createMachine({
        entry: spawnChild('parcel', { id: 'parcel' }),
      });
      return setup({ actors: { van } }).createMachine({ entry: spawnChild('van', { id: 'van' }) });
    },
  ],
  [
    'a state of an inline invoked machine',
    (state) =>
      createMachine({
        id: 'van',
        initial: 'full',
        states: { full: { invoke: { src: createParcel(state) as never } } },
      }),
  ],
  [
    'a spawned machine',
    (state) =>
      setup({ actors: { [state]: createParcel('here') } }).createMachine({
        entry: spawnChild(state, { id: 'parcel' }),
      }),
  ],
])(
  'an actor is logged as waiting at startup if the new version is missing %s',
  async (_, create) => {
    const fixture = new ActorHostFixture(create('moving'));
    await fixture.start('42');
    fixture.restart();
    await flushPromises();
    expect(fixture.logs).toEqual([]);
    fixture.machine = create('rolling');
    fixture.restart();
    await flushPromises();
    expect(fixture.logs).toEqual([
      expect.stringContaining(
        '42: Actor cannot continue: Waiting for a machine version that can resume actor',
      ),
    ]);
  },
);

test('a context that holds a snapshot of a removed state does not stop other actors from being checked', async () => {
  const create = (state: string) => {
    const one = createParcel(state);
    return setup({ actors: { one } }).createMachine({
      context: { seen: undefined as unknown },
      on: {
        see: {
          actions: assign({
            seen: ({ self }) => self.getSnapshot().children['one']?.getSnapshot(),
          }),
        },
      },
      entry: spawnChild('one', { id: 'one' }),
    });
  };
  const fixture = new ActorHostFixture(create('moving'));
  for (const id of ['1', '2']) await fixture.start(id);
  await fixture.send('1', { type: 'see' });
  fixture.machine = create('rolling');
  fixture.restart();
  await flushPromises();
  expect(fixture.logs).toEqual(
    ['1', '2'].map((id) => expect.stringMatching(`^${id}: Actor cannot continue`)),
  );
});

test('a numeric version reaches a step as a number, and equals its string', async () => {
  const create = (version: unknown) => createOrder({ version, context: { seen: [] } });
  const migrate: Migrate = ({ version, context }) => ({
    context: { seen: [...context.seen, version] },
  });
  const fixture = await startWith(create(9));
  for (const version of [10, '10'])
    await deploy(fixture, create(version), { migrate: { 10: migrate } });
  expect(await fixture.send('1', { type: 'any' })).toMatchObject({ context: { seen: [9] } });
});
