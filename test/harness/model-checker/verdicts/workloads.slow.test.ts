import { expect, it } from '@jest/globals';
import { defineProtocol, Json, reply, request, responseTo, RpcError } from 'maelstate';
import { type AnyStateMachine, assign, enqueueActions, setup } from 'xstate';
import { selectOperations } from '../../../../src/harness/model-checker/operations.ts';
import { builtInWorkloads } from '../../../../src/harness/workloads/built-in.ts';
import { findWorkload } from '../../../../src/harness/workloads/find-workload.ts';
import { replyOf } from '../../../../src/node/wire/schemas.ts';
import type { Workload } from '../../../../src/harness/workloads/workload.ts';
import { verify } from '../../../../src/testing.ts';
import { modelCheckMachine } from '../model-check-machine.ts';

const requestTypes = [
  ...new Set(['topology', ...builtInWorkloads.flatMap(({ replies }) => Object.keys(replies))]),
];
const protocol = defineProtocol(
  Object.fromEntries(requestTypes.map((type) => [type, request({}, { value: Json })])),
);

const createMachine = (on: object) =>
  setup({ schemas: protocol } as never).createMachine({
    context: { store: {} },
    on,
  } as never) as unknown as AnyStateMachine;

/** For each workload, the well-formed replies of a node that remembers nothing. */
const EMPTY_REPLIES: Record<string, (body: any) => object> = {
  broadcast: ({ type }) => (type === 'read' ? { messages: [] } : {}),
  echo: () => ({ echo: '' }),
  'g-counter': ({ type }) => (type === 'read' ? { value: 0 } : {}),
  'g-set': ({ type }) => (type === 'read' ? { value: [] } : {}),
  'lin-kv': ({ type }) => (type === 'read' ? new RpcError(20, 'no such key') : {}),
  'pn-counter': ({ type }) => (type === 'read' ? { value: 0 } : {}),
  'txn-list-append': ({ txn }) => ({ txn }),
  'txn-rw-register': ({ txn }) => ({ txn }),
  'unique-ids': () => ({ id: 0 }),
};

const UNSUPPORTED = new Set(['actors', 'kafka']);
const supported = builtInWorkloads.filter(({ name }) => !UNSUPPORTED.has(name));

const createNode = (getReply: (body: any) => object) => {
  const actions = reply(({ event }: any) => getReply(event.body));
  return createMachine(Object.fromEntries(requestTypes.map((type) => [type, { actions }])));
};

it('verify rejects the kafka workload', async () => {
  const node = createNode(() => ({}));
  await expect(modelCheckMachine(node, 'kafka', {})).rejects.toThrow('Cannot model-check workload');
});

it('an actors node that remembers nothing is not VALID', async () => {
  const node = createNode(() => ({ types: ['go'], taken: true }));
  expect((await modelCheckMachine(node, 'actors', { nodeCount: 1 })).end).not.toBe('complete');
});

it('verify returns UNKNOWN if the final reads depend on the history', async () => {
  const workload: Workload = {
    ...findWorkload('lin-kv'),
    hasFinalOperations: true,
    createSource: () => {
      const keys: unknown[] = [];
      return {
        next: () => ({ f: 'write', value: [0, 1] }),
        observe: ({ f, value }) => void (f === 'write' && keys.push((value as unknown[])[0])),
        nextFinal: () => (keys.length > 0 ? { f: 'read', value: [keys.pop(), null] } : undefined),
      };
    },
  };
  const node = createNode(EMPTY_REPLIES['lin-kv']!);
  expect(await verify({ node, workload, nodeCount: 1 })).toMatchObject({
    complete: false,
    reason: expect.stringContaining('depend on the history'),
  });
});

it.each(
  supported.flatMap(({ name, hasFinalOperations }) =>
    (hasFinalOperations ? [1, 2, 3, 4] : [2, 3, 4]).map((operations) => ({ name, operations })),
  ),
)('a $name node that remembers nothing is INVALID with $operations operations', async (bounds) => {
  const { name, operations } = bounds;
  for (const nodeCount of [1, 2]) {
    const node = createNode(EMPTY_REPLIES[name]!);
    const { end, problem } = await modelCheckMachine(node, name, { nodeCount, operations });
    expect(end).toBe('problem');
    expect(problem).not.toMatch(/malformed|stops/);
  }
});

it.each(supported)('a $name node that rejects every operation is not VALID', async ({ name }) => {
  const node = createNode(({ type }) => (type === 'topology' ? {} : new RpcError(11, 'busy')));
  const { end } = await modelCheckMachine(node, name, { nodeCount: 1 });
  expect(['problem', 'doubtful']).toContain(end);
});

/** Creates a correct store for a cluster of one, except that it rejects some reads. */
function createStore(rejectsRead: (stored: unknown) => boolean) {
  const actions = enqueueActions(({ context, event, enqueue }: any) => {
    const { type, key, value, txn = [[type === 'read' ? 'r' : 'w', key, value]] } = event.body;
    const store = { ...context.store };
    const respond = (body: object) => enqueue.emit(responseTo(event, body as never));
    if (txn.some(([f, k]: any) => f === 'r' && rejectsRead(store[k])))
      return respond(new RpcError(11, 'busy'));
    const results = txn.map(([f, k, v]: any) => {
      if (f !== 'r') store[k] = f === 'w' ? v : [...(store[k] ?? []), v];
      return [f, k, f === 'r' ? (store[k] ?? null) : v];
    });
    enqueue.assign({ store });
    if (type !== 'read') return respond(type === 'txn' ? { txn: results } : {});
    return respond(key in store ? { value: store[key] } : new RpcError(20, 'no such key'));
  });
  return createMachine({ read: { actions }, write: { actions }, txn: { actions } });
}

it.each(
  ['lin-kv', 'txn-list-append', 'txn-rw-register'].flatMap((name) => [
    { name, rejects: () => false, doubt: undefined },
    { name, rejects: () => true, doubt: 'no read succeeded in any execution' },
    { name, rejects: Boolean, doubt: 'no read succeeded after a write in any execution' },
  ]),
)('VALID needs a successful read in $name: $doubt', async ({ name, rejects, doubt }) => {
  const result = await modelCheckMachine(createStore(rejects), name, { nodeCount: 1 });
  expect([result.end, result.doubt?.split('.')[0]]).toEqual([
    doubt ? 'doubtful' : 'complete',
    doubt,
  ]);
});

it.each([
  ['lin-kv', ['write 0 1', 'read 1'], false],
  ['lin-kv', 1, true],
  ['txn-list-append', 1, true],
  ['txn-list-append', 4, false],
  ['txn-rw-register', 4, false],
])('a correct %s store is VALID with operations %j', async (name, operations, hasNoReads) => {
  const node = createStore(() => false);
  const { end, checks } = await modelCheckMachine(node, name, { nodeCount: 1, operations });
  expect([end, checks.join().includes('no reads')]).toEqual(['complete', hasNoReads]);
});

it('generated transactions use the key of a script, and new values', () => {
  const operations = selectOperations(findWorkload('txn-rw-register'), 1, 1, ['txn [["w",7,1]]']);
  expect(operations.map(({ value }) => value)).toEqual([[['w', 7, 1]], [['w', 7, 2]]]);
});

it('verify accepts a module variable in a field of a final read that the workload ignores', async () => {
  const set = findWorkload('g-set');
  const workload = {
    ...set,
    replies: { ...set.replies, read: replyOf('read_ok', { value: Json, reads: Json }) },
  };
  let reads = 0;
  const store = assign(({ context, event }: any) => ({
    store: { ...context.store, [event.body.element]: event.body.element },
  }));
  const node = createMachine({
    add: { actions: [store, reply()] },
    read: {
      actions: reply(({ context }: any) => ({
        value: Object.values(context.store),
        reads: ++reads,
      })),
    },
  });
  const result = await verify({ node, workload, nodeCount: 1, operations: ['add 1'] });
  expect([result.complete, result.problem]).toEqual([true, undefined]);
});
