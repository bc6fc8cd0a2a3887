import {
  type ActorRef,
  type AnyActorRef,
  type AnyStateMachine,
  assign,
  cancel,
  createMachine,
  emit,
  enqueueActions,
  type EventObject,
  type SnapshotFrom,
  forwardTo,
  fromCallback,
  fromPromise,
  fromTransition,
  log,
  not,
  raise,
  sendParent,
  sendTo,
  setup,
  spawnChild,
  stateIn,
  stopChild,
} from 'xstate';

/** An event to send, or a number of milliseconds by which to advance the clock. */
export type Step = { type: string; [part: string]: unknown } | number;

/** A machine that uses an XState feature, and the steps that exercise it. */
export interface FeatureExample {
  machine(note: (text: string) => void): AnyStateMachine;
  steps: Step[];
}

const toEvents = (...types: string[]): Step[] => types.map((type) => ({ type }));

/** The type of `spawn` in a machine that doesn't use `setup`. */
type Spawn = (logic: AnyStateMachine, options: { id: string }) => AnyActorRef;

/** A child that counts events and notifies its parent when the count reaches 3. */
const counter = createMachine({
  context: { count: 0 },
  on: {
    up: {
      actions: [
        assign({ count: ({ context }) => context.count + 1 }),
        enqueueActions(({ context, enqueue }) => {
          if (context.count === 3) enqueue(sendParent({ type: 'three' }));
        }),
      ],
    },
  },
});

/** Example machines, by the XState feature that they use. */
export const featureExamples: Record<string, FeatureExample> = {
  'guards and context': {
    machine: () =>
      createMachine({
        context: { items: [] as string[] },
        initial: 'cart',
        states: {
          cart: {
            on: {
              add: {
                actions: assign({
                  items: ({ context, event }) => [...context.items, event['item']],
                }),
              },
              checkout: { guard: ({ context }) => context.items.length > 1, target: 'paid' },
            },
          },
          paid: { type: 'final' },
        },
      }),
    steps: [
      { type: 'add', item: 'tea' },
      ...toEvents('checkout'),
      { type: 'add', item: 'cup' },
      ...toEvents('checkout', 'add'),
    ],
  },

  'delayed transitions, including nested states': {
    machine: () =>
      createMachine({
        initial: 'red',
        states: {
          red: {
            initial: 'walk',
            after: { 3000: 'green' },
            states: {
              walk: { after: { 1000: 'hurry' } },
              hurry: { after: { 1000: 'stand' } },
              stand: {},
            },
          },
          green: { after: { 2000: 'red' }, on: { push: 'red' } },
        },
      }),
    steps: [500, 500, 999, 1, 1000, ...toEvents('push'), 2999, 1, 2000],
  },

  'an invoked child and sendParent': {
    machine: () =>
      setup({ actors: { counter } }).createMachine({
        initial: 'counting',
        states: {
          counting: { invoke: { src: 'counter', id: 'counter' }, on: { three: 'done' } },
          done: { on: { again: 'counting' } },
        },
        on: { up: { actions: sendTo('counter', { type: 'up' }) } },
      }),
    steps: toEvents('up', 'up', 'up', 'again', 'up'),
  },

  'spawn in assign, without ids': {
    machine: () =>
      setup({ actors: { counter } }).createMachine({
        context: { children: [] as AnyActorRef[], threes: 0 },
        on: {
          more: {
            actions: assign({
              children: ({ context, spawn }) => [...context.children, spawn('counter')],
            }),
          },
          up: {
            actions: sendTo(({ context, event }) => context.children[event['at']]!, { type: 'up' }),
          },
          three: { actions: assign({ threes: ({ context }) => context.threes + 1 }) },
        },
      }),
    steps: [
      ...toEvents('more', 'more', 'more', 'more', 'more', 'more'),
      ...[5, 5, 5, 0].map((at) => ({ type: 'up', at })),
    ],
  },

  'system.get': {
    machine: () => {
      const up = sendTo(({ system }) => system.get('the counter'), { type: 'up' });
      const forwarder = createMachine({ on: { go: { actions: up } } });
      return setup({ actors: { counter, goer: forwarder } }).createMachine({
        invoke: [
          { src: 'counter', systemId: 'the counter' },
          { src: 'goer', id: 'goer' },
        ],
        on: { go: { actions: forwardTo('goer') }, three: '.over' },
        initial: 'counting',
        states: { counting: {}, over: {} },
      });
    },
    steps: toEvents('go', 'go', 'go', 'go'),
  },

  'an inline promise': {
    machine: () =>
      createMachine({
        context: { total: 2, receipt: undefined as unknown },
        initial: 'cart',
        states: {
          cart: { on: { pay: 'paying' } },
          paying: {
            invoke: {
              src: fromPromise(async ({ input }) => ({ paid: (input as { total: number }).total })),
              input: ({ context }: { context: { total: number } }) => ({ total: context.total }),
              onDone: { target: 'paid', actions: assign({ receipt: ({ event }) => event.output }) },
            },
          },
          paid: { on: { again: 'paying' } },
        },
      }),
    steps: toEvents('pay', 'again'),
  },

  'a promise that is rejected': {
    machine: () =>
      setup({
        actors: { charge: fromPromise(() => Promise.reject(new RangeError('too poor'))) },
      }).createMachine({
        context: { error: undefined as unknown, message: '' },
        initial: 'cart',
        states: {
          cart: { on: { pay: 'paying', careless: 'careless' } },
          paying: {
            invoke: {
              src: 'charge',
              onError: {
                target: 'cart',
                actions: assign({
                  error: ({ event }) => event.error,
                  message: ({ event }) => (event.error as Error).message,
                }),
              },
            },
          },
          careless: { invoke: { src: 'charge' } },
        },
      }),
    steps: toEvents('pay', 'pay', 'careless', 'pay'),
  },

  'a delayed sendTo, and cancel': {
    machine: () =>
      setup({ actors: { counter } }).createMachine({
        invoke: { src: 'counter', id: 'counter' },
        initial: 'a',
        states: { a: {}, b: {} },
        on: {
          later: { actions: sendTo('counter', { type: 'up' }, { delay: 100, id: 'up' }) },
          never: { actions: cancel('up') },
          three: '.b',
        },
      }),
    steps: [
      ...toEvents('later'),
      50,
      ...toEvents('never'),
      100,
      ...toEvents('later'),
      100,
      ...toEvents('later', 'later'),
      200,
    ],
  },

  'history, shallow and deep': {
    machine: () => {
      const inner = { initial: 'x', states: { x: { on: { next: 'y' } }, y: {} } };
      const states = { one: { on: { step: 'two' }, ...inner }, two: inner };
      return createMachine({
        initial: 'on',
        states: {
          on: {
            initial: 'one',
            states: {
              ...states,
              last: { type: 'history' },
              deep: { type: 'history', history: 'deep' },
            },
            on: { off: 'off' },
          },
          off: { on: { shallow: 'on.last', deep: 'on.deep' } },
        },
      });
    },
    steps: toEvents('next', 'step', 'next', 'off', 'deep', 'off', 'shallow', 'next'),
  },

  'Date.now and Math.random': {
    machine: () =>
      createMachine({
        context: () => ({ begun: Date.now(), throws: [] as number[] }),
        on: {
          throw: {
            actions: assign({
              throws: ({ context }) => [...context.throws, Date.now() + Math.random()],
            }),
          },
        },
      }),
    steps: [...toEvents('throw'), 1500, ...toEvents('throw')],
  },

  'parallel states, tags and onDone': {
    machine: () => {
      const part = (end: string) => ({
        initial: 'open',
        states: {
          open: { tags: 'busy', on: { [end]: 'closed' } },
          closed: { type: 'final' as const },
        },
      });
      return createMachine({
        initial: 'both',
        states: {
          both: { type: 'parallel', states: { a: part('a'), b: part('b') }, onDone: 'over' },
          over: { tags: 'free' },
        },
      });
    },
    steps: toEvents('a', 'a', 'b'),
  },

  'named, inline, and enqueued actions, and emit': {
    machine: (note) =>
      setup({
        actions: {
          greet: (_, params: { name: string }) => note(`hello ${params.name}`),
          count: ({ context }) => note(`count ${(context as { count: number }).count}`),
        },
      }).createMachine({
        context: { count: 1 },
        entry: () => note('begun'),
        on: {
          go: {
            actions: [
              'count',
              assign({ count: 2 }),
              'count',
              { type: 'greet', params: { name: 'you' } },
              emit({ type: 'gone' }),
              log('went'),
              ({ event }) => note(`after ${event.type}`),
              enqueueActions(({ enqueue }) => {
                enqueue({ type: 'greet', params: { name: 'enqueued' } });
                enqueue('count');
              }),
            ],
          },
        },
      }),
    steps: toEvents('go', 'go', 'no'),
  },

  'actions that send events': {
    machine: () =>
      createMachine({
        initial: 'a',
        states: {
          a: { on: { go: { actions: ({ self }) => self.send({ type: 'went' }) }, went: 'b' } },
          b: { on: { go: 'a' } },
        },
      }),
    steps: toEvents('go', 'go', 'go'),
  },

  'output of a child and of the root': {
    machine: () =>
      createMachine({
        context: { sum: 0 },
        initial: 'adding',
        states: {
          adding: {
            invoke: {
              src: createMachine({
                initial: 'wait',
                states: { wait: { after: { 10: 'end' } }, end: { type: 'final' } },
                output: { sum: 3 },
              }),
              onDone: {
                target: 'end',
                actions: assign({ sum: ({ event }) => (event.output as { sum: number }).sum }),
              },
            },
          },
          end: { type: 'final' },
        },
        output: ({ context }) => ({ twice: 2 * context.sum }),
      }),
    steps: [5, 5, ...toEvents('late')],
  },

  'a callback that uses sendBack': {
    machine: (note) =>
      createMachine({
        context: { pongs: 0 },
        initial: 'on',
        states: {
          on: {
            invoke: {
              id: 'echo',
              src: fromCallback(({ sendBack, receive }) => {
                receive(() => sendBack({ type: 'pong' }));
              }),
            },
            on: { off: { target: 'off', actions: () => note('off') } },
          },
          off: {},
        },
        on: {
          ping: { actions: sendTo('echo', { type: 'ping' }), guard: not(stateIn('off')) },
          pong: { actions: assign({ pongs: ({ context }) => context.pongs + 1 }) },
        },
      }),
    steps: toEvents('ping', 'ping', 'off', 'ping'),
  },

  'onSnapshot of a transition actor': {
    machine: () =>
      createMachine({
        context: { seen: [] as unknown[] },
        invoke: {
          id: 'sum',
          src: fromTransition((sum: number, { by }: { type: string; by: number }) => sum + by, 0),
          onSnapshot: {
            actions: assign({
              seen: ({ context, event }) => [...context.seen, event.snapshot.context],
            }),
          },
        },
        on: { add: { actions: forwardTo('sum') } },
      }),
    steps: [
      { type: 'add', by: 2 },
      { type: 'add', by: 3 },
    ],
  },

  'onSnapshot of a child machine with a custom action': {
    machine: (note) =>
      setup({
        actors: { counter },
        actions: {
          look: ({ event }) => {
            const { snapshot } = event as unknown as { snapshot: SnapshotFrom<typeof counter> };
            note(`${snapshot.matches({})} ${JSON.stringify(snapshot.context)}`);
          },
        },
      }).createMachine({
        invoke: { src: 'counter', id: 'one', onSnapshot: { actions: 'look' } },
        on: { up: { actions: forwardTo('one') } },
      }),
    steps: toEvents('up', 'up'),
  },

  'a child with a reference to its parent': {
    machine: () => {
      const requester = setup({
        types: { input: {} as { boss: ActorRef<never, EventObject> } },
      }).createMachine({
        context: ({ input }) => ({ boss: input.boss }),
        on: { ask: { actions: sendTo(({ context }) => context.boss, { type: 'asked' }) } },
      });
      return setup({ actors: { asker: requester } }).createMachine({
        context: { asked: 0, child: undefined as AnyActorRef | undefined },
        entry: assign({
          child: ({ spawn, self }) =>
            spawn('asker', { id: 'asker', input: { boss: self as never } }),
        }),
        on: {
          go: { actions: sendTo('asker', { type: 'ask' }) },
          asked: { actions: assign({ asked: ({ context }) => context.asked + 1 }) },
        },
      });
    },
    steps: toEvents('go', 'go'),
  },

  'raise and always': {
    machine: () =>
      createMachine({
        context: { level: 0 },
        initial: 'low',
        states: {
          low: { always: { guard: ({ context }) => context.level > 2, target: 'high' } },
          high: { entry: raise({ type: 'alarm' }, { delay: 20 }), on: { alarm: 'ringing' } },
          ringing: {},
        },
        on: {
          twice: { actions: [raise({ type: 'once' }), raise({ type: 'once' })] },
          once: { actions: assign({ level: ({ context }) => context.level + 1 }) },
        },
      }),
    steps: [...toEvents('twice', 'once'), 20],
  },

  'spawnChild and stopChild': {
    machine: () =>
      setup({ actors: { counter } }).createMachine({
        on: {
          begin: { actions: spawnChild('counter', { id: 'one' }) },
          up: { actions: sendTo('one', { type: 'up' }) },
          end: { actions: stopChild('one') },
        },
      }),
    steps: toEvents('begin', 'up', 'end', 'begin', 'up', 'up'),
  },

  'spawn with machine logic instead of a name': {
    machine: () =>
      setup({ actors: { counter } }).createMachine({
        on: {
          begin: {
            actions: assign({ child: ({ spawn }) => (spawn as Spawn)(counter, { id: 'one' }) }),
          },
          up: { actions: sendTo('one', { type: 'up' }) },
        },
        context: { child: undefined as AnyActorRef | undefined },
      }),
    steps: toEvents('begin', 'up', 'up'),
  },

  'dates, maps and sets': {
    machine: () =>
      createMachine({
        context: () => ({
          at: new Date(0),
          prices: new Map([['tea', 3]]),
          tags: new Set(['new']),
          big: 12n,
          '@': -0,
        }),
        on: {
          price: {
            actions: assign({
              prices: ({ context, event }) =>
                new Map(context.prices).set(event['item'], event['is']),
              at: ({ context }) => new Date(context.at.getTime() + 1),
            }),
          },
        },
      }),
    steps: [
      { type: 'price', item: 'cup', is: 4 },
      { type: 'price', item: 'tea', is: Number.NaN },
    ],
  },

  'a child with timers and children of its own': {
    machine: () => {
      const middle = setup({ actors: { counter } }).createMachine({
        invoke: { src: 'counter', id: 'inner' },
        initial: 'a',
        states: { a: { after: { 100: 'b' } }, b: { entry: sendTo('inner', { type: 'up' }) } },
        on: { three: { actions: sendParent({ type: 'three' }) }, up: '.a' },
      });
      return createMachine({
        invoke: { src: middle, id: 'middle' },
        initial: 'wait',
        states: { wait: { on: { three: 'end' } }, end: {} },
        on: { up: { actions: forwardTo('middle') } },
      });
    },
    steps: [50, 50, ...toEvents('up'), 100, ...toEvents('up'), 99, 1],
  },
};
