import { describe, expect, test } from '@jest/globals';
import { type AnyStateMachine, setup } from 'xstate';
import type { Renamed } from '../../../src/actors/api/machine-module.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

/** The email that each delay sends. */
type Schedule = Record<number, string>;
const EMAILS = ['first', 'second', 'third', 'other'];

/** Formats entries for the timers of the state `open`. */
const toEntries = (delays: Record<number, number | null>, state = 'open'): Renamed =>
  Object.fromEntries(
    Object.entries(delays).map(([old, next]) => [
      `open.after.${old}`,
      next === null ? null : `${state}.after.${next}`,
    ]),
  );

/** @param isNamed whether the timers have named actions, instead of functions that one helper creates */
function createService(first: Schedule, isNamed = false) {
  const sent: string[] = [];
  const send = (email: string) => (args: any) =>
    void sent.push(`${args.self.id}: ${email} at ${fixture.now}`);
  const create = (schedule: Schedule, { state = 'open', on = {} } = {}) => {
    const timers = Object.entries(schedule).map(([delay, email]) => [
      delay,
      { actions: isNamed ? email : send(email) },
    ]);
    const actions = Object.fromEntries(EMAILS.map((email) => [email, send(email)]));
    const states = { [state]: { after: Object.fromEntries(timers) } };
    return setup({ actions }).createMachine({
      id: 'invoice',
      initial: state,
      on,
      states,
    }) as AnyStateMachine;
  };
  const fixture: ActorHostFixture = new ActorHostFixture(create(first));
  return {
    start: (id: string) => fixture.start(id),
    waits: (id: string) => fixture.view(id).waits,
    /** Deploys a version, and restarts it once, so that the store removes unused versions. */
    async deploy(schedule: Schedule, renamed: Renamed = {}, options = {}) {
      Object.assign(fixture, { machine: create(schedule, options), module: { renamed } });
      for (const _ of ['deploy', 'restart']) {
        fixture.restart();
        await fixture.pass(0);
      }
    },
    /** Fires all timers, and returns the emails of each actor. */
    async finish() {
      while (fixture.now < 30) await fixture.pass(1);
      return sent.toSorted();
    },
  };
}

const [V1, V2, V3] = [
  { 3: 'first', 7: 'second' },
  { 7: 'first', 14: 'second' },
  { 14: 'first', 21: 'second' },
];
const SHIFT = toEntries({ 3: 7, 7: 14 });
const OLD = ['old: first at 3', 'old: second at 7'];
const NEW = ['new: first at 7', 'new: second at 14'];

describe.each([
  ['lookalikes', false],
  ['named actions', true],
])('for timers with %s', (_, isNamed) => {
  async function deployWithoutEntries() {
    const service = createService(V1, isNamed);
    await service.start('old');
    await service.deploy(V2);
    await service.start('new');
    return service;
  }

  test.each<[string, Renamed, object]>([
    ['alone', SHIFT, {}],
    ['with an unrelated edit', SHIFT, { on: { ping: {} } }],
    [
      'with a new name for the state',
      { open: 'unpaid', ...toEntries({ 3: 7, 7: 14 }, 'unpaid') },
      { state: 'unpaid' },
    ],
  ])(
    'late entries that are deployed %s move only the timers of earlier actors',
    async (_name, renamed, options) => {
      const service = await deployWithoutEntries();
      await service.deploy(V2, renamed, options);
      expect(await service.finish()).toEqual([...NEW, ...OLD]);
    },
  );

  test('late entries that follow an unrelated deployment move only the timers of earlier actors', async () => {
    const service = await deployWithoutEntries();
    await service.deploy(V2, {}, { on: { ping: {} } });
    await service.deploy(V2, SHIFT, { on: { ping: {} } });
    expect(await service.finish()).toEqual([...NEW, ...OLD]);
  });

  test('late entries that are deployed one at a time do not chain', async () => {
    const service = await deployWithoutEntries();
    await service.deploy(V2, toEntries({ 3: 7 }));
    await service.deploy(V2, SHIFT);
    expect(await service.finish()).toEqual([...NEW, ...OLD]);
  });

  test('late entries move no timer if no earlier actor is left', async () => {
    const service = createService(V1, isNamed);
    await service.deploy(V2);
    await service.start('new');
    await service.deploy(V2, SHIFT);
    expect(await service.finish()).toEqual(NEW);
  });

  test('removing late entries again moves no timer back', async () => {
    const service = await deployWithoutEntries();
    await service.deploy(V2, SHIFT);
    await service.deploy(V2);
    expect((await service.finish()).slice(0, 2)).toEqual(NEW);
  });

  test('a late entry with null discards only the timers of earlier actors', async () => {
    const service = createService({ 7: 'first' }, isNamed);
    await service.start('old');
    await service.deploy({ 7: 'other', 9: 'third' });
    await service.start('new');
    await service.deploy({ 7: 'other', 9: 'third' }, toEntries({ 7: null }));
    expect(await service.finish()).toEqual(['new: other at 7', 'new: third at 9']);
  });

  test('entries that shift delays in two deployments each apply once', async () => {
    const service = createService(V1, isNamed);
    await service.start('old');
    await service.deploy(V2, SHIFT);
    await service.start('new');
    await service.deploy(V3, toEntries({ 3: 7, 7: 14, 14: 21 }));
    expect(await service.finish()).toEqual([...NEW, ...OLD]);
  });

  test('a rollback reverses entries that shift delays', async () => {
    const service = createService(V1, isNamed);
    await service.start('old');
    await service.deploy(V2, SHIFT);
    await service.start('new');
    await service.deploy(V1);
    expect(await service.finish()).toEqual([...NEW, ...OLD]);
  });
});

test('late entries that are deployed with a new timer move only the timers of earlier actors', async () => {
  const service = createService(V1, true);
  await service.start('old');
  await service.deploy(V2);
  await service.start('new');
  await service.deploy({ ...V2, 21: 'third' }, SHIFT);
  expect(await service.finish()).toEqual([...NEW, ...OLD]);
});

test('a timer that an entry has mapped follows its action through a later deployment', async () => {
  const service = createService(V1, true);
  await service.start('old');
  await service.deploy(V2, SHIFT);
  await service.deploy(V3, SHIFT);
  expect(await service.finish()).toEqual(OLD);
});

test('after a rollback over several versions, an actor waits for the reverse entry', async () => {
  const service = createService(V1);
  await service.deploy(V1, { open: 'unpaid' }, { state: 'unpaid' });
  await service.start('old');
  await service.deploy(V1, { open: 'unpaid' }, { state: 'unpaid', on: { ping: {} } });
  await service.deploy(V1);
  expect(service.waits('old')).toContain("renamed = { 'unpaid': 'open' }");
  await service.deploy(V1, { unpaid: 'open' });
  expect(await service.finish()).toEqual(OLD);
});

test('a late entry corrects an earlier one for an actor that still waits', async () => {
  const service = createService({ ...V1, 9: 'third' });
  const next = { ...V2, 21: 'third' };
  await service.start('old');
  await service.deploy(next);
  await service.deploy(next, toEntries({ 3: 14 }));
  expect(service.waits('old')).toBeDefined();
  await service.deploy(next, toEntries({ 3: 7, 7: 14, 9: 21 }));
  expect(await service.finish()).toEqual([...OLD, 'old: third at 9']);
});

test('reverse entries that are added after a rollback move only the timers of the later version', async () => {
  const service = createService(V1);
  await service.start('old');
  await service.deploy(V2);
  await service.start('new');
  await service.deploy(V1);
  expect(service.waits('new')).toContain(
    "{ 'open.after.7': 'open.after.3', 'open.after.14': 'open.after.7' }",
  );
  await service.deploy(V1, toEntries({ 7: 3, 14: 7 }));
  expect(await service.finish()).toEqual([...NEW, ...OLD]);
});

test.each<[string, Schedule, Renamed, string[]]>([
  ['exchange lookalikes', { 7: 'second', 14: 'first' }, toEntries({ 7: 14, 14: 7 }), NEW],
  [
    'discard a replaced lookalike',
    { 7: 'other', 14: 'second' },
    toEntries({ 7: null }),
    NEW.slice(1),
  ],
])(
  'entries that %s apply although the outline is unchanged',
  async (_, schedule, renamed, expected) => {
    const service = createService(V1);
    await service.deploy(V2);
    await service.start('new');
    await service.deploy(schedule, renamed);
    expect(await service.finish()).toEqual(expected);
  },
);

test('an actor that needs an entry from an earlier deployment again is told another key for it', async () => {
  const service = createService({ 3: 'first', 7: 'second', 14: 'third' });
  const renamed = toEntries({ 3: 7, 7: 14, 14: 21 });
  await service.deploy({ ...V2, 21: 'third' }, renamed);
  await service.start('new');
  const next = { ...V3, 28: 'third' };
  await service.deploy(next, renamed);
  const entries =
    "{ 'open.after.0': 'open.after.14', 'open.after.1': 'open.after.21', 'open.after.21': 'open.after.28' }";
  expect(service.waits('new')).toContain(entries);
  await service.deploy(next, { ...renamed, ...JSON.parse(entries.replaceAll("'", '"')) });
  expect(await service.finish()).toEqual([...NEW, 'new: third at 21']);
});
