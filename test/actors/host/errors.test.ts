import { expect, jest, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { startActors } from 'maelstate/testing';
import {
  type AnyStateMachine,
  assign,
  createActor,
  createMachine,
  forwardTo,
  fromCallback,
  fromPromise,
  sendTo,
  spawnChild,
} from 'xstate';
import declinedPayment from '../../examples/declined-payment.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { allowTestRequests } from '../../support/actors/allow-test-requests.ts';

allowTestRequests();

const decline = { type: 'decline' };
const fail = () => {
  throw new Error('declined');
};

const createPayment = (declined: object): AnyStateMachine =>
  createMachine({
    initial: 'pending',
    states: { pending: { on: { decline: 'declined' } }, declined },
  });

const createParent = (src: AnyStateMachine, handlesError = true): AnyStateMachine =>
  createMachine({
    initial: 'paying',
    states: {
      paying: {
        invoke: { id: 'child', src, onDone: 'paid', ...(handlesError && { onError: 'unpaid' }) },
        on: { decline: { actions: forwardTo('child') } },
      },
      paid: {},
      unpaid: {},
    },
  });

async function run(machine: AnyStateMachine) {
  const fixture = new ActorHostFixture(machine);
  await fixture.send('a', decline);
  return fixture;
}

test.each([
  ['one action', fail],
  ['two actions', [fail, () => {}, fail]],
])('the error of %s reaches the same ancestor as in XState', async (_, entry) => {
  for (const handlers of [[true], [false], [false, true], [true, false], [false, false]]) {
    const machine = handlers.reduce(createParent, createPayment({ entry }));
    const plain = createActor(machine);
    plain.subscribe({ error: () => {} });
    plain.start().send(decline);
    const { value, status } = plain.getSnapshot();
    expect((await run(machine)).view('a')).toMatchObject({ value, status });
  }
});

test.each(['atomic', 'final'])(
  'a retry repeats exactly the actions that threw in a state of type %s',
  async (type) => {
    for (let mask = 1; mask < 16; mask++) {
      const throws = [1, 2, 4, 8].map((bit) => (mask & bit) > 0);
      const entry = throws.map((isBroken) =>
        isBroken ? jest.fn().mockImplementationOnce(fail) : jest.fn(),
      );
      const fixture = await run(createPayment({ type, entry }));
      await fixture.pass(48 * 3_600_000);
      expect(fixture.view('a')).toMatchObject({ status: 'error', error: 'declined' });
      await fixture.retry('a');
      expect(fixture.view('a').status).toBe(type === 'final' ? 'done' : 'active');
      expect(entry.map(({ mock }) => mock.calls.length)).toEqual(
        throws.map((isBroken) => (isBroken ? 2 : 1)),
      );
    }
  },
);

test.each(['atomic', 'final'])(
  'a retry runs the corrected code of an inline action in a state of type %s',
  async (type) => {
    const fixture = await run(createPayment({ type, entry: () => fail() }));
    const fixed = jest.fn();
    fixture.machine = createPayment({ type, entry: () => fixed() });
    fixture.restart();
    await fixture.retry('a');
    expect(fixed).toHaveBeenCalledTimes(1);
  },
);

test('an action of a finished child fails the actor, and a throw within the step takes onError', async () => {
  const fixture = await run(createParent(createPayment({ type: 'final', entry: fail })));
  expect(fixture.view('a')).toMatchObject({ value: 'paid', status: 'error' });
  expect((await run(createParent(declinedPayment))).view('a').value).toBe('unpaid');
});

test('an async action that rejects fails its actor after later events, and a retry repeats it', async () => {
  const calls: { resolve(value?: unknown): void; reject(error: Error): void }[] = [];
  const entry = () => new Promise((resolve, reject) => calls.push({ resolve, reject }));
  const states = { paid: { entry, on: { ship: 'shipped' } }, shipped: {} };
  const fixture = new ActorHostFixture(createMachine({ initial: 'paid', states }));
  await fixture.send('a', { type: 'ship' });
  calls[0]!.reject(new Error('down'));
  await fixture.pass(0);
  expect(fixture.view('a')).toMatchObject({ status: 'error', error: 'down' });
  await fixture.retry('a');
  calls[1]!.resolve();
  await fixture.pass(0);
  fixture.restart();
  await fixture.pass(0);
  expect([fixture.view('a').status, fixture.view('a').value, calls.length]).toEqual([
    'active',
    'shipped',
    2,
  ]);
});

test('the rejection of an action spares a new actor with the same ID', async () => {
  const rejects: ((error: Error) => void)[] = [];
  const entry = () => new Promise((_, reject) => rejects.push(reject));
  const fixture = new ActorHostFixture(createMachine({ entry }));
  await fixture.start('a');
  for (const _ of ['stop', 'delete']) await fixture.end('a');
  await fixture.start('a');
  rejects[0]!(new Error('down'));
  await fixture.pass(0);
  expect(fixture.view('a').status).toBe('active');
});

test.each(
  [new RangeError(), undefined, null, {}].flatMap((thrown) =>
    ['on', 'always'].map((kind) => ({ thrown, kind })),
  ),
)('a rejection names the $kind guard that throws $thrown', async ({ thrown, kind }) => {
  const isPaid = () => {
    throw thrown;
  };
  const guarded = { guard: 'isPaid', target: 'paid' };
  const states = {
    cart: { on: { pay: kind === 'on' ? guarded : 'checking' } },
    checking: { always: guarded },
    paid: {},
  };
  const config = { id: 'order', initial: 'cart', states };
  const fixture = new ActorHostFixture(createMachine(config, { guards: { isPaid } }));
  const message = await fixture.send('a', { type: 'pay' }).then(String, String);
  expect(message).toMatch(
    kind === 'on' ? /'isPaid'.*'order.cart':\n\w/ : /'isPaid'.*'order.checking'/,
  );
  expect(message.includes('RangeError')).toBe(thrown instanceof Error);
});

test.each(['crash', 'shutdown'])(
  'an action that a %s interrupts fails its child machine under the next owner',
  async (kind) => {
    const fixture = new ActorHostFixture(createParent(createPayment({ entry: fail })));
    if (kind === 'crash') fixture.crashAfterNextWrite();
    else fixture.isShuttingDown = true;
    void fixture.send('a', decline);
    await fixture.pass(0);
    expect(fixture.view('a').value).toBe(kind === 'crash' ? 'unpaid' : 'paying');
    fixture.restart();
    await fixture.pass(0);
    expect(fixture.view('a').value).toBe('unpaid');
  },
);

test('an event is rejected without using its key if an overdue timer fails the actor first', async () => {
  const actions = jest.fn().mockImplementationOnce(fail);
  const machine = createMachine({ after: { 5: { actions } }, on: { decline: { actions } } });
  const fixture = new ActorHostFixture(machine);
  await fixture.start('a');
  fixture.stall(10);
  for (let attempt = 0; attempt < 2; attempt++)
    await expect(fixture.send('a', decline, 'key')).rejects.toMatchObject({
      code: 14,
      isDefinite: true,
    });
  await fixture.retry('a');
  expect(await fixture.send('a', decline, 'key')).toMatchObject({ taken: true });
});

test.each<[string, object]>([
  ['a promise', { invoke: { src: 'promise' } }],
  ['a callback', { invoke: { src: 'callback' } }],
  ['an action', { entry: 'send' }],
  ['a promise that XState no longer lists', { entry: [spawnChild('promise'), spawnChild('idle')] }],
])('a result of %s that cannot be stored fails the actor until a retry', async (_, state) => {
  const load = jest.fn((): unknown => 25).mockReturnValueOnce(new WeakMap());
  const store = { actions: assign(({ event }) => ({ total: event['output'] })) };
  const machine = createPayment({ ...state, on: { '*': store } }).provide({
    actions: { send: ({ self }: any) => self.send({ type: 'loaded', output: load() }) },
    actors: {
      promise: fromPromise(async () => load()),
      callback: fromCallback(({ sendBack }) => {
        sendBack({ type: 'loaded', output: load() });
        return () => {};
      }),
      idle: fromCallback(() => {}),
    },
  });
  const fixture = await run(machine);
  expect(fixture.view('a').error).toContain('context.total');
  await fixture.retry('a');
  expect(fixture.view('a')).toMatchObject({ status: 'active', context: { total: 25 } });
});

test.each([
  ['order.paid', true],
  ['order', true],
  ['orders.paid', false],
])('whether order.* admits %s is %s for clients and actors', async (type, isAdmitted) => {
  const { sender, stock } = startActors({
    sender: createMachine({ entry: sendTo(actorRef('stock', 'a'), { type }) }),
    stock: createMachine({ on: { 'order.*': { actions: () => {} } } }),
  });
  await stock.start('a');
  await sender.start('a');
  await sender.pass(1000);
  const code = await stock.send('a', { type }).then(
    () => undefined,
    (error) => error.code,
  );
  const { length } = await sender.undelivered({ status: 'refused' });
  expect([code, length]).toEqual(isAdmitted ? [undefined, 0] : [12, 1]);
});

test('an audit reproduces the failure of an action', async () => {
  const fixture = new ActorHostFixture(createPayment({ entry: fail }));
  await fixture.host.serve({ type: 'start', id: 'a', hasJournal: true });
  await fixture.send('a', decline);
  expect(await fixture.host.serve({ type: 'audit', id: 'a' })).toMatchObject({
    replayed: { status: 'error', error: 'declined' },
  });
});

test.each([
  ['a job', 'job', false],
  ['a job that then succeeds', 'once', false],
  ['an action', 'action', false],
  ['an action', 'action', true],
])(
  'after %s fails the actor (%s), a retry leaves one worker (cleanup: %s)',
  async (_, cause, hasCleanup) => {
    const workers = new Set<(event: any) => void>();
    const src = fromCallback(({ sendBack }) => {
      workers.add(sendBack);
      return hasCleanup ? () => workers.delete(sendBack) : undefined;
    });
    let isBroken = cause !== 'action';
    const note = assign(({ context, event }: any) => {
      if (isBroken && event.number === 1) fail();
      return { done: [...context.done, event.number] };
    });
    const on = {
      job: { actions: note },
      decline: { actions: jest.fn().mockImplementationOnce(fail) },
    };
    const fixture = new ActorHostFixture(
      createMachine({ context: { done: [] }, invoke: { src }, on } as never),
    );
    const jobs = [1, 2, 3, 4];
    const offerJob = async () => {
      for (const sendBack of workers) sendBack({ type: 'job', number: jobs.shift() });
      await fixture.pass(0);
    };
    await fixture.start('a');
    if (cause === 'action') await fixture.send('a', decline);
    await offerJob();
    await offerJob();
    expect(fixture.view('a').status).toBe('error');
    isBroken = cause === 'job';
    await fixture.retry('a');
    expect(workers.size).toBe(1);
    while (jobs.length > 0) await offerJob();
    const done = isBroken ? [2, 3, 4] : [1, 2, 3, 4];
    expect(fixture.view('a')).toMatchObject({ status: 'active', context: { done } });
  },
);

test.each<[string, number, (sendBack: (event: any) => void) => unknown]>([
  ['throws as it starts', 2, fail],
  ['has a cleanup function', 2, (sendBack) => (sendBack(decline), () => {})],
  ['has no cleanup function', 1, (sendBack) => sendBack(decline)],
])('after a retry, a callback that %s has started %d times', async (_, count, begin) => {
  let starts = 0;
  const src = fromCallback(
    ({ sendBack }) => (++starts === 1 ? begin(sendBack) : undefined) as never,
  );
  const on = { decline: { actions: assign(fail) } };
  const fixture = new ActorHostFixture(createMachine({ invoke: { src }, on } as never));
  await fixture.start('a');
  expect(fixture.view('a').status).toBe('error');
  await fixture.retry('a');
  expect([starts, fixture.view('a').status]).toEqual([count, 'active']);
  expect(fixture.logs.some((text) => text.includes("wasn't restarted"))).toBe(count === 1);
});
