import { expect, it } from '@jest/globals';
import { defineProtocol, reply, replyTo, request, Type } from 'maelstate';
import {
  defineWorkload,
  linearizable,
  oneRequest,
  REFUSED,
  replyOf,
  Suspicion,
} from 'maelstate/workload';
import { assign, raise, setup } from 'xstate';
import { modelCheckMachine } from '../model-check-machine.ts';

const fields = { key: Type.Number(), value: Type.Number() };

const model = {
  name: 'map',
  initial: '{}',
  describe: ({ f, key }: any) => `${f} ${key}`,
  step(state: string, { f, key, value }: any, output: unknown) {
    const values = JSON.parse(state);
    if (f === 'put') return JSON.stringify({ ...values, [key]: value });
    return output === undefined || output === (values[key] ?? 0) ? state : REFUSED;
  },
};

const mapping = {
  input: ({ f, asked }: any) => ({ f, ...asked }),
  output: ({ completion }: any) => completion?.value,
};

const workload = defineWorkload({
  name: 'kv',
  replies: { put: replyOf('put_ok', {}), get: replyOf('get_ok', { value: fields.value }) },
  operations: {
    put: { asked: Type.Object(fields) },
    get: { asked: Type.Object({ key: fields.key }) },
  },
  reading: new Set(['get']),
  createSession: () =>
    oneRequest(
      ({ f, value }: any) => ({ type: f, ...value }),
      ({ f, value }: any, body: any) => (f === 'get' ? body.value : value),
    ),
  createSource({ random }) {
    let last = 0;
    return {
      // Each worker uses its own number as the key.
      next(key) {
        return random.index(2)
          ? { f: 'put', value: { key, value: ++last } }
          : { f: 'get', value: { key } };
      },
    };
  },
  createChecker: () => linearizable(model, mapping),
});

const schemas = defineProtocol({
  put: request(fields),
  get: request({ key: fields.key }, { value: fields.value }),
});

const store = assign(({ context, event: { body } }: any) => ({
  ...context,
  [body.key]: body.value,
}));

/** Checks a node that takes the transition `overwrite` for a key that already has a value. */
function check(overwrite: object, bounds = {}, changes: Partial<typeof workload> = {}) {
  const node = setup({ schemas }).createMachine({
    context: { ticks: 0 },
    initial: 'idle',
    states: {
      idle: {},
      counting: {
        entry: assign({ ticks: ({ context }: any) => context.ticks + 1 }),
        after: { 10: { target: 'counting', reenter: true } },
      },
    },
    on: {
      put: [
        { guard: ({ context, event }: any) => event.body.key in context, ...overwrite },
        { actions: [store, reply()] },
      ],
      get: {
        actions: reply(({ context, event }: any) => ({ value: context[event.body.key] ?? 0 })),
      },
    },
  } as never);
  return modelCheckMachine(
    node,
    { ...workload, ...changes },
    { nodeCount: 1, operations: 3, ...bounds },
  );
}

const correct = { actions: [store, reply()] };

it('finds a lost overwrite although each worker has its own key', async () => {
  const { end, operations } = await check({ actions: reply() });
  expect([end, operations.join().includes('"key":1')]).toEqual(['problem', false]);
});

it.each([
  [3, true],
  [2, false],
  [['get {"key":1}'], false],
])(
  'with the operations %j, a correct node gets a second search: %s',
  async (operations, isSearched) => {
    const { end, warnings, checks } = await check(correct, { operations });
    expect([end, warnings, checks.join().includes('second search')]).toEqual([
      'complete',
      [],
      isSearched,
    ]);
  },
);

it.each([
  ['ends in a wait', { actions() {} }, {}],
  ['runs out of time', { ...correct, target: '.counting' }, { timeLimit: 2 }],
])('the first verdict stands if the second search %s', async (_, overwrite, bounds) => {
  const { end, warnings, operations } = await check(overwrite, bounds);
  expect([end, operations.join().includes('"key":1')]).toEqual(['complete', true]);
  expect(warnings).toEqual([expect.stringContaining(operations.join('; '))]);
});

/** Requires a read to return at least the highest value that was acknowledged before it began. */
function createCheckpointChecker() {
  const [saved, floors] = [new Map(), new Map()];
  const stale = new Suspicion('stale', 'A read returned an old checkpoint.');
  return {
    begin: (operation: any) => void floors.set(operation, saved.get(operation.asked.key) ?? 0),
    end(operation: any) {
      const { f, asked, completion } = operation;
      if (completion?.type !== 'ok') return;
      if (f === 'put') saved.set(asked.key, Math.max(asked.value, saved.get(asked.key) ?? 0));
      else if (completion.value < floors.get(operation)) stale.add({});
    },
    conclude: () => ({ findings: [stale] }),
  };
}

it.each([3, 4])(
  "with %i operations, a violation that reorders one worker's writes is only a warning",
  async (operations) => {
    const changes = { createChecker: createCheckpointChecker };
    expect(await check(correct, { operations }, changes)).toMatchObject({
      end: 'complete',
      warnings: [expect.stringContaining('only by reordering')],
    });
    expect((await check({ actions: reply() }, { operations }, changes)).end).toBe('problem');
  },
);

it.each([
  ['its own keys', 'complete', 10, 0],
  ['the same operations', 'problem', 0, 0],
  ['the same keys and its own values', 'problem', 0, 100],
])(
  'if each worker has %s, a race ends the search as %s',
  async (_, expected, keyStep, valueStep) => {
    // The node saves a copy of all keys after a delay, so it loses an overlapping write to another key.
    const node = setup({ schemas }).createMachine({
      context: { values: {} },
      on: {
        put: {
          actions: raise(
            ({ context, event }: any) => {
              const { key, value } = event.body;
              // Only the keys of the first worker share a copy.
              const values = key < 10 && { ...context.values, [key]: value };
              return { type: 'saved', request: event, values };
            },
            { delay: 10 },
          ),
        },
        saved: {
          actions: [
            assign({ values: ({ context, event }: any) => event.values || context.values }),
            replyTo(({ event }: any) => event.request),
          ],
        },
        get: {
          actions: reply(({ context, event }: any) => ({
            value: context.values[event.body.key] ?? 0,
          })),
        },
      },
    } as never);
    const createSource = () => {
      let count = 0;
      return {
        next(worker: number) {
          const key = keyStep * worker + (Math.floor(count / 2) % 2);
          return count++ % 2
            ? { f: 'get', value: { key } }
            : { f: 'put', value: { key, value: valueStep * worker + count } };
        },
      };
    };
    const bounds = { nodeCount: 1, operations: 3 };
    const { end, warnings } = await modelCheckMachine(node, { ...workload, createSource }, bounds);
    expect([end, warnings.join().includes('overlapping')]).toEqual([
      expected,
      expected === 'complete',
    ]);
  },
);

it('the problem mentions that the model mutated its state', async () => {
  const sorting = {
    ...model,
    initial: [] as number[],
    step(values: number[], { f, value }: any, output: unknown) {
      if (f === 'put') return [...values, value];
      values.sort((a, b) => b - a);
      return output === undefined || output === (values[0] ?? 0) ? values : REFUSED;
    },
  };
  const operations = ['put {"key":0,"value":1}', 'put {"key":0,"value":2}', 'get {"key":0}'];
  const createChecker = () => linearizable(sorting, mapping);
  const { problem } = await check({ actions: reply() }, { operations }, { createChecker });
  expect(problem).toMatch(/not linearizable.*mutated its state/);
});
