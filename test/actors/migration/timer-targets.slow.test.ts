import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { fromPromise, setup } from 'xstate';
import { Random } from '../../../src/harness/cluster/time/random.ts';
import { listVersionsToRegister } from '../../../src/actors/migration/versions/marker-version.ts';
import { serializeMachineVersion } from '../../../src/actors/migration/versions/versions.ts';
import { runs } from '../../support/runs.ts';

/** @param extra the name of an unused state, which makes another version with the same timers */
const trial = (after: object, extra = 'unused', state = 'active'): any =>
  setup({ actions: { email() {} }, guards: { hasCard: () => false } }).createMachine({
    id: 'trial',
    initial: state,
    states: { [state]: { after }, paying: {}, expired: {}, [extra]: {} },
  } as never);

const reminder = { actions: 'email' };
const expiry = { target: 'expired', actions: 'email' };
const branches = [{ guard: 'hasCard', target: 'paying' }, { target: 'expired' }];

/** Starts one actor under each version, and returns how each actor is doing four seconds later. */
async function deploy(...versions: any[]) {
  const trials: any = startActors(versions[0]);
  for (const [index, version] of versions.entries()) {
    if (index > 0) await trials.restart(version);
    await trials.start(`${index}`);
  }
  await trials.pass(4000);
  const outcomes = [];
  for (const index of versions.keys()) {
    const { status, value } = await trials.get(`${index}`);
    outcomes.push(status === 'waiting' ? status : value);
  }
  return outcomes;
}

test.each([
  ['gains its first target', 'expired', { 3000: reminder }, { 3000: expiry }],
  ['gains its first target and a new delay', 'waiting', { 3000: reminder }, { 30_000: expiry }],
  ['gains a branch and a new delay', 'expired', { 3000: 'expired' }, { 30_000: branches }],
  ['loses a branch', 'expired', { 3000: branches }, { 3000: 'expired' }],
  ['loses a branch and gains an action', 'expired', { 3000: branches }, { 3000: expiry }],
  [
    'loses a branch next to a similar timer',
    'expired',
    { 3000: branches, 9000: 'expired' },
    { 3000: expiry, 9000: 'expired' },
  ],
  ['loses a branch and its delay', 'waiting', { 3000: branches }, { 30_000: 'expired' }],
  ['loses its last target', 'waiting', { 3000: expiry }, { 3000: reminder }],
  [
    'loses a branch to a new timer',
    'waiting',
    { 3000: branches },
    { 3000: 'expired', 9000: 'paying' },
  ],
])('if a running timer %s, its actor is %s', async (_, outcome, old, next) => {
  expect((await deploy(trial(old), trial(next)))[0]).toBe(outcome);
});

const inline = ['email', () => 1];

test.each<[string, string, string[], any]>([
  ['nothing else', 'active', ['email', 'email'], {}],
  ['an entry action', 'waiting', [], { state: { entry: 'charge' } }],
  ['an exit action', 'waiting', [], { state: { exit: 'charge' } }],
  ['an invocation', 'waiting', [], { state: { invoke: { src: 'work' } } }],
  ['a child state', 'waiting', [], { state: { initial: 'paid', states: { paid: {} } } }],
  ['another action', 'waiting', [], { actions: ['email', 'charge'] }],
  ['its old inline action', 'active', ['email', 'email'], { old: inline, actions: inline }],
  ['another inline action', 'waiting', [], { old: inline, actions: [...inline, () => 2] }],
  ['an edited inline action', 'waiting', [], { old: inline, actions: ['email', () => 2] }],
  ['an entry that cancels it', 'active', [], { renamed: { 'open.after.3000': null } }],
])(
  'if a reminder starts to repeat with a new delay and %s, its actor is %s',
  async (_, status, expected, { state, old = 'email', actions = 'email', renamed }) => {
    const effects: string[] = [];
    const plan = (after: object): any =>
      setup({
        actions: { email: () => effects.push('email'), charge: () => effects.push('charge') },
        actors: { work: fromPromise(async () => {}) },
      }).createMachine({ id: 'plan', initial: 'open', states: { open: { ...state, after } } });
    const plans: any = startActors(plan({ 3000: { actions: old } }));
    await plans.start('1');
    await plans.pass(100);
    effects.length = 0;
    const next = plan({ 7000: { target: 'open', reenter: true, actions } });
    await plans.restart({ default: next, renamed });
    await plans.pass(12_000);
    expect([(await plans.get('1')).status, effects]).toEqual([status, expected]);
  },
);

const parent = (child: any) =>
  setup({ actors: { child } }).createMachine({ invoke: { src: 'child' } });

test('a reminder does not become an expiry in a renamed state or a child machine', async () => {
  const [old, next] = [trial({ 3000: reminder }), trial({ 30_000: expiry })];
  const moved = {
    default: trial({ 30_000: expiry }, 'unused', 'open'),
    renamed: { active: 'open' },
  };
  expect((await deploy(old, moved))[0]).toBe('waiting');
  expect((await deploy(parent(old), parent(next)))[0]).toBe('waiting');
});

test.each([
  [null, 'active'],
  ['active.after.30000', 'expired'],
])('an entry with %s unblocks a reminder, early or late', async (name, outcome) => {
  const [old, next] = [trial({ 3000: reminder }), trial({ 30_000: expiry })];
  const mapped = { default: next, renamed: { 'active.after.3000': name } };
  expect(await deploy(old, mapped)).toEqual([outcome, 'active']);
  expect(await deploy(old, next, mapped)).toEqual([outcome, 'active', 'active']);
});

test('the advice for a reminder suggests removing it before mapping it to the expiry', async () => {
  const trials: any = startActors(trial({ 3000: reminder }));
  await trials.start('1');
  await trials.restart(trial({ 30_000: expiry }));
  expect((await trials.get('1')).waits).toMatch(/'active.after.3000': null.*'active.after.30000'/);
});

test('a late entry for a dropped branch spares the actors that were created since', async () => {
  const next = trial({ 3000: 'expired' });
  const mapped = { default: next, renamed: { 'active.after.3000': null } };
  expect(await deploy(trial({ 3000: branches }), next, mapped)).toEqual([
    'active',
    'expired',
    'expired',
  ]);
});

test('after any deployments and rollbacks, an actor waits only if its kind of timer is gone', async () => {
  for (let seed = 0; seed < runs(6, 200); seed++) {
    const random = Random.fromSeed(seed);
    const kinds = Array.from({ length: 6 }, () => random.index(2));
    const versions = kinds.map((kind) =>
      trial(
        kind ? { 30_000: expiry } : { [2000 + random.index(2)]: reminder },
        `s${random.index(2)}`,
      ),
    );
    const expected = kinds.map((kind) => (kind === kinds.at(-1) ? 'active' : 'waiting'));
    expect([seed, await deploy(...versions)]).toEqual([seed, expected]);
  }
}, 300_000);

test('a deployment that leaves the expiry alone registers no marker', () => {
  const serialize = (...args: Parameters<typeof trial>) => serializeMachineVersion(trial(...args));
  const all = {
    1: { ...serialize({ 3000: reminder }), after: 0 },
    2: { ...serialize({ 30_000: expiry }), after: 1 },
  };
  for (const version of [
    serialize({ 30_000: expiry }),
    serialize({ 30_000: expiry }, 'added'),
    serialize({ 30_000: expiry, 500: 'paying' }),
    { ...serialize({ 30_000: expiry }), renamed: '{"old":"paying"}' },
  ])
    expect(listVersionsToRegister({ current: 2, all }, version)).toMatchObject([version]);
});
