import { expect, test } from '@jest/globals';
import {
  type AnyActorRef,
  assign,
  createMachine,
  forwardTo,
  fromCallback,
  fromPromise,
  sendParent,
  setup,
  spawnChild,
} from 'xstate';
import {
  ActorHostFixture,
  createDeferred,
  flushPromises,
} from '../../support/actors/actor-host-fixture.ts';

// The differential test generates most orderings. These cases are rare there, or outside its model.

const append = (name: string) => assign({ seen: ({ context }: any) => [...context.seen, name] });
const sendToSelf =
  (type: string) =>
  ({ self }: { self: AnyActorRef }) =>
    self.send({ type });
const getSeen = (fixture: ActorHostFixture) =>
  (fixture.view('1').context as { seen: string[] }).seen;

test('after a crash, interrupted actions, expired timers, and their events precede the next request', async () => {
  const fixture = new ActorHostFixture(
    createMachine({
      context: { seen: [] },
      after: {
        10: { actions: [append('first timer'), sendToSelf('echo')] },
        20: { actions: append('second timer') },
      },
      on: {
        act: { actions: sendToSelf('acted') },
        acted: { actions: append('acted') },
        echo: { actions: append('echo') },
        ask: { actions: append('request') },
      },
    }),
  );
  await fixture.start('1');
  const release = fixture.blockWrites();
  const acting = fixture.send('1', { type: 'act' });
  fixture.host.stop();
  release();
  await acting;
  fixture.stall(30);
  fixture.restart(true);
  await fixture.send('1', { type: 'ask' });
  expect(getSeen(fixture)).toEqual(['acted', 'first timer', 'echo', 'second timer', 'request']);
});

test('an interrupted promise does not restart if a later one of several expired timers exits its state', async () => {
  let startCount = 0;
  const fixture = new ActorHostFixture(
    createMachine({
      initial: 'paying',
      states: {
        paying: {
          invoke: { src: fromPromise(() => new Promise(() => startCount++)) },
          after: { 10: { actions: () => {} }, 20: 'late' },
        },
        late: {},
      },
    }),
  );
  await fixture.start('1');
  fixture.stall(30);
  fixture.restart();
  await flushPromises();
  expect([fixture.view('1').value, startCount]).toEqual(['late', 1]);
});

test('an action that keeps sending events to its own actor does not lock out requests', async () => {
  const fixture = new ActorHostFixture(
    createMachine({
      initial: 'busy',
      states: { busy: { on: { spin: { actions: sendToSelf('spin') }, stop: 'idle' } }, idle: {} },
    }),
  );
  const [, reply] = await Promise.all(['spin', 'stop'].map((type) => fixture.send('1', { type })));
  expect(reply).toMatchObject({ value: 'idle' });
});

test('a callback can send an event from its cleanup function', async () => {
  const src = fromCallback(
    ({ sendBack }) =>
      () =>
        sendBack({ type: 'bye' }),
  );
  const fixture = new ActorHostFixture(
    createMachine({
      context: { seen: [] },
      on: { bye: { actions: append('bye') } },
      initial: 'open',
      states: { open: { invoke: { src }, on: { close: 'closed' } }, closed: {} },
    }),
  );
  await fixture.send('1', { type: 'close' });
  expect(getSeen(fixture)).toEqual(['bye']);
});

test('a side effect sees a snapshot only after it is committed, and a subscriber misses none', async () => {
  const refs = createDeferred<AnyActorRef>();
  const fixture = new ActorHostFixture(
    createMachine({
      entry: ({ self }) => refs.resolve(self),
      initial: 'shut',
      states: { shut: { on: { open: 'ajar' } }, ajar: {} },
    }),
  );
  await fixture.start('1');
  const door = await refs.promise;
  const release = fixture.blockWrites();
  const opening = fixture.send('1', { type: 'open' });
  await flushPromises();
  const seen: unknown[] = [];
  door.subscribe(({ value }) => seen.push(value));
  expect(door.getSnapshot().value).toBe('shut');
  release();
  await opening;
  expect([door.getSnapshot().value, seen]).toEqual(['ajar', ['ajar']]);
});

test('a transition is stored if a child sends the same event object back', async () => {
  const clerk = createMachine({ on: { pay: { actions: sendParent(({ event }) => event) } } });
  const fixture = new ActorHostFixture(
    createMachine({
      invoke: { id: 'clerk', src: clerk },
      initial: 'open',
      states: { open: { on: { pay: { target: 'paid', actions: forwardTo('clerk') } } }, paid: {} },
    }),
  );
  expect(await fixture.send('1', { type: 'pay' })).toMatchObject({ taken: true });
  expect(fixture.view('1').value).toBe('paid');
});

test('a timer that is canceled by a simultaneous one does not make its successor uncancelable', async () => {
  const fixture = new ActorHostFixture(
    createMachine({
      after: { 10: '.active' },
      initial: 'active',
      states: {
        active: { after: { 10: 'expired' }, on: { touch: { target: 'active', reenter: true } } },
        expired: {},
      },
    }),
  );
  await fixture.start('1');
  await fixture.pass(10);
  await fixture.pass(9);
  await fixture.send('1', { type: 'touch' });
  await fixture.pass(2);
  expect(fixture.view('1').value).toBe('active');
});

test('a duplicate systemId fails the actor, unless the earlier actor has finished', async () => {
  const till = createMachine({
    initial: 'open',
    states: { open: { after: { 10: 'shut' } }, shut: { type: 'final' } },
  });
  const fixture = new ActorHostFixture(
    setup({ actors: { till } }).createMachine({
      entry: spawnChild('till', { id: 'b', systemId: 'till' }),
      after: {
        20: { actions: spawnChild('till', { id: '1', systemId: 'till' }) },
        25: { actions: spawnChild('till', { id: 'c', systemId: 'till' }) },
      },
    }),
  );
  await fixture.start('1');
  await fixture.pass(20);
  expect(fixture.view('1').status).toBe('active');
  fixture.restart();
  await fixture.pass(5);
  expect(fixture.view('1')).toMatchObject({
    status: 'error',
    error: expect.stringContaining('already exists'),
  });
  expect(fixture.logs).toEqual([expect.stringContaining('Actor failed')]);
});

test('running a machine does not change its options', async () => {
  const child = createMachine({});
  await new ActorHostFixture(createMachine({ invoke: { src: child } })).start('1');
  expect(child.options.maxIterations).toBe(Infinity);
});
