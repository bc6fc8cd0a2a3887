import { describe, expect, test } from '@jest/globals';
import { assign, fromPromise, fromTransition, sendTo, spawnChild } from 'xstate';
import { createOrder, deploy, inState, startWith } from '../../support/actors/deployments.ts';

const spawn = (logic: unknown, id: string, systemId?: string) =>
  spawnChild(logic as never, { id, systemId } as never);

test.each(['pending', 'active'])(
  "a parent's entry leaves an inline child whose first state is now %s in that state",
  async (childState) => {
    const create = (name: string, initial: string) => {
      const license = createOrder({
        id: 'license',
        initial,
        states: { [initial]: {}, active: {} },
      });
      return createOrder({ entry: spawn(license, 'license'), ...inState(name) });
    };
    const fixture = await startWith(create('pending', 'pending'));
    await deploy(fixture, create('active', childState), { renamed: { pending: 'active' } });
    expect(fixture.snapshot('1')).toMatchObject({
      value: 'active',
      children: { license: { snapshot: { value: childState } } },
    });
  },
);

const wrap = (name: string, state: object = {}) => ({
  initial: 'paying',
  states: { paying: {}, [name]: state },
});

test('an entry for a new child state blocks an actor whose own child state is gone', async () => {
  const fixture = await startWith(createOrder(inState('busy', inState('idle'))));
  const renamed = { busy: 'busy.packing' };
  await deploy(fixture, createOrder(inState('busy', wrap('packing'))), { renamed });
  expect(fixture.details('1').waits).toContain('busy.idle');
});

describe("a parent's entry for a new child state", () => {
  const create = (name: string, own: object, child = own) =>
    createOrder({
      entry: spawn(createOrder(inState(name, child)), 'part'),
      ...inState(name, own),
    });
  const renamed = { busy: 'busy.packing' };
  const [nested, inner] = [wrap('packing'), inState('box')];
  const deep = wrap('packing', inner);

  test.each<[string, object[], object[], unknown]>([
    ['applies to an inline child that gains the same states', [{}], [nested], { busy: 'packing' }],
    ['moves the states below it', [inner], [deep], { busy: { packing: 'box' } }],
    ['skips an inline child that already had them', [{}, nested], [nested], { busy: 'paying' }],
    ['skips an inline child that stays the same', [{}], [nested, {}], 'busy'],
  ])('%s', async (_, [own = {}, child], [nextOwn = {}, nextChild], value) => {
    const fixture = await startWith(create('busy', own, child));
    const { waits } = await deploy(fixture, create('busy', nextOwn, nextChild), { renamed });
    expect(waits).toEqual([]);
    expect(fixture.snapshot('1').children?.['part']?.snapshot.value).toEqual(value);
  });

  test('applies to an inline child that skipped an earlier rename', async () => {
    const fixture = await startWith(create('working', {}));
    const module = { renamed: { working: 'busy' } };
    Object.assign(fixture, { machine: create('busy', {}), module }).restart(true);
    await deploy(fixture, create('busy', nested), { renamed });
    expect(fixture.snapshot('1').children?.['part']?.snapshot.value).toEqual({ busy: 'packing' });
  });
});

const counter = fromTransition((count: number) => count + 1, 0);

test.each([
  ['renames it', ['old', 'b'], ['a', 'b'], ['first', 'second']],
  ['exchanges two', ['b', 'a'], ['a', 'b'], ['first', 'second']],
  ['wants one that is taken', ['b', 'a'], ['a', undefined], ['second', 'first']],
])(
  'a running invocation has the right systemId after a deployment that %s',
  async (_, old, next, ids) => {
    const read = assign(({ system }) => ({ ids: ['a', 'b'].map((name) => system.get(name)?.id) }));
    const create = ([first, second]: unknown[]) =>
      createOrder(
        {
          invoke: { id: 'first', src: 'counter', systemId: first },
          initial: 'open',
          states: {
            inactive: { invoke: { id: 'second', src: 'counter', systemId: 'unused' } },
            open: { invoke: { id: 'second', src: 'counter', systemId: second } },
          },
          on: { read: { actions: read } },
        },
        { actors: { counter } },
      );
    const fixture = await startWith(create(old));
    await deploy(fixture, create(next));
    expect(await fixture.send('1', { type: 'read' })).toMatchObject({ context: { ids } });
  },
);

test('a running invocation gets the onSnapshot that a deployment adds', async () => {
  const on = { add: { actions: sendTo('counter', { type: 'add' }) } };
  const create = (options = {}) =>
    createOrder({ invoke: { id: 'counter', src: counter, ...options }, on });
  const fixture = await startWith(create(), 'add');
  const actions = assign(({ event }) => ({ count: event['snapshot'].context }));
  await deploy(fixture, create({ onSnapshot: { actions } }));
  expect(await fixture.send('1', { type: 'add' })).toMatchObject({ context: { count: 2 } });
});

/** Creates a machine that finishes in the state `last` after 1 ms. */
const createParcel = (last: string, config = {}) =>
  createOrder({
    id: 'parcel',
    context: { weight: 5 },
    initial: 'sent',
    states: { sent: { tags: 'moving', after: { 1: last } }, [last]: { type: 'final' } },
    ...config,
  });

const invoking = { invoke: { src: counter, systemId: 'counter' } };
const [ARRIVED, SENT] = ['actors.parcel.arrived', 'actors.parcel.sent'];

describe.each([
  ['with', 'first'],
  ['without', undefined],
])('a finished child %s an ID', (_, id) => {
  test.each<[string, object, Record<string, string>, string]>([
    [
      'renames its state',
      { parcel: createParcel('home') },
      { [ARRIVED]: 'actors.parcel.home' },
      'home',
    ],
    [
      'exchanges its states',
      {
        parcel: createOrder({
          initial: 'arrived',
          states: { arrived: {}, sent: { type: 'final' } },
        }),
      },
      { [ARRIVED]: SENT, [SENT]: ARRIVED },
      'sent',
    ],
    ['removes its state', { parcel: createParcel('home', invoking) }, {}, 'arrived'],
    ['removes its invocation', { parcel: createParcel('arrived') }, {}, 'arrived'],
    ['removes its machine', {}, {}, 'arrived'],
  ])('stays readable after a deployment that %s', async (_edit, nextActors, renamed, state) => {
    const read = assign(({ context }) => {
      const last = context['parcel'].getSnapshot();
      return {
        seen: [last.status, last.context.weight, last.matches(state), last.hasTag('moving')],
      };
    });
    const create = (actors: object) =>
      createOrder(
        {
          context: (args: any) => ({ parcel: args.spawn('parcel', { id }) }),
          on: { read: { actions: read } },
        },
        { actors },
      );
    const fixture = await startWith(create({ parcel: createParcel('arrived', invoking) }));
    await fixture.pass(1);
    for (let restarts = 0; restarts < 2; restarts++) {
      expect(await deploy(fixture, create(nextActors), { renamed })).toMatchObject({
        unchanged: 1,
      });
      await fixture.send('1', { type: 'read' });
      expect(fixture.view('1').context).toMatchObject({ seen: ['done', 5, true, false] });
    }
  });
});

test('a finished actor ignores events after its final state and its invocation are removed', async () => {
  const fixture = await startWith(createParcel('arrived', invoking));
  await fixture.pass(1);
  await deploy(fixture, createParcel('home'));
  expect(await fixture.send('1', { type: 'any' })).toMatchObject({
    taken: false,
    status: 'done',
    value: 'arrived',
    context: { weight: 5 },
  });
});

test('a restart does not register the descendants of a finished child', async () => {
  const parcel = createParcel('arrived', invoking);
  const on = { again: { actions: spawn(parcel, 'second') } };
  const fixture = await startWith(createOrder({ entry: spawn(parcel, 'first'), on }));
  await fixture.pass(1);
  await fixture.send('1', { type: 'again' });
  fixture.restart();
  await fixture.pass(1);
  expect(fixture.snapshot('1').children?.['second']?.snapshot.status).toBe('done');
});

test('a restored finished child is discarded when another child takes its ID', async () => {
  const actions = spawn(
    fromPromise(async () => 1),
    'sync',
  );
  const fixture = await startWith(createOrder({ on: { sync: { actions } } }), 'sync');
  fixture.restart();
  await fixture.send('1', { type: 'sync' });
  expect(Object.keys(fixture.snapshot('1').children ?? {})).toEqual(['sync']);
});

test('a recursive child follows the renames of its machine', async () => {
  const create = (name: string) => {
    const mount = createOrder({ id: 'mount', invoke: { id: 'sub', src: 'folder' } });
    const add = { actions: [spawn('folder', 'sub'), spawn('mount', 'mount')] };
    const folder = createOrder(inState(name, { on: { add } }));
    Object.assign(folder.implementations.actors, { folder, mount });
    Object.assign(mount.implementations.actors, { folder });
    return folder;
  };
  const fixture = await startWith(create('open'), 'add');
  const { waits } = await deploy(fixture, create('shared'), { renamed: { open: 'shared' } });
  const sub = { snapshot: { value: 'shared' } };
  expect(waits).toEqual([]);
  expect(fixture.snapshot('1').children).toMatchObject({
    sub,
    mount: { snapshot: { children: { sub } } },
  });
});

test("a step's new name for the root leaves its recursive children alone", async () => {
  const create = (version: string) => {
    const on = { add: { actions: spawn('folder', 'sub') } };
    const folder = createOrder({ version, on, initial: 'open', states: { open: {}, locked: {} } });
    return folder.provide({ actors: { folder } });
  };
  const fixture = await startWith(create('1'), 'add');
  await deploy(fixture, create('2'), { migrate: { 2: () => ({ renamed: 'locked' }) } });
  expect(fixture.snapshot('1')).toMatchObject({
    value: 'locked',
    children: { sub: { snapshot: { value: 'open' } } },
  });
});
