import { describe, expect, it } from '@jest/globals';
import { defineNode, defineProtocol, Json, reply, request, type View } from 'maelstate';
import {
  assign,
  cancel,
  createMachine,
  emit,
  enqueueActions,
  fromCallback,
  fromPromise,
  fromTransition,
  raise,
  sendParent,
  sendTo,
  setup,
  spawnChild,
} from 'xstate';
import { modelCheckMachine } from './model-check-machine.ts';

const protocol = defineProtocol({ echo: request({ echo: Json }, { echo: Json }) });
const answer = reply(({ event }: any) => ({ echo: event.body.echo }));
const view: View<never> = {
  node: ({ value }) => ({ role: String(value), waits: false }),
  invariant: (nodes) => (nodes.some(({ role }) => role === 'bad') ? 'bad' : undefined),
};

/** Creates an echo node that violates the invariant when it receives the event `fail`. */
const createNode = (config: any) =>
  setup({ schemas: protocol }).createMachine({
    initial: 'ok',
    ...config,
    states: { ok: {}, bad: {}, ...config.states },
    on: { echo: { actions: answer }, fail: '.bad', ...config.on },
  } as never);

const check = (node: unknown, operations = 0, counts?: View<never>['counts']) =>
  modelCheckMachine(
    node,
    'echo',
    { nodeCount: 1, operations },
    { ...view, ...(counts && { counts }) },
  );

/** Returns a state that runs `actions` in an endless timer loop. */
const repeat = (actions: unknown) => ({ after: { 100: { target: 'ok', reenter: true, actions } } });

/** More steps than the random walks of the hidden-state check take, so only the search gets here. */
const LIMIT = 40;

/** Creates a node that counts in `context.held`, and fails at `LIMIT` unless it wraps around first. */
const createCounter = (
  wrap: (n: number) => unknown,
  read: (held: any) => number,
  modulus: number,
) =>
  createNode({
    context: () => ({ held: wrap(0) }),
    states: {
      ok: {
        ...repeat(
          assign(({ context }: any) => ({ held: wrap((read(context.held) + 1) % modulus) })),
        ),
        always: { guard: ({ context }: any) => read(context.held) === LIMIT, target: 'bad' },
      },
    },
  });

const KEY = Symbol('count');
const readN = ({ n }: any) => n;

class Marker {
  mark() {}
}
class Summarized {
  n = 0;
  toJSON() {
    return 'summary';
  }
}
class Secret {
  readonly #n: number;
  constructor(n: number) {
    this.#n = n;
  }
  get n() {
    return this.#n;
  }
}
class Disclosed extends Secret {
  toJSON() {
    return this.n;
  }
}
class WithPrivateMethod {
  n = 0;
  #read() {
    return this.n;
  }
  read() {
    return this.#read();
  }
}

describe('a value in the context', () => {
  it.each<[string, (n: number) => unknown, (held: any) => number]>([
    ['a field of an error', (n) => Object.assign(new Error('no reply'), { n }), readN],
    ['the cause of an error', (n) => new Error('no reply', { cause: n }), ({ cause }) => cause],
    ['a regular expression', (n) => new RegExp(`${n}`), ({ source }) => Number(source)],
    ['lastIndex', (n) => Object.assign(/a/g, { lastIndex: n }), ({ lastIndex }) => lastIndex],
    ['a bigint', BigInt, Number],
    ['a date', (n) => new Date(n), Number],
    ['a buffer', (n) => new Uint8Array([n]).buffer, (bytes) => new Uint8Array(bytes)[0]!],
    ['a typed array', (n) => new Float64Array([n]), ([n]) => n],
    ['a symbol key', (n) => ({ [KEY]: n }), (held) => held[KEY]],
    ['a non-enumerable property', (n) => Object.defineProperty({}, 'n', { value: n }), readN],
    ['an inherited property', (n) => Object.create({ n }), readN],
    ['a named property of an array', (n) => Object.assign([], { n }), readN],
    ['a property of a map', (n) => Object.assign(new Map(), { n }), readN],
    ['a field that toJSON omits', (n) => Object.assign(new Summarized(), { n }), readN],
    ['a private field that toJSON returns', (n) => new Disclosed(n), readN],
    ['a class with a private method', (n) => Object.assign(new WithPrivateMethod(), { n }), readN],
    ['a cycle', (n) => ((held: any) => Object.assign(held, { held }))({ n }), readN],
  ])('is compared if it is %s', async (_, wrap, read) => {
    expect(await check(createCounter(wrap, read, Infinity))).toMatchObject({ problem: 'bad' });
    expect(await check(createCounter(wrap, read, 3))).toMatchObject({ end: 'complete', states: 3 });
  });

  it.each<[string, (n: number) => unknown, (held: any) => number]>([
    ['context.held is an instance of Secret', (n) => new Secret(n), readN],
    ['context.held[0].get is a function', (n) => [{ get: () => n }], ([{ get }]) => get()],
    ['context.held["a b"] is an instance of WeakMap', () => ({ 'a b': new WeakMap() }), () => 0],
    ['context.held is an instance of URLSearchParams', () => new URLSearchParams(), () => 0],
    ['context.held is a symbol', () => Symbol('fresh'), () => 0],
  ])('is rejected with its path if %s', async (message, wrap, read) => {
    await expect(check(createCounter(wrap, read, Infinity))).rejects.toThrow(message);
  });

  it('is not rejected if the view omits it', async () => {
    const node = createNode({ context: () => ({ cache: new WeakMap() }) });
    const result = await check(node, 1, (name, value) => (name === 'cache' ? undefined : value));
    expect(result.end).toBe('complete');
  });

  it('may be a constant function, symbol, or instance without fields', async () => {
    const createAdder = (amount: number) => (n: number) => n + amount;
    const child = createMachine({
      context: ({ input }: any) => ({ ...input, own: createAdder(3) }),
    });
    const node = createNode({
      context: () => ({
        one: createAdder(1),
        two: createAdder(2),
        id: Symbol(),
        empty: new Marker(),
      }),
      states: {
        ok: { ...repeat([]), invoke: { src: child, input: ({ context }: any) => context } },
      },
    });
    expect(await check(node, 1)).toMatchObject({ end: 'complete' });
  });

  it('may switch between functions of the module', async () => {
    const steps = [() => 0, () => 1, () => LIMIT];
    const createSwitch = (modulus: number) =>
      createCounter(
        (n) => steps[n],
        (held) => (held() === LIMIT ? LIMIT : steps.indexOf(held)),
        modulus,
      );
    expect(await check(createSwitch(3))).toMatchObject({ problem: 'bad' });
    expect(await check(createSwitch(2))).toMatchObject({ end: 'complete' });
  });
});

describe('a child actor', () => {
  const idle = createMachine({ id: 'idle' });
  const count = assign(({ context }: any) => ({ n: context.n + 1 }));
  const failing = createMachine({
    context: { n: 0 },
    initial: 'ok',
    states: {
      ok: {
        ...repeat(count),
        always: { guard: ({ context }: any) => context.n === LIMIT, target: 'failed' },
      },
      failed: { entry: sendParent({ type: 'fail' }) },
    },
  } as never);

  it.each<[string, object]>([
    ['has no ID', { entry: [spawnChild(failing), spawnChild(idle)] }],
    ['shares its ID', { entry: [spawnChild(failing, { id: 'a' }), spawnChild(idle, { id: 'a' })] }],
    ['is spawned in the context', { context: ({ spawn }: any) => ({ child: spawn(failing) }) }],
    [
      'is a reducer',
      {
        invoke: {
          id: 'reducer',
          src: fromTransition((n: number) => n + 1, 0),
          onSnapshot: {
            guard: ({ event }: any) => event.snapshot.context === LIMIT,
            target: '.bad',
          },
        },
        states: { ok: repeat(sendTo('reducer', { type: 'add' })) },
      },
    ],
    [
      'captures its input in a function',
      {
        context: { n: 0 },
        states: {
          ok: {
            invoke: {
              id: 'holder',
              src: createMachine({
                context: ({ input }: any) => ({ get: () => input }),
                on: {
                  ask: {
                    actions: sendParent(({ context }: any) => ({ type: 'told', n: context.get() })),
                  },
                },
              }),
              input: ({ event }: any) => (event.n ?? 0) + 1,
            },
            after: { 100: { actions: sendTo('holder', { type: 'ask' }) } },
            on: {
              told: [
                { guard: ({ event }: any) => event.n === LIMIT, target: 'bad' },
                { target: 'ok', reenter: true },
              ],
            },
          },
        },
      },
    ],
  ])('is part of the state if it %s', async (_, config) => {
    expect(await check(createNode(config))).toMatchObject({ problem: 'bad' });
  });

  const respawn = (getName: (child: any) => unknown) =>
    enqueueActions(({ context, enqueue }: any) => {
      if (context.child) enqueue.stopChild(context.child);
      enqueue.assign(({ spawn }: any) => {
        const child = spawn(idle);
        return { child, name: getName(child) };
      });
    });

  it('adds no states through its generated ID, unless the node stores that ID', async () => {
    const createRespawner = (getName: (child: any) => unknown) =>
      createNode({
        context: {},
        states: {
          ok: {
            ...repeat(respawn(getName)),
            always: { guard: ({ context }: any) => context.name === `x:${LIMIT}`, target: 'bad' },
          },
        },
      });
    expect(await check(createRespawner(() => 'child'))).toMatchObject({
      end: 'complete',
      states: 2,
    });
    expect(
      await check(
        createRespawner(({ id }) => id),
        1,
      ),
    ).toMatchObject({ problem: 'bad' });
  });

  it('is named in the error', async () => {
    const child = createMachine({ context: () => ({ seen: new WeakSet() }) });
    await expect(check(createNode({ entry: spawnChild(child, { id: 'cache' }) }))).rejects.toThrow(
      'context.seen of actor "cache" is an instance of WeakSet',
    );
  });
});

describe('a delayed event', () => {
  const arm = (id: string) => raise({ type: 'fail' }, { delay: 500, id });
  /** Creates a node that arms one set of timers, or another if a client came first, and cancels `lease`. */
  const createLease = (ids: string[], idsIfAsked: string[]) =>
    createNode({
      states: {
        ok: {
          after: { 100: { target: 'armed', actions: ids.map(arm) } },
          on: { echo: { target: 'asked', actions: answer } },
        },
        asked: { after: { 100: { target: 'armed', actions: idsIfAsked.map(arm) } } },
        armed: {
          after: { 100: { target: 'disarmed', actions: [cancel('lease'), cancel('spare')] } },
        },
        disarmed: {},
      },
    });

  it.each([
    [['lease'], ['lease'], undefined],
    [['lease'], ['renewal'], 'bad'],
    [['spare', 'lease'], ['lease', 'lease'], 'bad'], // XState can cancel only the second.
  ])('is compared by ID: %j or %j', async (ids, idsIfAsked, problem) => {
    expect((await check(createLease(ids, idsIfAsked), 1)).problem).toBe(problem);
  });
});

it('the number of records written to disk is part of the state', async () => {
  const write = [
    emit({ type: 'disk.append', records: [1] }),
    emit({ type: 'disk.snapshot', snapshot: 0 }),
  ];
  const machine = createNode({
    states: { ok: repeat(write) },
    on: { 'disk.synced': { guard: ({ event }: any) => event.upTo === LIMIT, target: '.bad' } },
  });
  for (const stores of [true, false])
    expect(await check(defineNode({ machine: machine as never, stores }))).toMatchObject({
      problem: 'bad',
    });
});

it.each<[string, object]>([
  ['starts a promise, callback', { invoke: { src: fromPromise(async () => {}) } }],
  ['starts a promise, callback', { invoke: { src: fromCallback(() => {}) } }],
])('verify rejects a node that %s', async (message, config) => {
  await expect(check(createNode(config))).rejects.toThrow(message);
});

it('verify reports a message to a node that does not exist', async () => {
  const send = emit({ type: 'send', dest: 'n3', body: { type: 'fail' } });
  expect(await check(createNode({ states: { ok: repeat(send) } }))).toMatchObject({
    end: 'problem',
    problem: 'n0 sent a message to unknown dest "n3"',
  });
});
