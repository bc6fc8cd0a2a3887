import { expect, test } from '@jest/globals';
import {
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  raise,
  sendParent,
  sendTo,
} from 'xstate';
import {
  ActorHostFixture,
  createDeferred,
  flushPromises,
} from '../../../support/actors/actor-host-fixture.ts';

const spend = ({ context }: any) => void context.cards--;

async function startGame(play: object) {
  const games = new ActorHostFixture(
    createMachine({ context: { cards: 9, due: new Date(NaN) }, on: { play } } as never),
  );
  await games.start('1');
  return games;
}

test.each<[string, (args: any, params: any) => unknown, string]>([
  ['the context', spend, 'error'],
  ['the context later', (args) => Promise.resolve().then(() => spend(args)), 'error'],
  ['its event', ({ context, event }) => (event.cards = context.cards), 'active'],
])('after an action changes %s in place, the context is unchanged', async (_, actions, status) => {
  const games = await startGame({ actions });
  await games.send('1', { type: 'play' });
  expect(games.view('1')).toMatchObject({ status, context: { cards: 9 } });
});

test("a guard's change in place is stored with its transition, or rejects an unhandled event", async () => {
  const games = await startGame({
    guard: (args: any) => spend(args) ?? args.event.wins,
    actions: assign({}),
  });
  await expect(games.send('1', { type: 'play' })).rejects.toThrow('A guard changed the context');
  await games.send('1', { type: 'play', wins: true } as never);
  expect(games.view('1').context).toEqual({ cards: 8, due: null });
});

test('an action gets a result whose shared references form an exponential number of paths', async () => {
  const output = Array.from({ length: 60 }).reduce((inner) => [inner, inner], []);
  const invoke = {
    src: fromPromise(async () => output),
    onDone: { target: '.done', actions: () => {} },
  };
  const jobs = new ActorHostFixture(
    createMachine({ invoke, initial: 'busy', states: { busy: {}, done: {} } }),
  );
  await jobs.start('1');
  expect(jobs.view('1')).toMatchObject({ status: 'active', value: 'done' });
});

const input = ({ context }: any) => ({ item: context.items[0] });
const remove = {
  actions: assign(({ context, event }: any) => ({
    items: context.items.filter((item: object) => item !== (event.output ?? event).item),
  })),
};
let shipping = createDeferred<void>();
const ship = (send: (event: any) => void, item: object) =>
  void shipping.promise.then(() => send({ type: 'shipped', item }));
const report = sendParent(({ context }: any) => ({ type: 'shipped', item: context.item }));
const cheat = ({ context }: any) => void context.items.shift();
const routes = {
  'a promise': {
    invoke: {
      src: fromPromise((args) => shipping.promise.then(() => args.input)),
      input,
      onDone: remove,
    },
  },
  'a callback': {
    invoke: { src: fromCallback((args: any) => ship(args.sendBack, args.input.item)), input },
  },
  'a delayed event': {
    entry: raise((args) => ({ type: 'shipped', ...input(args) }), { delay: 5 }),
  },
  'a child machine': {
    invoke: {
      src: createMachine({ context: (args: any) => args.input, after: { 5: { actions: report } } }),
      input,
    },
  },
  'an action': {
    entry: ({ context, self }: any) =>
      shipping.promise.then(() => self.send({ type: 'shipped', item: context.items[0] })),
  },
  'an event to a callback': {
    invoke: {
      id: 'worker',
      src: fromCallback(({ receive, sendBack }) =>
        receive(({ item }: any) => ship(sendBack, item)),
      ),
    },
    entry: sendTo('worker', (args) => ({ type: 'ship', ...input(args) })),
  },
};

test.each([
  ...Object.keys(routes).flatMap((route) =>
    ['another step', 'an eviction', 'a rejected event'].map((incident) => [route, incident]),
  ),
  ...Object.keys(routes)
    .slice(0, 5)
    .map((route) => [route, 'a restart']),
])("an actor's object keeps its identity through %s and %s", async (route, incident) => {
  shipping = createDeferred();
  const context = () => ({ items: [{ name: 'tea' }, { name: 'tea' }] });
  const on = { shipped: remove, touch: { actions: assign({}) }, cheat: { guard: cheat } };
  const orders = new ActorHostFixture(
    createMachine({ context, on, ...routes[route as 'an action'] } as never),
  );
  await orders.start('1');
  if (incident === 'a restart') orders.restart();
  if (incident === 'an eviction') orders.host.evict('1', Infinity);
  if (incident === 'a rejected event') await orders.send('1', { type: 'cheat' }).catch(() => {});
  await orders.send('1', { type: 'touch' });
  shipping.resolve();
  await orders.pass(5);
  expect(orders.view('1').context).toEqual({ items: [{ name: 'tea' }] });
});

test('an object with an actor ref keeps its identity through a promise and an eviction', async () => {
  shipping = createDeferred();
  const context = ({ self }: any) => ({ items: [{ owner: self }] });
  const orders = new ActorHostFixture(createMachine({ context, ...routes['a promise'] } as never));
  await orders.start('1');
  orders.host.evict('1', Infinity);
  shipping.resolve();
  await orders.pass(0);
  expect(orders.view('1').context).toEqual({ items: [] });
});

test("a callback's reply doesn't overtake its earlier event", async () => {
  let send = (_type: string) => {};
  const src = fromCallback(({ sendBack, receive }) => {
    send = (type) => sendBack({ type });
    receive(() => send('R'));
  });
  const note = assign(({ context, event }: any) => ({ seen: context.seen + event.type }));
  const on = { A: { actions: [note, sendTo('feed', { type: 'ask' })] }, '*': { actions: note } };
  const feeds = new ActorHostFixture(
    createMachine({ context: { seen: '' }, invoke: { id: 'feed', src }, on } as never),
  );
  await feeds.start('1');
  const unblock = feeds.blockWrites();
  send('A');
  await flushPromises();
  send('B');
  unblock();
  await flushPromises();
  expect(feeds.view('1').context).toEqual({ seen: 'ABR' });
});
