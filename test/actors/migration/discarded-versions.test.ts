import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { fromPromise, raise, spawnChild } from 'xstate';
import type { Renamed } from '../../../src/actors/api/machine-module.ts';
import { listVersionsToRegister } from '../../../src/actors/migration/versions/marker-version.ts';
import { serializeMachineVersion } from '../../../src/actors/migration/versions/versions.ts';
import { getUsedVersions, registerChartVersion } from '../../../src/actors/store/charts.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { createOrder, deploy } from '../../support/actors/deployments.ts';
import { runs } from '../../support/runs.ts';

/*
 * A job is the identity of a state, timer, invocation, child, or event. It is hidden in a closure, so
 * no outline shows it. Work that started as one job must never reach the code of another.
 */

const PREFIXES = {
  states: '',
  timers: 'busy.after.',
  invocations: 'busy.invoke.',
  actors: 'actors.',
  events: 'events.',
};
type Kind = keyof typeof PREFIXES;
const KINDS = Object.keys(PREFIXES) as Kind[];

/** `names` has the name of each job. `label` is an unrelated state that tells the versions apart. */
type Release = { names: string[]; renamed: Record<string, string>; label: string };

/** Job N is due after N + 1 ms, so the time shows which timer fires. */
const MAX_JOBS = 4;

function startService(kind: Kind, first: Release) {
  const calls: { started: number; reached: number }[] = [];
  const actors: [id: string, job: number][] = [];
  let elapsedMs = 0;

  const createVersion = ({ names, label }: Release) => {
    const map = (toValue: (job: number, name: string) => unknown) =>
      Object.fromEntries(names.map((name, job) => [name, toValue(job, name)]));
    const report = (reached: number) => ({
      actions: ({ event }: any) =>
        void calls.push({ started: event.job ?? elapsedMs - 1, reached }),
    });
    const run = (reached: number) =>
      fromPromise<never, number>(({ input }) => {
        calls.push({ started: input, reached });
        return new Promise(() => {});
      });
    const starts = names.map((name, job) => [
      `start${job}`,
      {
        states: name,
        timers: 'busy',
        invocations: 'busy',
        actors: { actions: spawnChild(name, { input: job }) },
        events: { actions: raise({ type: name, job }, { delay: 1 }) },
      }[kind],
    ]);
    const getInput = (job: number) => () => job;
    const invoke = names.map((id, job) => ({ id, src: run(job), input: getInput(job) }));
    const states = {
      cart: { on: Object.fromEntries(starts) },
      busy: {
        ...(kind === 'timers' && { after: map(report) }),
        ...(kind === 'invocations' && { invoke }),
      },
      [label]: {},
      ...(kind === 'states' && map((job) => ({ on: { ask: report(job) } }))),
    };
    return createOrder(
      { initial: 'cart', states, on: kind === 'events' ? map(report) : {} },
      { actors: kind === 'actors' ? map(run) : {}, delays: map((job) => job + 1) },
    );
  };

  const fixture = new ActorHostFixture(createVersion(first));
  const listWaiting = () => actors.filter(([id]) => fixture.view(id).status !== 'active');
  return {
    fixture,
    createVersion,
    listWaiting,
    async deploy(release: Release, extra: Release['renamed'] = {}) {
      const entries = Object.entries({ ...release.renamed, ...extra });
      const renamed: Renamed = Object.fromEntries(
        entries.map((entry) => entry.map((name) => PREFIXES[kind] + name)),
      );
      return deploy(fixture, createVersion(release), { renamed });
    },
    async startActors({ names }: Release) {
      for (const job of names.keys()) {
        const id = `${actors.length}`;
        actors.push([id, job]);
        await fixture.send(id, { type: `start${job}` });
      }
    },
    /** Lets all work that can continue reach its code, and returns the work that reached another job. */
    async listWrongCalls() {
      const waiting = listWaiting();
      for (const actor of kind === 'states' ? actors : [])
        if (!waiting.includes(actor))
          await fixture.send(actor[0], { type: 'ask', job: actor[1] } as never);
      while (elapsedMs++ < MAX_JOBS) await fixture.pass(1);
      expect(calls.length).toBeGreaterThanOrEqual(actors.length - waiting.length);
      return calls.filter(({ started, reached }) => started !== reached);
    },
  };
}

const listRenames = (from: Release, names: string[]) =>
  Object.fromEntries(
    from.names.flatMap((old, job) =>
      job in names && names[job] !== old ? [[old, names[job]!]] : [],
    ),
  );

const createRelease = (label: string, names: string, renamed = {}): Release => ({
  names: [...names],
  renamed,
  label,
});
const original = createRelease('v1', 'ab');
const shifted = createRelease('v2', 'bc', { a: 'b', b: 'c' });
const cleaned = createRelease('v3', 'bc');

test.each(KINDS)(
  '%s wait after a rollback past a version without the entries, until the entries are reversed',
  async (kind) => {
    const service = startService(kind, original);
    for (const release of [shifted, cleaned]) await service.deploy(release);
    await service.startActors(cleaned);
    const { waits } = await service.deploy(original);
    expect(waits.map(({ what }) => what).join()).toContain(
      `'${PREFIXES[kind]}b': '${PREFIXES[kind]}a'`,
    );
    expect(service.listWaiting()).toHaveLength(2);
    await service.startActors(original);
    await service.deploy(original, { b: 'a', c: 'b' });
    expect([service.listWaiting(), await service.listWrongCalls()]).toEqual([[], []]);
  },
);

test.each(KINDS.flatMap((kind) => ['v2', 'v3'].map((label) => ({ kind, label }))))(
  '$kind are not renamed twice by a rollback from $label to a version with entries',
  async ({ kind, label }) => {
    const service = startService(kind, original);
    for (const release of [shifted, { ...cleaned, label }]) await service.deploy(release);
    await service.startActors(cleaned);
    const { waits } = await service.deploy(shifted);
    expect(waits[0]?.what).toContain(`'${PREFIXES[kind]}b': '${PREFIXES[kind]}b'`);
    await service.deploy(shifted, { b: 'b' });
    expect([service.listWaiting(), await service.listWrongCalls()]).toEqual([[], []]);
  },
);

test.each(KINDS)('%s keep waiting if a later version renames the reused name', async (kind) => {
  const service = startService(kind, original);
  await service.deploy(shifted);
  await service.startActors(shifted);
  await service.deploy(original);
  await service.deploy(createRelease('v4', 'ad', { b: 'd' }));
  expect(service.listWaiting()).toHaveLength(2);
  await service.deploy(original, { b: 'a', c: 'b' });
  expect([service.listWaiting(), await service.listWrongCalls()]).toEqual([[], []]);
});

test('an actor with a missing name waits for a version that gives the name to its own state', async () => {
  const service = startService('states', original);
  const later = createRelease('v2', 'ac', { b: 'c' });
  await service.deploy(later);
  await service.startActors(later);
  await service.deploy(original);
  await service.deploy(createRelease('v3', 'cb', { a: 'c' }));
  expect(service.listWaiting()).toEqual([['1', 1]]);
  await service.deploy(createRelease('v4', 'ac', { b: 'c', c: 'a' }));
  expect(await service.listWrongCalls()).toEqual([]);
});

test('an actor that waits after a rollback continues in a corrected version with the same rename', async () => {
  const service = startService('states', original);
  const later = createRelease('v2', 'ac', { b: 'c' });
  await service.deploy(later);
  await service.startActors(later);
  await service.deploy(original);
  expect(service.listWaiting()).toEqual([['1', 1]]);
  await service.deploy({ ...later, label: 'v3' });
  expect([service.listWaiting(), await service.listWrongCalls()]).toEqual([[], []]);
});

test.each(KINDS)(
  '%s continue after the removal of an entry that a failed deployment omitted',
  async (kind) => {
    const service = startService(kind, original);
    const unmapped = createRelease('v2', 'ac');
    for (const release of [unmapped, original]) await service.deploy(release);
    await service.deploy(unmapped, { b: 'c' });
    await service.startActors(unmapped);
    await service.deploy(unmapped);
    expect([service.listWaiting(), await service.listWrongCalls()]).toEqual([[], []]);
  },
);

test('the records survive a change of leader between a marker and its version', async () => {
  const service = startService('states', original);
  for (const release of [shifted, cleaned]) await service.deploy(release);
  const { state } = service.fixture;
  const version = serializeMachineVersion(service.createVersion(original));
  const [marker] = listVersionsToRegister(state.charts, version);
  const charts = registerChartVersion(state.charts, marker!, getUsedVersions(state.actors));
  service.fixture.state = { ...state, charts };
  await service.deploy(original);
  await service.startActors(original);
  await service.deploy(createRelease('v4', 'ab'));
  await service.deploy(cleaned);
  expect(await service.listWrongCalls()).toEqual([]);
});

const reused = createRelease('v3', 'ba');

test.each(KINDS.flatMap((kind) => ['v1', 'edited'].map((label) => ({ kind, label }))))(
  '$kind with a reused name wait for a rollback to $label after 60 deployments',
  async ({ kind, label }) => {
    const service = startService(kind, createRelease('v1', 'a'));
    await service.deploy(createRelease('v2', 'b', { a: 'b' }));
    for (let index = 3; index < 60; index++)
      await service.deploy({ ...reused, label: `v${index}` });
    await service.startActors(reused);
    await service.deploy(reused);
    expect(service.listWaiting()).toEqual([]);
    await service.deploy(createRelease(label, 'a'));
    expect([service.listWaiting().length, await service.listWrongCalls()]).toEqual([2, []]);
  },
);

test('deployments after the rollback of a plain rename block no actor', async () => {
  const service = startService('states', original);
  await service.deploy(createRelease('v2', 'ac', { b: 'c' }));
  await service.deploy(original);
  await service.startActors(original);
  for (const label of ['v3', 'v4']) await service.deploy({ ...original, label });
  expect(service.listWaiting()).toEqual([]);
});

test('a name stays reused if fcb17e24 recorded its origin', async () => {
  const service = startService('states', reused);
  const { state } = service.fixture;
  const past =
    '[{"id":"w","structure":"v","renamed":{},"origins":{}},{"id":"x","structure":"y","renamed":{},"origins":{"a":"a#z","b":"a"}}]';
  service.fixture.state = { ...state, charts: { ...state.charts!, past } };
  await service.startActors(reused);
  await service.deploy(createRelease('v4', 'ba'));
  expect(service.listWaiting()).toEqual([]);
  await service.deploy(createRelease('v1', 'a'));
  expect(service.listWaiting()).toHaveLength(2);
});

const steps = fc.array(
  fc.record({
    action: fc.constantFrom('rename', 'rename', 'add', 'edit', 'rollback', 'rollback'),
    names: fc.shuffledSubarray([...'abcde'], { minLength: MAX_JOBS }),
    keepsEntries: fc.boolean(),
    target: fc.nat(9),
    reverses: fc.boolean(),
    isEdited: fc.boolean(),
    // Few versions have actors, so the store discards most of them.
    startsActors: fc.constantFrom(false, false, true),
  }),
  { minLength: 2, maxLength: 7 },
);

test.each(KINDS)(
  '%s never change their meaning in a history of renames and rollbacks',
  async (kind) => {
    let [discardedTargets, waits] = [0, 0];
    await fc.assert(
      fc.asyncProperty(steps, fc.context(), async (history, context) => {
        const releases = [original];
        const removed = new Map<string, number>();
        const service = startService(kind, original);
        let [running, mayWait, hasDropped] = [original, false, false];
        for (const step of history) {
          const label = `v${releases.length + 1}`;
          let next = releases[step.target % releases.length]!;
          let entries = step.reverses ? listRenames(running, next.names) : {};
          if (step.action !== 'rollback') {
            const free = step.names.filter((name) => !running.names.includes(name));
            const names = {
              rename: step.names.slice(0, running.names.length),
              add: [...running.names, ...free.slice(0, 1)].slice(0, MAX_JOBS),
              edit: running.names,
            }[step.action];
            // Each branch of the history adds its own jobs, which would otherwise share a number.
            if (names.length > running.names.length && running !== releases.at(-1)) continue;
            entries = listRenames(running, names);
            next = { names, label, renamed: step.keepsEntries ? running.renamed : {} };
          }
          // An entry that stays in the module isn't applied again.
          const isStale = ([old, name]: [string, string]) =>
            running.renamed[old] === name || next.renamed[old] === name;
          if (Object.entries(entries).some(isStale)) continue;
          // For a timer or invocation, a new value in a rollback corrects the target's entry.
          const isCorrection = Object.keys(entries).some((old) => old in next.renamed);
          if (isCorrection && step.action === 'rollback' && PREFIXES[kind].startsWith('busy'))
            continue;
          // New code that takes over the name of a waiting job is an edit. A rollback can leave a job
          // without an entry if it removes the job, or if a version in between dropped entries.
          if (next.names.some((name, job) => (removed.get(name) ?? job) !== job)) continue;
          for (const release of releases) {
            for (const [job, name] of release.names.entries()) {
              const isLost = !(job in next.names) || hasDropped;
              if (step.action === 'rollback' && isLost && !next.names.includes(name))
                removed.set(name, job);
            }
          }
          hasDropped ||=
            step.action !== 'rollback' &&
            !step.keepsEntries &&
            Object.keys(running.renamed).length > 0;
          const stored = Object.values(service.fixture.state.charts!.all);
          if (step.action === 'rollback')
            discardedTargets += Number(!stored.some(({ chart }) => chart.includes(next.label)));
          mayWait ||= step.action === 'rollback' || !step.keepsEntries;
          running = { ...next, renamed: { ...next.renamed, ...entries } };
          if (step.action !== 'rollback') releases.push(running);
          else if (step.isEdited) running.label += 'edited';
          context.log(
            `${running.label} ${running.names} ${Object.entries(running.renamed).join(' ')} ${step.startsActors}`,
          );
          await service.deploy(running);
          if (step.startsActors) await service.startActors(running);
        }
        waits += service.listWaiting().length;
        expect(mayWait ? [] : service.listWaiting()).toEqual([]);
        expect(await service.listWrongCalls()).toEqual([]);
      }),
      { numRuns: runs(60, 1500) },
    );
    expect(Math.min(discardedTargets, waits)).toBeGreaterThan(0);
  },
  300_000,
);
