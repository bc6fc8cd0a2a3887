import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, fromCallback, fromPromise, raise, setup } from 'xstate';

const DAY = 86_400_000;

test('waitFor skips ahead in simulated time, and times out if the actor stops changing', async () => {
  const src = fromPromise(() => new Promise((resolve) => setTimeout(resolve, 3 * DAY)));
  const states = {
    planted: { after: { [40 * DAY]: 'grown' } },
    grown: { invoke: { src, onDone: 'eaten' } },
    eaten: {},
  };
  const trees = startActors(createMachine({ id: 'tree', initial: 'planted', states }));
  const { beganAt = '' } = await trees.start('1').then(() => trees.get('1'));
  const daysUntil = async (state: keyof typeof states) => {
    await trees.waitFor('1', state);
    return (Date.parse((await trees.get('1')).changedAt as string) - Date.parse(beganAt)) / DAY;
  };
  expect(await daysUntil('grown')).toBeCloseTo(40);
  expect(await daysUntil('eaten')).toBeCloseTo(43);
  await expect(trees.waitFor('1', 'planted')).rejects.toThrow('did not change in 30 days');
});

test('startActors accepts a machine module, and restart upgrades to a new version', async () => {
  const createVersion = (state: string, version = '2') => {
    const states = { cart: { on: { pay: state } }, [state]: {} };
    return createMachine({ id: 'order', version, initial: 'cart', states });
  };
  const migrate = { 2: () => ({ value: 'charging' }) };
  const orders = startActors({ default: createVersion('paying', '1'), createOn: 'PUT' });
  await expect(orders.send('1', { type: 'pay' })).rejects.toThrow('create the actor with PUT');
  await orders.start('1');
  await orders.send('1', { type: 'pay' });
  await orders.restart({ default: createVersion('charging'), migrate });
  expect(await orders.get('1')).toMatchObject({ value: 'charging', status: 'active' });
  await orders.restart();
  expect(await orders.get('1')).toMatchObject({ value: 'charging', status: 'active' });
  await orders.restart({ default: createVersion('billing'), migrate });
  expect(orders.logs.at(-1)).toContain('return a state from a new migration step');
  await expect(orders.send('1', { type: 'pay' })).rejects.toThrow(
    'return a state from a new migration step',
  );

  const other = createMachine({ id: 'invoice' });
  await expect(orders.restart(other)).rejects.toThrow(
    'Cannot upgrade machine "order" to "invoice"',
  );
  expect(() => startActors({} as typeof other)).toThrow('Invalid machine. Pass an XState machine');
});

const failing: [string, () => void][] = [
  ['a timer', () => void setTimeout(fail, 50)],
  ['an interval', () => void setInterval(fail, 50)],
  ['a setImmediate callback', () => void setImmediate(fail)],
  ['a timer in a timer', () => void setTimeout(() => setTimeout(fail, 5), 5)],
  ['a timer after a promise', () => void Promise.resolve().then(() => setTimeout(fail, 5))],
  ['a promise that is not awaited', () => void Promise.reject(new Error('no signal'))],
  ['a promise in a timer', () => void setTimeout(async () => fail(), 5)],
];

function fail(): never {
  throw new Error('no signal');
}

test.each(failing)(
  'an uncaught error in %s triggers onError of the callback actor that caused it',
  async (_, run) => {
    const watch = fromCallback(run);
    const states = {
      moving: { invoke: { src: 'watch', onError: 'lost' } },
      lost: { on: { find: 'moving' } },
    } as const;
    const machine = setup({ actors: { watch } });
    const parcels = startActors(machine.createMachine({ id: 'parcel', initial: 'moving', states }));
    await parcels.start('1');
    await parcels.pass(1000);
    await parcels.send('1', { type: 'find' });
    await parcels.pass(1000);
    expect(await parcels.get('1')).toMatchObject({ value: 'lost', status: 'active' });
  },
);

test('limits apply to the promises of child machines at any depth', async () => {
  let [running, maxRunning] = [0, 0];
  const call = fromPromise(async () => {
    maxRunning = Math.max(maxRunning, ++running);
    await new Promise((resolve) => setTimeout(resolve, 1000));
    running--;
  });
  const parcel = setup({ actors: { call } }).createMachine({
    id: 'parcel',
    invoke: { src: 'call' },
  });
  const box = createMachine({ id: 'box', invoke: { src: parcel } });
  const order = setup({ actors: { box } }).createMachine({ id: 'order', invoke: { src: 'box' } });
  const orders = startActors({ default: order, limits: { call: { concurrency: 2 } } });
  for (let id = 0; id < 6; id++) await orders.start(`${id}`);
  await orders.pass(10_000);
  expect([running, maxRunning]).toEqual([0, 2]);
  expect(() => startActors({ default: order, limits: { cal: {} } })).toThrow(
    'Actors in setup({ actors }): box, call',
  );
});

test('an idempotency key from a deleted actor is not applied to a new actor with the same ID', async () => {
  const add = { actions: assign({ count: ({ context }: any) => context.count + 1 }) } as any;
  const baskets = startActors(createMachine({ id: 'basket', context: { count: 0 }, on: { add } }));
  const send = (id: string) => baskets.send(id, { type: 'add' }, { key: 'one' });
  for (const id of ['1', '2']) {
    await send(id);
    expect(await send(id)).toMatchObject({ taken: true, context: { count: 1 } });
    for (const isGone of [false, true]) expect(await baskets.end(id)).toEqual({ isGone });
  }
  await expect(send('1')).rejects.toThrow('actor "1" has since been deleted');
  await baskets.start('1');
  await baskets.restart();
  await expect(send('1')).rejects.toThrow(
    'actor "1" has since been replaced by a new actor with the same ID',
  );
  expect(await baskets.get('1')).toMatchObject({ context: { count: 0 } });
  expect(await baskets.send('1', { type: 'add' }, { key: 'two' })).toMatchObject({ taken: true });
});

test('waitFor skips ahead to a timer although another timer has an infinite delay', async () => {
  const machine = setup({ delays: { never: Infinity } }).createMachine({
    id: 'offer',
    initial: 'open',
    states: {
      open: { after: { never: 'withdrawn', [90 * DAY]: 'expired' } },
      withdrawn: {},
      expired: {},
    },
  });
  const offers = startActors(machine);
  await offers.start('1');
  expect(await offers.waitFor('1', 'expired')).toMatchObject({ value: 'expired' });
});

/** Records the time of its creation, and bills at the start of the next month. */
const invoice = setup({
  delays: { monthEnd: () => new Date().setUTCMonth(new Date().getUTCMonth() + 1, 1) - Date.now() },
}).createMachine({
  id: 'invoice',
  context: () => ({ createdAt: new Date().toISOString() }),
  initial: 'open',
  states: { open: { after: { monthEnd: 'billed' } }, billed: {} },
});

test.each([new Date('2028-02-28T12:00:00.001Z'), Date.UTC(1999, 11, 30), 0])(
  'the clock of startActors starts at the startTime %p, and continues after a restart',
  async (startTime) => {
    const invoices = startActors(invoice, { startTime });
    const { context } = await invoices.start('1');
    expect(context).toEqual({ createdAt: new Date(startTime).toISOString() });
    await invoices.restart();
    await invoices.waitFor('1', 'billed');
    const billedAt = new Date((await invoices.get('1')).changedAt as string);
    const nextMonth = (new Date(startTime).getUTCMonth() + 1) % 12;
    expect([billedAt.getUTCMonth(), billedAt.getUTCDate()]).toEqual([nextMonth, 1]);
  },
);

test('a startTime applies to several machines, and leaves the exports of a module in effect', async () => {
  const startTime = new Date('2030-01-31');
  const { a, b } = startActors({ a: invoice, b: createMachine({ id: 'b' }) }, { startTime });
  await b.pass(DAY);
  expect((await a.start('1')).context.createdAt).toBe('2030-02-01T00:00:00.000Z');
  const machine = createMachine({ on: { pay: {} } });
  for (const orders of [
    startActors({ default: machine, createOn: 'PUT' }, { startTime }),
    startActors(machine, { createOn: 'PUT', startTime }),
  ])
    await expect(orders.send('1', { type: 'pay' })).rejects.toThrow('create the actor with PUT');
});

test('the clock of startActors starts on January 1, 2026, by default', async () => {
  const { context } = await startActors(invoice).start('1');
  expect(context.createdAt).toMatch(/^2026-01-01T00:00:00\./);
});

test.each([new Date(NaN), Infinity, -1, '2030-01-31', null])(
  'startActors rejects the startTime %p',
  (startTime) => {
    expect(() => startActors(invoice, { startTime } as never)).toThrow('Invalid startTime');
  },
);

test.each([3, 5, 8])(
  '%i overlapping sends keep their order while the node starts',
  async (count) => {
    const actions = assign(({ context, event }: any) => ({ line: [...context.line, event.place] }));
    const queues = startActors(
      createMachine({ context: { line: [] }, on: { join: { actions } } } as never),
    );
    const line = Array.from({ length: count }, (_, place) => place);
    for (const id of ['started', 'restarted']) {
      await Promise.all(line.map((place) => queues.send(id, { type: 'join', place })));
      expect((await queues.get(id)).context).toEqual({ line });
      await queues.restart();
    }
  },
);

test('machines that start in one call generate different random IDs, also after a restart', async () => {
  const create = (id: string) =>
    createMachine({ id, context: () => ({ ids: [crypto.randomUUID(), Math.random()] }) });
  const machines = startActors({ a: create('a'), b: create('b'), c: create('c') });
  const ids: unknown[] = [];
  for (const id of ['before', 'after']) {
    for (const actors of Object.values(machines)) ids.push(...(await actors.start(id)).context.ids);
    await machines.a.restart();
  }
  expect(new Set(ids).size).toBe(12);
});

test('startAt leaves the initial states of the machine alone', async () => {
  const two = { entry: raise({ type: 'reset' }), on: { reset: '#a' } };
  const states = { a: { id: 'a', initial: 'one', states: { one: {}, two } }, b: {} };
  const actors = startActors(createMachine({ initial: 'b', states }));
  const { value } = await actors.startAt('1', { value: { a: 'two' }, context: {} });
  expect(value).toEqual({ a: 'one' });
});
