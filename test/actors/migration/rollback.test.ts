import { expect, jest, test } from '@jest/globals';
import { assign, createMachine, fromPromise, raise, spawnChild } from 'xstate';
import type { MachineModule, Migrate, Renamed } from '../../../src/actors/api/machine-module.ts';
import { planMigration } from '../../../src/actors/migration/plan-migration.ts';
import { VersionedMap } from '../../../src/replication/collections/versioned-map.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import {
  createOrder,
  deploy as deployOrder,
  inState,
  startWith,
} from '../../support/actors/deployments.ts';

/** @param unit the size of a dollar in this version's balance */
const createAccount = (version: string | undefined, unit = 1, open = 'open') =>
  createMachine({
    id: 'account',
    ...(version !== undefined && { version }),
    context: { balance: 0 },
    initial: open,
    states: {
      [open]: { on: { freeze: 'frozen', close: 'closed', break: 'breaking' } },
      frozen: {},
      breaking: {
        after: {
          1: {
            guard: ({ context }) => {
              if (context.balance === 50 * unit && isBroken) throw new Error('Broken');
              return true;
            },
            target: open,
          },
        },
      },
      closed: { type: 'final' },
    },
    on: {
      deposit: {
        actions: assign({
          balance: ({ context, event }) => context.balance + event['dollars'] * unit,
        }),
      },
    },
  });
let isBroken = false;

async function openAccount(version: string | undefined) {
  const fixture = new ActorHostFixture(createAccount(version));
  const deposit = (amount: number) =>
    fixture.send('ann', { type: 'deposit', dollars: amount } as never);
  const deploy = async (machine: typeof fixture.machine, module: MachineModule = {}) => {
    Object.assign(fixture, { machine, module });
    fixture.restart();
    await fixture.pass(0);
    const { status, context } = fixture.view('ann');
    return [status, (context as { balance: number }).balance];
  };
  await deposit(50);
  return { fixture, deposit, deploy };
}

const [v1, v2] = [createAccount('1'), createAccount('2', 100)];
const convert: Migrate = ({ context }) => ({ context: { balance: context.balance * 100 } });
const toCents = { migrate: { 2: convert } };
const MISSING_STEP = 'whose migrate export starts with the steps 2';

test.each(['1', undefined, 'f3a9'])(
  'version %s leaves a converted actor unchanged',
  async (old) => {
    const { fixture, deposit, deploy } = await openAccount(old);
    expect(await deploy(v2, toCents)).toEqual(['active', 5000]);
    const { text } = fixture.disk.get('ann')!;
    expect(await deploy(createAccount(old))).toEqual(['waiting', 5000]);
    await expect(deposit(0)).rejects.toThrow(MISSING_STEP);
    expect(fixture.disk.get('ann')).toMatchObject({ text, machineVersion: '2' });
    expect(await deploy(v2, toCents)).toEqual(['active', 5000]);
  },
);

test.each<[string, string, MachineModule]>([
  ['has no steps', 'open', {}],
  ['exports renamed', 'active', { renamed: { open: 'active' } }],
])('a rollback works if the later version %s', async (_, state, module) => {
  const { deposit, deploy } = await openAccount('1');
  await deploy(createAccount('2', 1, state), module);
  await deposit(1);
  await deploy(v1);
  expect(await deposit(1)).toMatchObject({ value: 'open', context: { balance: 52 } });
});

test('an earlier version cannot retry a migrated actor, and plan reports that', async () => {
  const { fixture, deploy } = await openAccount('1');
  await deploy(v2, toCents);
  isBroken = true;
  await fixture.send('ann', { type: 'break' });
  await fixture.pass(1);
  isBroken = false;
  expect(await deploy(v1)).toEqual(['error', 5000]);
  await expect(fixture.retry('ann')).rejects.toThrow(MISSING_STEP);
  const state = { actors: VersionedMap.of([...fixture.disk]), sent: VersionedMap.of() };
  expect(planMigration({ name: 'account', machine: v1 }, state as never).waits).toMatchObject([
    { what: expect.stringContaining(MISSING_STEP), count: 1 },
  ]);
  await deploy(v2, toCents);
  expect(await fixture.retry('ann')).toMatchObject({ value: 'open', context: { balance: 5000 } });
  expect(await deploy(v1)).toEqual(['waiting', 5000]);
});

test('an earlier version shows a finished actor as finished', async () => {
  const { fixture, deploy } = await openAccount('1');
  await deploy(v2, toCents);
  await fixture.send('ann', { type: 'close' });
  expect(await deploy(v1)).toEqual(['done', 5000]);
  expect(await deploy(v2, toCents)).toEqual(['done', 5000]);
});

const hang = () => new Promise(() => {});

test('a rollback with other inline code waits for the reversed entry', async () => {
  const create = (state: string, remind: () => unknown) =>
    createOrder(inState(state, { after: { 1000: { actions: remind } } }));
  const remind = jest.fn(() => {});
  const fixture = await startWith(create('cart', hang));
  await deployOrder(fixture, create('basket', hang), { renamed: { cart: 'basket' } });
  const { waits } = await deployOrder(fixture, create('cart', remind));
  expect(waits).toMatchObject([{ what: expect.stringContaining("{ 'basket': 'cart' }") }]);
  await deployOrder(fixture, create('cart', remind), { renamed: { basket: 'cart' } });
  await fixture.pass(1000);
  expect([fixture.view('1').value, remind.mock.calls.length]).toEqual(['cart', 1]);
});

test('a rollback keeps a child and a pending event whose names another was merged into', async () => {
  const calls: string[] = [];
  const create = (...names: string[]) => {
    const toEntries = (getValue: (name: string) => unknown) =>
      Object.fromEntries(names.map((name) => [name, getValue(name)]));
    const on = toEntries((name) => ({ actions: () => calls.push(`${name} event`) }));
    const actors = toEntries((name) => fromPromise(() => (calls.push(`${name} child`), hang())));
    const entry = [spawnChild('email'), raise({ type: 'email' }, { delay: 9 })];
    return createOrder({ entry, on }, { actors });
  };
  const fixture = await startWith(create('email', 'fax'));
  const renamed = { 'actors.fax': 'actors.email', 'events.fax': 'events.email' };
  await deployOrder(fixture, create('email'), { renamed });
  await deployOrder(fixture, create('email', 'fax'));
  await fixture.pass(9);
  expect(calls).toEqual(['email child', 'email child', 'email child', 'email event']);
});

/** Each state is given by its name, and the event that leads to it is its meaning. */
const createStages = (stages: Record<string, string>, version?: string) =>
  createOrder({
    version,
    initial: 'cart',
    states: {
      cart: { on: stages },
      ...Object.fromEntries(Object.values(stages).map((name) => [name, {}])),
    },
  });
const original = { pack: 'packing', pick: 'picking' };
const shifted = { pack: 'picking', pick: 'boxing' };
const shift = { packing: 'picking', picking: 'boxing' };

test('a rollback to a discarded version waits if a state name was reused', async () => {
  const reversed = { picking: 'packing', boxing: 'picking' };
  const fixture = new ActorHostFixture(createStages(original));
  const list = (...ids: string[]) =>
    ids.map((id) => `${fixture.view(id).status} ${fixture.view(id).value}`);
  await deployOrder(fixture, createStages(shifted), { renamed: shift });
  for (const type of ['pack', 'pick']) await fixture.send(type, { type });
  await fixture.start('idle');

  const { waits } = await deployOrder(fixture, createStages(original));
  expect(list('pack', 'pick', 'idle')).toEqual([
    'waiting picking',
    'waiting boxing',
    'active cart',
  ]);
  expect(waits.map(({ what }) => /\{ (.*) \}.*to itself/.exec(what)?.[1]).toSorted()).toEqual([
    "'boxing': 'picking'",
    "'picking': 'packing'",
  ]);
  await fixture.send('new', { type: 'pick' });

  // The entries spare the actor that started after the rollback, even once its version is discarded.
  await deployOrder(fixture, createStages(original), { renamed: reversed });
  await fixture.send('idle', { type: 'pack' });
  for (const extra of ['a', 'b']) {
    expect(list('pack', 'pick', 'new')).toEqual([
      'active packing',
      'active picking',
      'active picking',
    ]);
    await deployOrder(fixture, createStages({ ...original, extra }), { renamed: reversed });
  }
});

test.each<[string, MachineModule]>([
  [
    'packing',
    { migrate: { 2: ({ value }) => ({ renamed: value === 'picking' ? 'packing' : 'picking' }) } },
  ],
  ['picking', { renamed: { packing: 'packing', picking: 'picking' } }],
])('a version that drops a swap waits until it confirms the state %s', async (value, module) => {
  const fixture = new ActorHostFixture(createStages(original));
  const renamed = { packing: 'picking', picking: 'packing' };
  await deployOrder(fixture, createStages({ pack: 'picking', pick: 'packing' }), { renamed });
  await fixture.send('1', { type: 'pack' });
  await deployOrder(fixture, createStages(original));
  expect(fixture.view('1').status).toBe('waiting');
  await deployOrder(fixture, createStages(original, '2'), module);
  expect(fixture.view('1')).toMatchObject({ status: 'active', value });
});

test.each<[string, Record<string, string>, Renamed, string]>([
  ['reverses the entries', original, { picking: 'packing', boxing: 'picking' }, 'packing'],
  ['only drops the entries', shifted, {}, 'picking'],
  [
    'gives the free name to another state',
    { ...shifted, pick: 'packing' },
    { boxing: 'packing' },
    'picking',
  ],
  ['adds the old name and keeps the entries', { ...shifted, wrap: 'packing' }, shift, 'picking'],
  [
    'adds the old name and confirms the new one',
    { ...shifted, wrap: 'packing' },
    { picking: 'picking' },
    'picking',
  ],
])(
  'an actor in a state with a reused name continues if a deployment %s',
  async (_, stages, renamed, value) => {
    const fixture = new ActorHostFixture(createStages(original));
    await deployOrder(fixture, createStages(shifted), { renamed: shift });
    await fixture.send('1', { type: 'pack' });
    await deployOrder(fixture, createStages(stages), { renamed });
    expect(fixture.view('1')).toMatchObject({ status: 'active', value });
  },
);

test('an actor that started after an unconfirmed rollback waits if the later version returns', async () => {
  const fixture = new ActorHostFixture(createStages(original));
  await deployOrder(fixture, createStages(shifted), { renamed: shift });
  await fixture.send('old', { type: 'pack' });
  await deployOrder(fixture, createStages(original));
  await fixture.send('new', { type: 'pick' });
  await deployOrder(fixture, createStages(shifted), { renamed: shift });
  expect(['old', 'new'].map((id) => fixture.view(id).status)).toEqual(['active', 'waiting']);
  await deployOrder(fixture, createStages(original), {
    renamed: { picking: 'packing', boxing: 'picking' },
  });
  await deployOrder(fixture, createStages(shifted), { renamed: shift });
  expect(['old', 'new'].map((id) => fixture.view(id).value)).toEqual(['picking', 'boxing']);
});

test("a rollback to a discarded version waits if a new state took a renamed state's name", async () => {
  const fixture = new ActorHostFixture(createStages(original));
  const stages = { ...original, pick: 'boxing', choose: 'picking' };
  await deployOrder(fixture, createStages(stages), { renamed: { picking: 'boxing' } });
  await fixture.send('1', { type: 'choose' });
  await deployOrder(fixture, createStages(original));
  expect(fixture.view('1').status).toBe('waiting');
  await deployOrder(fixture, createStages(original), { renamed: { picking: 'cart' } });
  expect(fixture.view('1')).toMatchObject({ status: 'active', value: 'cart' });
});

test.each<[string, (name: string) => object]>([
  ['actors', (name) => ({ entry: spawnChild(name) })],
  ['events', (name) => ({ entry: raise({ type: name }, { delay: 9 }) })],
])('a rollback to a discarded version waits for a reused name in %s', async (kind, begin) => {
  const calls: string[] = [];
  const create = (email: string, fax: string) => {
    const on = { [email]: { actions: 'email' }, [fax]: { actions: 'fax' } };
    const actions = { email: () => void calls.push('email'), fax: () => void calls.push('fax') };
    const toLogic = (call: () => void) => fromPromise(() => (call(), hang()));
    const actors = { [email]: toLogic(actions.email), [fax]: toLogic(actions.fax) };
    return createOrder({ ...begin(email), on }, { actions, actors });
  };
  const [a, b, c] = ['a', 'b', 'c'].map((name) => `${kind}.${name}`) as [string, string, string];
  const fixture = new ActorHostFixture(create('a', 'b'));
  await deployOrder(fixture, create('b', 'c'), { renamed: { [a]: b, [b]: c } });
  await fixture.start('1');
  calls.length = 0;
  const { waits } = await deployOrder(fixture, create('a', 'b'));
  await fixture.pass(9);
  expect([calls, waits.map(({ what }) => what)]).toEqual([
    [],
    [expect.stringContaining(`{ '${b}': '${a}' }`)],
  ]);
  await deployOrder(fixture, create('a', 'b'), { renamed: { [b]: a, [c]: b } });
  await fixture.pass(9);
  expect(calls).toEqual(['email']);
});

const retaken = { ...original, pick: 'boxing', choose: 'picking' };
const freed = { picking: 'boxing' };

/** Keeps the first version stored, and puts an actor in each meaning of `picking`. */
async function reusePicking() {
  const fixture = new ActorHostFixture(createStages(original));
  await fixture.start('idle');
  await deployOrder(fixture, createStages(retaken), { renamed: freed });
  for (const type of ['pick', 'choose']) await fixture.send(type, { type });
  const list = () =>
    ['pick', 'choose'].map((id) => `${fixture.view(id).status} ${fixture.view(id).value}`);
  return { fixture, list };
}

test.each<[string, Record<string, string>, Renamed, string]>([
  ['the later version returns', retaken, freed, 'boxing'],
  ['another version repeats the rename', { ...retaken, wrap: 'wrapping' }, freed, 'boxing'],
  ['an entry maps the name to itself', original, { picking: 'picking' }, 'picking'],
])(
  "after a rollback to a stored version, a new state with a renamed state's name waits until %s",
  async (_, stages, renamed, value) => {
    const { fixture, list } = await reusePicking();
    const { waits } = await deployOrder(fixture, createStages(original));
    expect(list()).toEqual(['active picking', 'waiting picking']);
    expect(waits).toMatchObject([{ what: expect.stringContaining("{ 'picking': 'picking' }") }]);
    await deployOrder(fixture, createStages(stages), { renamed });
    expect(list()).toEqual([`active ${value}`, 'active picking']);
  },
);

test('a new state with a reused name waits after a rollback past a version without the entry', async () => {
  const { fixture, list } = await reusePicking();
  await deployOrder(fixture, createStages({ ...retaken, wrap: 'wrapping' }));
  await fixture.send('late', { type: 'choose' });
  await deployOrder(fixture, createStages(original));
  expect([...list(), fixture.view('late').status]).toEqual([
    'active picking',
    'waiting picking',
    'waiting',
  ]);
});

test('a new state with a reused name does not follow a later rename of the earlier state', async () => {
  const { fixture, list } = await reusePicking();
  await deployOrder(fixture, createStages(original));
  const renamed = { picking: 'fetching' };
  await deployOrder(fixture, createStages({ ...original, pick: 'fetching' }), { renamed });
  expect(list()).toEqual(['active fetching', 'waiting picking']);
});

test.each<[string, string, object, Renamed[]]>([
  [
    'waiting',
    'a later version reuses the name',
    inState('p', inState('a')),
    [{ p: 'q' }, { p: 'q' }],
  ],
  [
    'waiting',
    'its parent was renamed too',
    inState('q', { initial: 'a', states: { a: {}, b: {} } }),
    [{ p: 'q', 'p.a': 'q.b' }],
  ],
  [
    'active',
    'the state was only nested',
    inState('p', inState('a', inState('b'))),
    [{ 'p.a': 'p.a.b' }],
  ],
  [
    'active',
    'an entry was corrected',
    inState('q', inState('b')),
    [
      { p: 'q', 'p.a': 'q.a' },
      { p: 'q', 'p.a': 'q.b' },
    ],
  ],
])('an actor is %s after a rollback to a stored version if %s', async (status, _, last, maps) => {
  const first = createOrder({ initial: 'cart', states: { cart: {}, p: inState('a') } });
  const fixture = await startWith(first);
  const states = { cart: {}, q: { initial: 'a', states: { a: {}, b: {} } } };
  for (const renamed of maps.slice(0, -1))
    await deployOrder(fixture, createOrder({ initial: 'cart', states }), { renamed });
  const { initial, states: own } = last as ReturnType<typeof inState>;
  const next = { initial, states: { ...states, ...own } };
  await deployOrder(fixture, createOrder(next), { renamed: maps.at(-1)! });
  await fixture.start('2');
  await deployOrder(fixture, first);
  expect(fixture.view('2').status).toBe(status);
});

test.each<[string, string, (name: string) => object]>([
  ['a spawned child', 'actors', (name) => ({ entry: spawnChild(name) })],
  ['an invocation', 'actors', (src) => ({ invoke: { id: 'job', src } })],
  ['an event', 'events', (type) => ({ entry: raise({ type }, { delay: 9 }) })],
])('a rollback to a stored version waits for %s with a reused name', async (_, kind, begin) => {
  const calls: string[] = [];
  const create = (names: Record<string, string>) => {
    const on: Record<string, object> = {};
    const actors: Record<string, object> = {};
    for (const [name, job] of Object.entries(names)) {
      on[name] = { actions: job };
      actors[name] = fromPromise(() => (calls.push(job), hang()));
    }
    const actions = { email: () => void calls.push('email'), fax: () => void calls.push('fax') };
    const states = { idle: { on: { go: 'busy' } }, busy: begin('a') };
    return createOrder({ initial: 'idle', states, on }, { actions, actors });
  };
  const later = [
    create({ b: 'email', a: 'fax' }),
    { renamed: { [`${kind}.a`]: `${kind}.b` } },
  ] as const;
  const fixture = await startWith(create({ a: 'email' }));
  await deployOrder(fixture, ...later);
  await fixture.send('2', { type: 'go' });
  calls.length = 0;
  await deployOrder(fixture, create({ a: 'email' }));
  await fixture.pass(9);
  expect([calls, fixture.view('2').status]).toEqual([[], 'waiting']);
  await deployOrder(fixture, ...later);
  await fixture.pass(9);
  expect(calls).toEqual(['fax']);
});
