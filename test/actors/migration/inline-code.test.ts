import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { type AnyStateMachine, createMachine, fromPromise, setup, spawnChild } from 'xstate';
import type { MachineModule } from '../../../src/actors/api/machine-module.ts';
import type { PersistedActor } from '../../../src/actors/state/persisted-actor.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

let calls: string[] = [];
/** Records a call that never finishes, so that a restart interrupts it. */
const call = (name: string) => new Promise<void>(() => calls.push(name));
const call$1 = (name: string) => call(name.replace('old', 'receipt'));
const callAs = (name: string) => () => call(name);
const receipt = () => call('receipt');
const points = () => call('points');

/** Creates an order that enters the state `paid` when it receives `pay`. */
const order = (
  paid: object,
  { transition = {}, open = {}, name = 'paid', ...implementations } = {} as any,
) =>
  setup(implementations).createMachine({
    id: 'order',
    initial: 'open',
    states: { open: { ...open, on: { pay: { target: name, ...transition } } }, [name]: paid },
  } as never) as unknown as AnyStateMachine;

const parcel = (entry: unknown, state = 'booked') =>
  createMachine({ id: 'parcel', initial: state, states: { [state]: { entry } } } as never);
const spawn = (logic: unknown) => spawnChild(logic as never);

async function deploy(
  fixture: ActorHostFixture,
  machine: AnyStateMachine,
  module: MachineModule = {},
) {
  calls = [];
  Object.assign(fixture, { machine, module });
  fixture.restart();
  await fixture.pass(0);
  return calls;
}

async function pay(machine: AnyStateMachine) {
  const fixture = new ActorHostFixture(machine);
  await fixture.send('1', { type: 'pay' });
  return fixture;
}

test.each<[string, AnyStateMachine, AnyStateMachine, MachineModule?]>([
  [
    'an action is added before it',
    order({ entry: [receipt] }),
    order({ entry: [points, receipt] }),
  ],
  ['it becomes part of an array', order({ entry: receipt }), order({ entry: [points, receipt] })],
  [
    'its actor has finished',
    order({ type: 'final', entry: [receipt] }),
    order({ type: 'final', entry: [points, receipt] }),
  ],
  [
    'its final state is renamed',
    order({ type: 'final', entry: receipt }),
    order({ type: 'final', entry: receipt }, { name: 'done' }),
    { renamed: { paid: 'done' } },
  ],
  ['it is edited', order({ entry: () => call('old') }), order({ entry: [receipt] })],
  [
    'it moves within its state',
    order({}, { transition: { actions: receipt } }),
    order({}, { transition: { actions: points }, open: { exit: receipt } }),
  ],
  [
    'an earlier state uses it too',
    order({ entry: receipt }),
    order({ entry: receipt }, { open: { entry: receipt } }),
  ],
  [
    'its helper is also used elsewhere',
    order({ entry: callAs('receipt') }),
    order({ entry: callAs('receipt'), exit: callAs('points') }),
  ],
  [
    'its state is renamed',
    order({ entry: [receipt] }),
    order({ entry: [points, receipt] }, { name: 'done' }),
    { renamed: { paid: 'done' } },
  ],
  [
    'a step renames its state',
    order({ entry: [receipt] }),
    order({ entry: [points, receipt] }, { name: 'done' }),
    { migrate: { 2: () => ({ renamed: 'done' }) } },
  ],
  [
    'its state in a named child is renamed',
    order({ invoke: { src: 'parcel' } }, { actors: { parcel: parcel([receipt]) } }),
    order({ invoke: { src: 'parcel' } }, { actors: { parcel: parcel([points, receipt], 'sent') } }),
    { renamed: { 'actors.parcel.booked': 'actors.parcel.sent' } },
  ],
  [
    'its inline child moves',
    order({ invoke: [{ src: parcel([receipt]) }] }),
    order({ invoke: [{ src: fromPromise(points) }, { src: parcel([points, receipt]) }] }),
  ],
  [
    'its spawned machine moves',
    order({ entry: [spawn(parcel([receipt]))] }),
    order({ entry: [spawn(createMachine({})), spawn(parcel([points, receipt]))] }),
  ],
])('an interrupted action runs again if %s', async (_, old, next, ...[module]) => {
  const fixture = await pay(old);
  expect(await deploy(fixture, next, module)).toEqual(['receipt']);
  expect(await deploy(fixture, next, module)).toEqual(['receipt']);
  expect(fixture.logs).toEqual([]);
});

const ENTRY = 'machine.states.paid.entry';

test.each<[string, object, object, string, string | null, object?]>([
  [
    'a lookalike is added',
    { entry: [callAs('receipt')] },
    { entry: [callAs('receipt'), callAs('points')] },
    `${ENTRY}.0`,
    `${ENTRY}.0`,
  ],
  [
    'it is edited and another is added',
    { entry: [() => call('old')] },
    { entry: [receipt, points] },
    `${ENTRY}.0`,
    `${ENTRY}.0`,
  ],
  [
    'it gets a name',
    { entry: receipt },
    { entry: 'receipt' },
    ENTRY,
    'machine.actions.receipt',
    { actions: { receipt } },
  ],
  [
    'only a lookalike has its code, next to a new action',
    { entry: [() => call('old')] },
    { entry: [() => call$1('old'), points] },
    `${ENTRY}.0`,
    `${ENTRY}.0`,
  ],
  ['it is removed', { entry: receipt }, {}, ENTRY, null],
  [
    'it is removed from a final state',
    { type: 'final', entry: receipt },
    { type: 'final' },
    ENTRY,
    null,
  ],
  ['its spawn is removed', { entry: spawn(fromPromise(receipt)) }, {}, `${ENTRY}.src`, null],
])(
  'interrupted code waits for the entry that is logged if %s',
  async (_, old, next, name, target, ...[implementations]) => {
    const fixture = await pay(order(old));
    const machine = order(next, implementations);
    expect(await deploy(fixture, machine)).toEqual([]);
    expect(fixture.logs.join()).toContain(`renamed = { '${name}': ${target && `'${target}'`} }`);
    expect(await deploy(fixture, machine, { renamed: { [name]: target } })).toEqual(
      target ? ['receipt'] : [],
    );
    expect(fixture.disk.get('1')).not.toHaveProperty('waits');
  },
);

test('a finished actor runs its interrupted action although the logic of a stopped child is gone', async () => {
  const paid = { type: 'final', entry: receipt };
  const entry = spawnChild(parcel([]) as never, { id: 'parcel' } as never);
  const fixture = await pay(order(paid, { open: { entry } }));
  expect(await deploy(fixture, order(paid))).toEqual(['receipt']);
  expect(fixture.logs).toEqual([]);
});

test('an interrupted action of a timer waits if a lookalike takes its delay', async () => {
  const create = (first: number, second: number) =>
    order({
      after: { [first]: { actions: callAs('points') }, [second]: { actions: callAs('receipt') } },
    });
  const fixture = await pay(create(1, 2));
  await fixture.pass(2);
  expect(await deploy(fixture, create(2, 3))).toEqual([]);
  expect(fixture.view('1').status).toBe('waiting');
});

test('an interrupted action is recognized after a bundler indents it further', async () => {
  const indent = (tabs: string) =>
    new Function('call', `return () => {\n${tabs}return call('receipt');\n}`)(call);
  const fixture = await pay(order({ entry: [indent('\t')] }));
  expect(await deploy(fixture, order({ entry: [points, indent('\t\t')] }))).toEqual(['receipt']);
});

test('an actor from an earlier release finds its action by position', async () => {
  const fixture = await pay(order({ entry: [() => call('old')] }));
  const { inline, ...earlier } = fixture.disk.get('1') as PersistedActor;
  expect(inline).toHaveLength(1);
  fixture.put('1', earlier);
  expect(await deploy(fixture, order({ entry: [receipt] }))).toEqual(['receipt']);
  expect(fixture.logs).toEqual([]);
});

test('an actor stores no digests once its inline actions have finished', async () => {
  const fixture = await pay(order({ entry: () => {} }));
  expect(fixture.changes.map(({ actor }) => actor?.inline?.length)).toEqual([1, undefined]);
});

test('renamed is reversed in a rollback to a version with other inline actions', async () => {
  const fixture = await pay(order({ exit: points }));
  await deploy(fixture, order({}, { name: 'done' }), { renamed: { paid: 'done' } });
  await deploy(fixture, order({ exit: receipt }));
  expect(fixture.view('1')).toMatchObject({ status: 'active', value: 'paid' });
});

test('renamed accepts only config paths that have an action', () => {
  const start = (target: string) =>
    startActors(order({ entry: [receipt] }), { renamed: { [`${ENTRY}.5`]: target } });
  expect(() => start(`${ENTRY}.0`)).not.toThrow();
  expect(() => start(`${ENTRY}.1`)).toThrow(`Unknown name "${ENTRY}.1"`);
});

test('lookalikes wait if they are reordered while a bundler renumbers them', async () => {
  // Each function gets the next number, so the second place keeps its source.
  const before = (run$1: () => void, run$2: () => void) => [() => run$1(), () => run$2()];
  const after = (run$2: () => void, run$3: () => void) => [() => run$3(), () => run$2()];
  const fixture = await pay(order({ entry: before(receipt, () => {}) }));
  const next = order({ entry: after(receipt, () => void calls.push('repeated')) });
  expect(await deploy(fixture, next)).toEqual([]);
  expect(fixture.view('1')).toMatchObject({ status: 'waiting' });
});
