import { expect, jest, test } from '@jest/globals';
import { assign, fromTransition, raise, spawnChild } from 'xstate';
import { createOrder, deploy, inState, startWith } from '../../support/actors/deployments.ts';

const hang = () => new Promise(() => {});
const createSender = (actions: object) =>
  createOrder({ entry: Object.keys(actions)[0] }, { actions });
const [FAX, EMAIL] = ['machine.actions.fax', 'machine.actions.email'];

test.each<[string, string[], Record<string, string | null>, number]>([
  ['follows renamed', ['email'], { [FAX]: EMAIL }, 1],
  ['is found under an alias', ['email', 'fax'], {}, 1],
  ['is dropped silently if renamed removes it', ['email'], { [FAX]: null }, 0],
])('an interrupted named action %s', async (_, names, renamed, calls) => {
  const email = jest.fn();
  const fixture = await startWith(createSender({ fax: hang }));
  const next = createSender(Object.fromEntries(names.map((name) => [name, email])));
  const { discards } = await deploy(fixture, next, { renamed });
  expect([email.mock.calls.length, discards, fixture.logs]).toEqual([calls, undefined, []]);
});

test.each(['old', 'new'])(
  'an entry can name the action of a renamed child by its %s path',
  async (name) => {
    const email = jest.fn();
    const create = (src: string, actions: object) =>
      createOrder({ invoke: { src } }, { actors: { [src]: createSender(actions) } });
    const fixture = await startWith(create('old', { fax: hang }));
    const renamed = {
      'actors.old': 'actors.new',
      [`machine.actors.${name}.actions.fax`]: 'machine.actors.new.actions.email',
    };
    await deploy(fixture, create('new', { email }), { renamed });
    expect(email).toHaveBeenCalledTimes(1);
  },
);

test.each([
  ['is gone', { email: hang }],
  ['has become an assignment', { fax: assign({}) }],
])('an interrupted action that %s makes its actor wait until it is mapped', async (_, actions) => {
  const fixture = await startWith(createSender({ fax: hang }));
  const { waits } = await deploy(fixture, createSender(actions));
  expect(waits).toMatchObject([{ what: expect.stringContaining(`the unfinished action ${FAX}`) }]);
  expect(fixture.view('1').status).toBe('waiting');
  await deploy(fixture, fixture.machine, { renamed: { [FAX]: null } });
  expect(fixture.view('1').status).toBe('active');
});

test('plan reports an actor that matches the new version but cannot be restored', async () => {
  const logic = fromTransition((state) => state, {});
  const create = (store: object) =>
    createOrder({ invoke: { src: 'store' } }, { actors: { store } });
  const restoreSnapshot = () => {
    throw new Error('Unknown format');
  };
  const { waits } = await deploy(
    await startWith(create(logic)),
    create({ ...logic, restoreSnapshot }),
  );
  expect(waits).toMatchObject([{ what: expect.stringContaining('"store": Unknown format') }]);
});

const migrate = { 2: () => ({ value: 'new' }) };

test('an actor that a step moves keeps its session ID and its interrupted action', async () => {
  const create = (name: string, fax: (args: any) => unknown) => {
    const on = { pay: { actions: 'fax' }, sent: { actions: assign({ isSent: true }) } };
    return createOrder({ ...inState(name), on }, { actions: { fax } });
  };
  const fixture = await startWith(create('old', hang), 'pay');
  const { sessionId } = fixture.snapshot('1');
  const next = create('new', ({ self }) => self.send({ type: 'sent' }));
  await deploy(fixture, next, { migrate: { 2: () => ({ value: 'new', context: { cents: 1 } }) } });
  expect(fixture.snapshot('1')).toMatchObject({
    sessionId,
    value: 'new',
    context: { isSent: true },
  });
  expect(fixture.logs).toEqual([]);
});

test('an interrupted action can still read a child that a step discards', async () => {
  const wallet = createOrder({ context: { cents: 5 }, ...inState('open') });
  const context = ({ spawn }: any) => ({ wallet: spawn('wallet') });
  const create = (name: string, fax: (args: any) => unknown) =>
    createOrder(
      { context, ...inState(name), on: { pay: { actions: 'fax' } } },
      { actions: { fax }, actors: { wallet } },
    );
  const seen: unknown[] = [];
  const next = create('new', (args) => {
    const snapshot = args.context.wallet.getSnapshot();
    seen.push([snapshot.status, snapshot.context.cents, snapshot.matches('open')]);
    return hang();
  });
  const fixture = await startWith(create('old', hang), 'pay');
  await deploy(fixture, next, { migrate });
  await deploy(fixture, next, { migrate });
  const expected = ['stopped', 5, true];
  expect(seen).toEqual([expected, expected]);
});

test('plan and the log name the work that ends when a step moves an actor', async () => {
  const actors = { wallet: createOrder({}), meter: createOrder({}) };
  const entry = [spawnChild('wallet'), raise({ type: 'remind' }, { delay: 9 })];
  const old = createOrder(inState('old', { entry, invoke: { src: 'meter' }, on: { remind: {} } }), {
    actors,
  });
  const fixture = await startWith(old);
  const { discards } = await deploy(fixture, createOrder(inState('new'), { actors }), { migrate });
  const expected = ['"wallet"', '"remind"'].map((name) => expect.stringContaining(name));
  expect([discards?.map(({ what }) => what), fixture.logs]).toEqual([expected, expected]);
});

test('a finished child in the context keeps its machine when a step moves its parent', async () => {
  const parcel = createOrder(inState('home', { type: 'final', tags: 'safe' }));
  const context = ({ spawn }: any) => ({ parcel: spawn('parcel') });
  const create = (name: string) =>
    createOrder({ context, ...inState(name) }, { actors: { parcel } });
  const fixture = await startWith(create('old'));
  await deploy(fixture, create('new'), { migrate });
  expect((fixture.snapshot('1').context as any).parcel.getSnapshot().hasTag('safe')).toBe(true);
});

test('a retry that a step redirects skips the failed action, and plan lists it', async () => {
  const fax = jest.fn(hang);
  const create = (name: string) =>
    createOrder({ ...inState(name), on: { pay: { actions: 'fax' } } }, { actions: { fax } });
  const fixture = await startWith(create('old'), 'pay');
  fax.mockImplementation(() => {
    throw new Error('No fax number');
  });
  await deploy(fixture, fixture.machine);
  const { discards } = await deploy(fixture, create('new'), { migrate });
  await fixture.retry('1');
  expect(fixture.view('1')).toMatchObject({ status: 'active', value: 'new' });
  expect(discards).toMatchObject([{ what: expect.stringContaining(`${FAX} of a failed actor`) }]);
});
