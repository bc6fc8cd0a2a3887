import { expect, it } from '@jest/globals';
import { defineProtocol, reply, request, Type } from 'maelstate';
import { defineWorkload, linearizable, oneRequest, REFUSED, replyOf } from 'maelstate/workload';
import { assign, setup } from 'xstate';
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
  createChecker: () =>
    linearizable(model, {
      input: ({ f, asked }: any) => ({ f, ...asked }),
      output: ({ completion }: any) => completion?.value,
    }),
});

const store = assign(({ context, event: { body } }: any) => ({
  ...context,
  [body.key]: body.value,
}));

/** Checks a node that takes the transition `overwrite` for a key that already has a value. */
function check(overwrite: object, bounds = {}) {
  const node = setup({
    schemas: defineProtocol({
      put: request(fields),
      get: request({ key: fields.key }, { value: fields.value }),
    }),
  }).createMachine({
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
  return modelCheckMachine(node, workload, { nodeCount: 1, operations: 3, ...bounds });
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
