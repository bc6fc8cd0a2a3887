import { expect, test } from '@jest/globals';
import { fromPromise, raise, spawnChild } from 'xstate';
import type { Renamed } from '../../../src/actors/api/machine-module.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { createOrder, deploy } from '../../support/actors/deployments.ts';

/** The name that a version gives to each job. A job is the identity of a state, child, or event. */
type Names = Record<string, string>;
type Kind = 'states' | 'actors' | 'events';

const first: Names = { x: 'a', y: 'b', z: 'c' };
const edits: Record<string, Names[]> = {
  'a rename': [{ ...first, x: 'd' }],
  'a shift': [{ x: 'b', y: 'c', z: 'd' }],
  'a rotation': [{ x: 'b', y: 'c', z: 'a' }],
  'a shift in two deployments': [
    { ...first, z: 'd' },
    { x: 'b', y: 'c', z: 'd' },
  ],
};

function createVersion(kind: Kind, names: Names, extra: string, calls: string[]) {
  const map = (toEntry: (job: string, name: string) => [string, unknown]) =>
    Object.fromEntries(Object.entries(names).map(([job, name]) => toEntry(job, name)));
  const start = (name: string) =>
    ({
      states: name,
      actors: { actions: spawnChild(name) },
      events: { actions: raise({ type: name }, { delay: 9 }) },
    })[kind];
  const states = {
    cart: { on: map((job, name) => [job, start(name)]) },
    [extra]: {},
    ...(kind === 'states' && map((job, name) => [name, { on: { report: { actions: job } } }])),
  };
  const on = kind === 'events' ? map((job, name) => [name, { actions: job }]) : {};
  const actions = map((job) => [job, () => void calls.push(job)]);
  const run = (job: string) => fromPromise(() => (calls.push(job), new Promise(() => {})));
  const actors = kind === 'actors' ? map((job, name) => [name, run(job)]) : {};
  return createOrder({ initial: 'cart', states, on }, { actions, actors });
}

function listRenames(kind: Kind, from: Names, to: Names, jobs = Object.keys(to)): Renamed {
  const prefix = kind === 'states' ? '' : `${kind}.`;
  const changed = jobs.filter((job) => job in to && from[job] !== to[job]);
  return Object.fromEntries(changed.map((job) => [prefix + from[job], prefix + to[job]]));
}

const cases = (['states', 'actors', 'events'] as const).flatMap((kind) =>
  Object.keys(edits).flatMap((edit) =>
    ['xyz', 'x', 'y', 'z', 'xy', 'yz'].flatMap((reversed) =>
      ['first', 'last', 'both'].flatMap((creator) =>
        (reversed === 'xyz'
          ? ['nothing', 'the last version', 'the first version']
          : ['nothing']
        ).map((next) => ({ kind, edit, reversed, creator, next })),
      ),
    ),
  ),
);

test.each(cases)(
  '$kind keep their identity if a rollback of $edit reverses $reversed, with actors of $creator, before $next',
  async ({ kind, edit, reversed, creator, next }) => {
    const calls: string[] = [];
    const original = createVersion(kind, first, 'extra', calls);
    const fixture = new ActorHostFixture(original);
    const jobs = new Map<string, string>();
    const startActors = async (prefix: string) => {
      for (const type of Object.keys(first)) {
        jobs.set(prefix + type, type);
        await fixture.send(prefix + type, { type });
      }
    };
    // Without actors of the first version, the store discards it.
    if (creator !== 'last') await startActors('first');
    let [names, machine, renamed] = [first, original, {}];
    for (const [index, edited] of edits[edit]!.entries()) {
      renamed = listRenames(kind, names, edited);
      [names, machine] = [edited, createVersion(kind, edited, `extra${index}`, calls)];
      await deploy(fixture, machine, { renamed });
    }
    if (creator !== 'first') await startActors('last');

    const deployments = [[original, listRenames(kind, names, first, [...reversed])] as const];
    if (next === 'the last version') deployments.push([machine, renamed]);
    if (next === 'the first version') deployments.push([original, {}]);
    for (const [version, entries] of deployments) {
      calls.length = 0;
      await deploy(fixture, version, { renamed: entries });
    }
    const active = [...jobs].filter(([id]) => fixture.view(id).status === 'active');
    if (kind === 'states') for (const [id] of active) await fixture.send(id, { type: 'report' });
    await fixture.pass(9);
    const sort = (list: string[]) => (kind === 'states' ? list : list.toSorted());
    expect(sort(calls)).toEqual(sort(active.map(([, job]) => job)));
    const mayWait = reversed !== 'xyz' || next === 'the first version';
    expect(active).toEqual(mayWait ? active : [...jobs]);
  },
);

test.each([true, false])(
  'a rollback maps a new state that took an old name, if the version is stored: %s',
  async (isStored) => {
    const original = createVersion('states', { x: 'a' }, 'extra', []);
    const fixture = new ActorHostFixture(original);
    if (isStored) await fixture.start('idle');
    const later = createVersion('states', { x: 'b', y: 'a' }, 'extra', []);
    await deploy(fixture, later, { renamed: { a: 'b' } });
    for (const type of ['x', 'y']) await fixture.send(type, { type });
    await deploy(fixture, original, { renamed: { b: 'a', a: 'cart' } });
    expect(['x', 'y'].map((id) => fixture.view(id))).toMatchObject([
      { status: 'active', value: 'a' },
      { status: 'active', value: 'cart' },
    ]);
  },
);

const inlineCases = (['timers', 'invocations'] as const).flatMap((kind) =>
  ['first', 'last', 'both'].map((creator) => ({ kind, creator })),
);

test.each(inlineCases)(
  'inline $kind keep their identity if a rollback reverses a shift, with actors of $creator',
  async ({ kind, creator }) => {
    const calls: string[] = [];
    const hang = () => new Promise(() => {});
    const [x, y] = [() => (calls.push('x'), hang()), () => (calls.push('y'), hang())];
    const create = (a: string, b: string) => {
      const busy = {
        timers: { after: { [a]: { actions: x }, [b]: { actions: y } } },
        invocations: {
          invoke: [x, y].map((run, at) => ({ id: [a, b][at], src: fromPromise(run) })),
        },
      }[kind];
      return createOrder({ initial: 'busy', states: { busy } });
    };
    const list = kind === 'timers' ? 'busy.after' : 'busy.invoke';
    const toEntries = (...pairs: string[]) =>
      Object.fromEntries(pairs.map(([from, to]) => [`${list}.${from}`, `${list}.${to}`]));
    const fixture = new ActorHostFixture(create('5', '6'));
    if (creator !== 'last') await fixture.start('first');
    await deploy(fixture, create('6', '7'), { renamed: toEntries('56', '67') });
    if (creator !== 'first') await fixture.start('last');
    calls.length = 0;
    await deploy(fixture, create('5', '6'), { renamed: toEntries('65', '76') });
    await fixture.pass(9);
    expect(calls.toSorted().join('')).toBe(creator === 'both' ? 'xxyy' : 'xy');
  },
);

test.each(['first', 'last', 'both'])(
  'edited inline spawns keep their identity if a rollback reverses a shift, with actors of %s',
  async (creator) => {
    const calls: string[] = [];
    const run = (job: string) => (calls.push(job), new Promise(() => {}));
    const create = (state: string, ...jobs: (() => Promise<unknown>)[]) => {
      const entry = jobs.map((job, index) => spawnChild(fromPromise(job), { id: `${index}` }));
      return createOrder({ entry, initial: state, states: { [state]: {} } });
    };
    const toEntries = (...pairs: string[]) =>
      Object.fromEntries(
        pairs.map(([from, to]) => [`machine.entry.${from}.src`, `machine.entry.${to}.src`]),
      );
    const original = create(
      'a',
      () => run('x'),
      () => run('y'),
    );
    const later = create(
      'b',
      () => run('w'),
      () => run(`x`.trim()),
      () => run(`y`.trim()),
    );
    const fixture = new ActorHostFixture(original);
    if (creator !== 'last') await fixture.start('first');
    await deploy(fixture, later, { renamed: { a: 'b', ...toEntries('01', '12') } });
    if (creator !== 'first') await fixture.start('last');
    calls.length = 0;
    const renamed = { b: 'a', 'machine.entry.0.src': null, ...toEntries('10', '21') };
    await deploy(fixture, original, { renamed });
    expect(calls.toSorted().join('')).toBe(creator === 'both' ? 'xxyy' : 'xy');
  },
);
