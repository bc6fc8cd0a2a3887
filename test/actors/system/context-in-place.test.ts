import { expect, test } from '@jest/globals';
import {
  assign,
  createMachine,
  emit,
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
} from '../../support/actors/actor-host-fixture.ts';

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
  'an action that reads its context late': {
    entry: async (args: any) => {
      await shipping.promise;
      args.self.send({ type: 'shipped', item: args.context.items[0] });
    },
  },
  getSnapshot: {
    invoke: {
      src: fromCallback(({ sendBack, self }: any) =>
        ship(sendBack, self._parent.getSnapshot().context.items[0]),
      ),
    },
  },
  'a child that has finished': {
    entry: assign({
      child: ({ context, spawn }: any) => spawn('packer', { input: context.items[0] }),
    }),
    after: {
      5: {
        actions: raise(({ context }: any) => ({
          type: 'shipped',
          item: context.child.getSnapshot().context.item,
        })),
      },
    },
  },
  'a subscription': {
    invoke: {
      src: fromCallback(({ sendBack, self }: any) => {
        const { unsubscribe } = self._parent.subscribe(({ context }: any) => {
          unsubscribe();
          ship(sendBack, context.items[0]);
        });
      }),
    },
  },
  'an emitted event': {
    invoke: {
      src: fromCallback(({ sendBack, self }: any) => {
        self._parent.on('touched', ({ item }: any) => ship(sendBack, item));
      }),
    },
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

const packer = createMachine({
  context: ({ input: item }: any) => ({ item }),
  initial: 'done',
  states: { done: { type: 'final' } },
});

/** What an item holds apart from its name. */
const contents: Record<string, (self: object, items: object[]) => unknown> = {
  text: () => 'green',
  'an error': () => new Error('Out of stock'),
  'a ref in a map': (self) => new Map([['owner', self]]),
  'its own list': (_, items) => items,
  'other built-in types': () => [
    new Date(0),
    /a/,
    Buffer.from('a'),
    new Uint16Array(1),
    new Set([{}]),
  ],
  'a constant': () => Object.freeze({ unit: 'g' }),
};

const incidents: Record<string, (orders: ActorHostFixture) => unknown> = {
  'another step': (orders) => orders.send('1', { type: 'touch' }),
  'an eviction': (orders) => orders.host.evict('1', Infinity),
  'a rejected event': (orders) => orders.send('1', { type: 'cheat' }).catch(() => {}),
  'a restart': (orders) => orders.restart(),
};

/** A restart loses what a callback received. */
const RECEIVING_ROUTES = new Set(['a subscription', 'an emitted event', 'an event to a callback']);

test.each(Object.entries(routes))(
  "an actor's object keeps its identity through %s",
  async (route, config) => {
    const touched = emit((args: any) => ({ type: 'touched', ...input(args) }));
    const on = {
      shipped: remove,
      touch: { actions: [assign({}), touched] },
      cheat: { guard: cheat },
    };
    const losses: string[] = [];
    for (const [content, createContent] of Object.entries(contents)) {
      for (const [incident, cause] of Object.entries(incidents)) {
        if (incident === 'a restart' && RECEIVING_ROUTES.has(route)) continue;
        shipping = createDeferred();
        const context = ({ self }: any) => {
          const items: object[] = [];
          for (const name of ['tea', 'tea'])
            items.push({ name, content: createContent(self, items) });
          return { items };
        };
        const machine = createMachine({ context, on, ...config } as never, { actors: { packer } });
        const orders = new ActorHostFixture(machine);
        await orders.start('1');
        for (let round = 0; round < 2; round++) {
          await orders.send('1', { type: 'touch' });
          await cause(orders);
        }
        await orders.pass(0);
        shipping.resolve();
        await orders.pass(5);
        const { status, context: result } = orders.snapshot('1') as any;
        if (status !== 'active' || result.items.length !== 1)
          losses.push(`${content}, ${incident}`);
      }
    }
    expect(losses).toEqual([]);
  },
);

test.each(Object.entries(incidents).filter(([name]) => name !== 'a restart'))(
  "a stored constant that a promise returns is still the code's and the actor's after %s",
  async (_, cause) => {
    const pending = Object.freeze({ name: 'pending' });
    const polling = createDeferred<object>();
    const seen: boolean[] = [];
    const compare = ({ context, event: { output } }: any) =>
      seen.push(output === pending, context.statuses.has(output));
    const orders = new ActorHostFixture(
      createMachine({
        context: { items: ['tea'], statuses: new Set([pending]) },
        on: { touch: { actions: assign({}) }, cheat: { guard: cheat } },
        invoke: {
          src: fromPromise(() => polling.promise),
          onDone: { guard: compare, actions: compare },
        },
      } as never),
    );
    await orders.start('1');
    for (let round = 0; round < 2; round++) {
      await orders.send('1', { type: 'touch' });
      await cause(orders);
    }
    polling.resolve(pending);
    await orders.pass(0);
    expect(seen).toEqual([true, true, true, true]);
  },
);

test.each<[string, (item: any) => unknown]>([
  ['a symbol key', (item) => (item[Symbol('seen')] = true)],
  ['a getter', (item) => Object.defineProperty(item, 'total', { get: () => 1, enumerable: true })],
  ['a class', (item) => Object.setPrototypeOf(item, ActorHostFixture.prototype)],
])('a step that gives a stored object %s in place is rejected', async (_, change) => {
  const actions = assign(({ context }: any) => (change(context.item), {}));
  const carts = new ActorHostFixture(
    createMachine({ context: () => ({ item: {} }), on: { change: { actions } } } as never),
  );
  await carts.start('1');
  await expect(carts.send('1', { type: 'change' })).rejects.toThrow('Cannot persist');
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

test("an action's event to a promise doesn't wait behind that promise's result", async () => {
  const note = assign(({ context, event }: any) => ({
    seen: [...context.seen, event.snapshot.status],
  }));
  const machine = createMachine({
    context: { seen: [] },
    invoke: { id: 'job', src: fromPromise(async () => {}), onSnapshot: { actions: note } },
    entry: ({ self }: any) => self.send({ type: 'poke' }),
    on: {
      poke: { actions: ({ self }: any) => self.getSnapshot().children.job.send({ type: 'hello' }) },
    },
  } as never);
  const jobs = new ActorHostFixture(machine);
  await jobs.start('1');
  expect(jobs.view('1').context).toEqual({ seen: ['active', 'active'] });
});
