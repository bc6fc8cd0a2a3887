import { afterEach, expect, jest, test } from '@jest/globals';
import { type AnyStateMachine, assign, fromPromise, setup } from 'xstate';
import type { Renamed } from '../../../src/actors/api/machine-module.ts';
import { deployments } from '../../support/actors/random-edits.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

const DAY = 86_400_000;
const migrationDirectory = '../../../src/actors/migration';

/**
 * One version of the machine: its state names, and the promises and timers of its initial state.
 */
interface Version {
  names: { shop: string; open: string; closing: string };
  promises: { name: string; id?: string | undefined }[];
  timers: { name: string; days: number }[];
  hasRegion: boolean;
}

/** Two versions of the machine, and the `renamed` export of the newer version. */
interface Upgrade {
  old: Version;
  next: Version;
  renamed: Renamed;
  /** Whether the actor moves to the `paused` state before the upgrade. */
  isPaused: boolean;
}

const PROMISES = ['p0', 'p1', 'p2', 'p3'];
const TIMERS = ['t0', 't1', 't2', 't3'];

const upgrades: fc.Arbitrary<Upgrade> = fc
  .record({
    old: fc.record({
      promises: fc.shuffledSubarray(PROMISES, { maxLength: 3 }),
      timers: fc.shuffledSubarray(TIMERS, { maxLength: 3 }),
    }),
    order: fc.shuffledSubarray(PROMISES, { minLength: PROMISES.length }),
    isNew: fc.array(fc.boolean(), { minLength: 8, maxLength: 8 }),
    ids: fc.array(fc.option(fc.constantFrom('a', 'b', 'c', 'd')), { minLength: 8, maxLength: 8 }),
    days: fc.shuffledSubarray([1, 2, 3, 4, 5, 6, 7, 8], { minLength: 8 }),
    isRenamed: fc.tuple(fc.boolean(), fc.boolean(), fc.boolean()),
    hasRegion: fc.boolean(),
    isPaused: fc.boolean(),
  })
  .map(({ old, order, isNew, ids, days, isRenamed, hasRegion, isPaused }) => {
    const usedIds = new Set<string>();
    const pickId = (index: number) => {
      const id = ids[index] ?? undefined;
      return id === undefined || usedIds.has(id) ? undefined : (usedIds.add(id), id);
    };
    const before = old.promises.map((name, index) => ({ name, id: pickId(index) }));
    usedIds.clear();
    const after = order
      .filter((name, index) => old.promises.includes(name) || isNew[index])
      .map((name, index) => ({ name, id: pickId(index + 4) }));
    const names = { shop: 'shop', open: 'open', closing: 'closing' };
    const [shop, open, closing] = isRenamed;
    const next = {
      shop: shop ? 'store' : 'shop',
      open: open ? 'free' : 'open',
      closing: closing ? 'ending' : 'closing',
    };
    return {
      old: {
        names,
        promises: before,
        timers: old.timers.map((name, index) => ({ name, days: days[index] as number })),
        hasRegion: false,
      },
      next: {
        names: next,
        promises: after,
        timers: TIMERS.flatMap((name, index) =>
          old.timers.includes(name) || isNew[index + 4]
            ? [{ name, days: days[index + 4] as number }]
            : [],
        ),
        hasRegion,
      },
      renamed: {
        ...(shop && { 'main.shop': 'main.store' }),
        ...(open && { 'main.shop.open': `main.${next.shop}.free` }),
        ...(closing && { 'main.shop.closing': `main.${next.shop}.ending` }),
      },
      isPaused,
    };
  });

/** The function that resolves each running promise, by name. */
const running = new Map<string, () => void>();
const actors = Object.fromEntries(
  [...PROMISES, 'extra'].map((name) => [
    name,
    fromPromise(() => new Promise((resolve) => running.set(name, () => resolve(name)))),
  ]),
);

function createVersion({ names, promises, timers, hasRegion }: Version): AnyStateMachine {
  const note = (name: string) => ({ type: 'note', params: { name } });
  const run = (name: string, id?: string) => ({ src: name, id, onDone: { actions: note(name) } });
  const { shop, open, closing } = names;
  const implementations = {
    actors,
    actions: {
      note: assign(({ context, event }: any, { name }: any) => ({
        notes: [...context.notes, `${name}${event.output ? `: ${event.output}` : ''}`],
      })),
    },
  };
  const extra = { initial: 'on', states: { on: { invoke: run('extra') } } };
  return setup(implementations as never).createMachine({
    id: 'order',
    context: { notes: [] },
    type: 'parallel',
    states: {
      main: {
        initial: shop,
        states: {
          [shop]: {
            initial: open,
            on: { pause: 'paused' },
            states: {
              [open]: {
                on: { close: closing },
                invoke: promises.map(({ name, id }) => run(name, id)),
                after: Object.fromEntries(
                  timers.map(({ name, days }) => [days * DAY, { actions: note(name) }]),
                ),
              },
              [closing]: {},
              last: { type: 'history' },
            },
          },
          paused: { on: { resume: `${shop}.last` } },
        },
      },
      ...(hasRegion && { extra }),
    },
  } as never) as unknown as AnyStateMachine;
}

/**
 * Returns whether an actor keeps its promises, timers, and history when it migrates to the next
 * version.
 */
async function migratesCorrectly({ old, next, renamed, isPaused }: Upgrade): Promise<boolean> {
  const { ActorHostFixture, flushPromises } =
    await import('../../support/actors/actor-host-fixture.ts');
  running.clear();
  const fixture = new ActorHostFixture(createVersion(old));
  await fixture.start('7');
  for (const type of isPaused ? ['close', 'pause'] : []) await fixture.send('7', { type });
  running.clear();
  fixture.machine = createVersion(next);
  fixture.module = { renamed };
  fixture.restart();
  await flushPromises();
  if (isPaused) await fixture.send('7', { type: 'resume' });
  for (const resolve of running.values()) {
    resolve();
    await flushPromises();
  }
  for (let day = 0; day < 10; day++) await fixture.pass(DAY);
  const { value, context } = fixture.view('7') as any;
  const due = old.timers.toSorted((a, b) => a.days - b.days).map(({ name }) => name);
  const promises = old.promises.map(({ name }) => `${name}: ${name}`);
  const expected = [
    ...(isPaused ? [] : [...promises, ...due]),
    ...(next.hasRegion ? ['extra: extra'] : []),
  ];
  const { notes } = context as { notes: string[] };
  const isInOrder =
    notes.filter((note) => due.includes(note)).join() === (isPaused ? '' : due.join());
  const { shop, closing, open } = next.names;
  return (
    fixture.logs.length === 0 &&
    isInOrder &&
    notes.toSorted().join() === expected.toSorted().join() &&
    value.main[shop] === (isPaused ? closing : open)
  );
}

const check = async (numRuns: number) => {
  const { failed, counterexample, errorInstance } = await fc.check(
    fc.asyncProperty(upgrades, async (upgrade) => migratesCorrectly(upgrade)),
    { numRuns, endOnFailure: true },
  );
  return { failed, counterexample, errorInstance };
};

afterEach(() => {
  jest.resetModules();
});

test('migration preserves promises, timers, and history across additions, reordering, renames, and changed delays', async () => {
  expect(await check(runs(100, 3000))).toMatchObject({ failed: false });
}, 600_000);

/** An exception doesn't count, because it can come from a mock that no longer fits its caller. */
const wrongResult = {
  errorInstance: expect.objectContaining({ message: 'Property failed by returning false' }),
};

const pairByPosition = (_: string, olds: unknown[], news: unknown[]) =>
  new Map(olds.slice(0, news.length).map((old, index) => [old, { next: news[index] }]));

test.each<[string, string, object]>([
  ['matches only by position', 'outline/pair-elements.ts', { pairElements: pairByPosition }],
  [
    'drops the history value',
    'snapshot/migrate-history-value.ts',
    { migrateHistoryValue: () => ({}) },
  ],
  ['does not enter new regions', '../system/enter-states.ts', { enterStates: () => {} }],
])(
  'the migration property detects an injected bug that %s',
  async (_, file, overrides) => {
    expect(await withBug(file, overrides, () => check(500))).toMatchObject(wrongResult);
  },
  600_000,
);

test.each<[string, string, object]>([
  ['matches only by position', 'outline/pair-elements.ts', { pairElements: pairByPosition }],
  ['applies late entries to every actor', 'versions/entry-scopes.ts', { findEntryScope: () => {} }],
  ['stores no digests of actions', 'snapshot/inline-code.ts', { describeInlineCode: () => [] }],
])(
  'random edits reveal an injected bug that %s',
  async (_, file, overrides) => {
    const result = await withBug(file, overrides, async () => {
      const { runDeployment } = await import('../../support/actors/run-deployment.ts');
      const property = fc.asyncProperty(deployments, async (deployment) => {
        // An actor that waits for good isn't the wrong result that this test looks for.
        const { actual, expected } = await runDeployment(deployment).catch((): any => ({}));
        return `${actual}` === `${expected}`;
      });
      return fc.check(property, { numRuns: 3000, endOnFailure: true });
    });
    expect(result).toMatchObject(wrongResult);
  },
  600_000,
);

/** Replaces exports of a file in the migration directory for the modules that `run` imports. */
async function withBug<T>(file: string, overrides: object, run: () => Promise<T>): Promise<T> {
  const path = `${migrationDirectory}/${file}`;
  const original = (await import(path)) as object;
  // A renamed export would otherwise leave the bug uninjected.
  expect(Object.keys(original)).toEqual(expect.arrayContaining(Object.keys(overrides)));
  jest.resetModules();
  jest.unstable_mockModule(path, () => ({ ...original, ...overrides }));
  try {
    return await run();
  } finally {
    jest.unstable_unmockModule(path);
  }
}
