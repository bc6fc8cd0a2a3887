import { expect, test } from '@jest/globals';
import { assign, fromPromise } from 'xstate';
import type { Migrate, MigrationSteps } from '../../../src/actors/api/machine-module.ts';
import { validateSteps } from '../../../src/actors/migration/steps/step-table.ts';
import * as upgrade from '../../examples/migration-steps.ts';
import * as rollback from '../../examples/undo-step.ts';
import type { PersistedActor } from '../../../src/actors/state/persisted-actor.ts';
import { createOrder, deploy, inState, startWith } from '../../support/actors/deployments.ts';

/** @param unit the size of a dollar in this version's total */
const create = (version: number, unit = 1, config: object = {}) =>
  createOrder({
    version: `${version}`,
    context: { total: 0 },
    on: { add: { actions: assign({ total: ({ context }) => context['total'] + unit }) } },
    ...config,
  });

const scale =
  (factor: number): Migrate =>
  ({ context }) => ({ context: { total: context.total * factor } });

test('the steps of the guide run in order, and plan lists them', async () => {
  const fixture = await startWith(create(1), 'add');
  const { steps } = await deploy(fixture, create(3), upgrade);
  expect(steps).toMatchObject([{ what: 'migrate[2]' }, { what: 'migrate[3]' }]);
  expect(fixture.view('1').context).toEqual({ total: 100, notes: [] });
  await deploy(fixture, create(2), rollback);
  expect(fixture.view('1').context).toEqual({ total: 1, notes: [] });
});

test.each([
  ['an earlier version', 1],
  ['a later version without the step', 3],
])('%s does not run an actor that a step left equal', async (_, version) => {
  const fixture = await startWith(create(1));
  await deploy(fixture, create(2, 100), { migrate: { 2: scale(100) } });
  await fixture.send('1', { type: 'add' });
  const { waits } = await deploy(fixture, create(version));
  expect(waits).toMatchObject([{ what: expect.stringContaining("'2': { down") }]);
  expect(fixture.view('1')).toMatchObject({ status: 'waiting', context: { total: 100 } });
});

/** Stores an actor in cents, as a release that ran a `migrate` function did. */
async function startWithLineage(version: number, lineage: PersistedActor['lineage']) {
  const fixture = await startWith(create(version, 100), 'add');
  fixture.put('1', { ...(fixture.disk.get('1') as PersistedActor), lineage });
  return fixture;
}

const CONVERTED = [{ version: '1' }, { version: '2', changed: 'context' }] as const;

test.each<[number, MigrationSteps, string, number]>([
  [2, { 2: scale(100) }, 'active', 100],
  [3, { 2: scale(100), 3: scale(10) }, 'active', 1000],
  [3, { 3: scale(10) }, 'active', 1000],
  [3, { 2: { down: scale(0.01) } }, 'active', 1],
  [1, { 2: { down: scale(0.01) } }, 'active', 1],
  [1, { v2: { down: scale(0.01) } }, 'active', 1],
  [1, {}, 'waiting', 100],
])('steps take over from a function (%#)', async (version, migrate, status, total) => {
  for (const lineage of [CONVERTED, [{ version: '2', isNative: true }] as const]) {
    const fixture = await startWithLineage(2, lineage);
    await deploy(fixture, create(version), { migrate });
    expect(fixture.view('1')).toMatchObject({ status, context: { total } });
  }
});

test('a step skips an actor that a function converted before a rollback ran it', async () => {
  const fixture = await startWithLineage(1, [{ version: '2', isNative: true }]);
  await deploy(fixture, create(2), { migrate: { 2: scale(100) } });
  expect(fixture.view('1').context).toEqual({ total: 100 });
});

test('a rollback waits if a function converted an actor before its latest version', async () => {
  const fixture = await startWithLineage(3, [...CONVERTED, { version: '3' }]);
  await deploy(fixture, create(1));
  expect(fixture.view('1').status).toBe('waiting');
});

test.each<[string, number, MigrationSteps | undefined, object]>([
  ['waits for a module without steps', 1, undefined, { status: 'waiting' }],
  [
    'gets the down of a step that it skipped',
    4,
    { 2: { down: scale(0.01) } },
    { context: { total: 1 } },
  ],
])(
  'an actor that was idle while steps replaced a function %s',
  async (_, version, migrate, view) => {
    const fixture = await startWithLineage(3, [{ version: '3', isNative: true }]);
    await deploy(fixture, create(3, 100), { migrate: { 2: scale(100) } });
    await deploy(fixture, create(version), migrate && { migrate });
    expect(fixture.view('1')).toMatchObject(view);
  },
);

test('a step also names the renamed target of a running timer', async () => {
  const timed = (from: string, to: string) => ({
    initial: from,
    states: { [from]: { after: { 100: to } }, [to]: {} },
  });
  const fixture = await startWith(create(1, 1, timed('a', 'b')));
  const step: Migrate = ({ value, context }) => {
    context.total++;
    return { renamed: `${value}2`, context };
  };
  await deploy(fixture, create(2, 1, timed('a2', 'b2')), { migrate: { 2: step } });
  await fixture.pass(100);
  expect(fixture.view('1')).toMatchObject({ value: 'b2', context: { total: 1 } });
});

test('each step gets the state, the children, and the version that the previous one left', async () => {
  const inputs: unknown[] = [];
  const src = fromPromise(({ input }) => new Promise(() => inputs.push(input)));
  const invoking = (name: string) => inState(name, { invoke: { src, input: 'start' } });
  const step =
    (renamed: string): Migrate =>
    ({ value, version, children }) => ({
      renamed,
      children: children?.map((child) => ({
        ...child,
        input: `${child.input} ${value}${version}`,
      })),
    });
  const fixture = await startWith(create(1, 1, invoking('a')));
  await deploy(fixture, create(3, 1, invoking('c')), { migrate: { 2: step('b'), 3: step('c') } });
  expect([fixture.view('1').value, inputs]).toEqual(['c', ['start', 'start a1 b2']]);
});

test('a step overrides the renamed export', async () => {
  const fixture = await startWith(create(1, 1, inState('a')));
  const next = create(2, 1, { initial: 'b', states: { b: {}, c: {} } });
  await deploy(fixture, next, { renamed: { a: 'b' }, migrate: { 2: () => ({ renamed: 'c' }) } });
  expect(fixture.view('1').value).toBe('c');
});

test.each<[string, unknown]>([
  ['returned a promise', () => Promise.reject(new Error('No rates'))],
  ['returned the unknown field "total"', () => ({ total: 100 })],
  ['returned both', () => ({ value: 'a', renamed: 'b' })],
  ['threw: URI malformed', () => decodeURI('%')],
])('no step takes effect if one %s', async (message, step) => {
  const fixture = await startWith(create(1), 'add');
  await deploy(fixture, create(3), { migrate: { 2: scale(100), 3: step as Migrate } });
  expect(fixture.details('1')).toMatchObject({
    waits: expect.stringContaining(`migrate[3] ${message}`),
    context: { total: 1 },
  });
});

test.each<[string, object]>([
  ["'3' or higher", { 3: scale(1) }],
  ['Invalid key "2-cents"', { 1: scale(1), '2-cents': scale(1) }],
  ['Invalid migrate[2]', { 2: { up: scale(1), down: scale(1) } }],
])('startup fails with "%s"', (message, migrate) => {
  expect(() => validateSteps(create(2), { migrate: migrate as MigrationSteps })).toThrow(message);
});

const spread: Migrate = (actor) => ({ ...actor });
const renameTo =
  (renamed: string): Migrate =>
  () => ({ renamed });

test.each<MigrationSteps>([
  { 2: spread, 3: renameTo('b') },
  { 2: renameTo('b'), 3: spread },
])('a step that spreads its argument does not enter a renamed state (%#)', async (migrate) => {
  const fixture = await startWith(create(1, 1, inState('a')));
  await deploy(fixture, create(3, 1, inState('b', { entry: assign({ total: 1 }) })), { migrate });
  expect(fixture.view('1')).toMatchObject({ value: 'b', context: { total: 0 } });
});

test('the renames of two regions combine', async () => {
  const region = { initial: 'a', states: { a: {}, b: {} } };
  const config = { type: 'parallel', states: { card: region, mail: region } };
  const fixture = await startWith(create(1, 1, config));
  const migrate = { 2: renameTo('card.b'), 3: renameTo('mail.b') };
  await deploy(fixture, create(3, 1, config), { migrate });
  expect(fixture.view('1').value).toEqual({ card: 'b', mail: 'b' });
});

test('plan shows that a step under the old version number is skipped', async () => {
  const migrate = { 1: scale(100) };
  const { steps } = await deploy(await startWith(create(1)), create(2), { migrate });
  expect(steps).toMatchObject([{ what: expect.stringContaining('migrate[1] is skipped') }]);
});

test('a step that is added late converts only the actors of earlier versions', async () => {
  const fixture = await startWith(create(1), 'add');
  for (const version of [2, 3]) {
    await deploy(fixture, create(version, 0));
    await fixture.send('1', { type: 'add' });
  }
  await deploy(fixture, create(3, 100));
  await fixture.send('2', { type: 'add' });
  await deploy(fixture, create(3, 100), { migrate: { 2: scale(100) } });
  expect(['1', '2'].map((id) => fixture.view(id).context)).toEqual([
    { total: 100 },
    { total: 100 },
  ]);
});
