import { expect, test } from '@jest/globals';
import { Json, request, RpcError } from 'maelstate';
import { defineService, List, VersionedMap } from 'maelstate/raft';
import { startNode } from 'maelstate/testing';
import { defineStore, startStore } from '../../../support/raft/single-node.ts';

type Container = [wrap: (item: any) => unknown, read: (container: any) => any];

function readByCallback(collection: any): unknown {
  let found;
  collection.forEach((item: unknown) => (found = item));
  return found;
}

const toMap = (item: unknown) => VersionedMap.of([['a', item]]);
const containers: Record<string, Container> = {
  property: [(item) => ({ item }), ({ item }) => item],
  spread: [(item) => ({ item }), (object) => Object.values({ ...object })[0]],
  find: [(item) => [item], (items) => items.find(Boolean)],
  sortedCopy: [(item) => [item], (items) => [...items].toSorted()[0]],
  versionedGet: [toMap, (map) => map.set('b', 1).get('a')],
  versionedEntries: [toMap, (map) => map.entries().pop()[1]],
  versionedIterator: [toMap, ([[, item]]) => item],
  versionedCallback: [toMap, readByCallback],
  list: [(item) => List.of([item]), (list) => list.append(1).slice(0)[0]],
  mapValues: [(item) => new Map([['a', item]]), (map) => [...map.values()][0]],
  mapCopy: [(item) => new Map([['a', item]]), (map) => new Map(map).get('a')],
  set: [(item) => new Set([item]), readByCallback],
};

/** `new Function` is outside strict mode, like a CommonJS package. */
const createHelper = (code: string) => new Function('item', code) as (item: unknown) => void;

function start(initial: unknown, put: (state: any) => { state: any; reply: any }, options = {}) {
  const requests = { put: request({}, { value: Json }) };
  const service = defineService({ ...options, requests, initial, apply: { put } });
  const node = startNode(service, { nodeIds: ['n0'] });
  return () => node.ask({ type: 'put' });
}

test.each(Object.keys(containers))(
  'a write fails only if a sloppy helper changes an object that it reaches through %s and any other container',
  async (name) => {
    const [wrapInner, readInner] = containers[name]!;
    for (const [wrapOuter, readOuter] of Object.values(containers)) {
      let helper: (item: unknown) => void;
      const put = start(wrapOuter(wrapInner({ count: 1 })), (state) => {
        const item = readInner(readOuter(state));
        helper(item);
        return { state, reply: { value: item.count } };
      });
      for (const code of ['item.count++', 'item.added = 1', 'delete item.count']) {
        helper = createHelper(code);
        expect(await put()).toMatchObject({ code: 14, text: expect.stringMatching(/read only/) });
      }
      helper = createHelper('item.count = item.count || 0; delete item.absent');
      expect(await put()).toMatchObject({ value: 1 });
    }
  },
);

test.each(['item.count++', 'item.added = 1', 'delete item.count'])(
  'a write fails if a sloppy helper runs %s on the top object',
  async (code) => {
    const put = start(
      { count: 1 },
      (state) => (createHelper(code)(state), { state, reply: { value: 1 } }),
    );
    expect(await put()).toMatchObject({ code: 14, text: expect.stringMatching(/read only/) });
  },
);

const EMPTY = { items: [] };

test.each<[string, (state: any) => unknown]>([
  [
    'copies an object only if it is frozen',
    (state) => {
      const items = Object.isFrozen(state.items) ? [...state.items] : state.items;
      return items.push('a');
    },
  ],
  [
    'copies the state only if it is frozen',
    (state) => ((Object.isFrozen(state) ? { ...state } : state).count = 1),
  ],
  [
    'adds a property to an object that inherits from the state',
    (state) => (Object.create(state.items).count = 1),
  ],
  ['clones the state', (state) => structuredClone(state).items.push('a')],
  ['compares the state with a constant', (state) => Number(state === EMPTY)],
])('a handler that %s succeeds', async (_, getValue) => {
  const put = start(EMPTY, (state) => ({ state, reply: { value: getValue(state) } }));
  expect(await put()).toMatchObject({ value: 1 });
});

test('a write whose reply is random fails', async () => {
  const put = start(0, (state) => ({ state, reply: { value: { id: crypto.randomUUID() } } }));
  expect(await put()).toMatchObject({ code: 14, text: expect.stringMatching(/not deterministic/) });
});

test('a handler can return an equal copy of the state with an error', async () => {
  const reply = new RpcError('precondition-failed', 'no');
  const put = start({ a: [1] }, ({ a }) => ({ state: { a: [...a] }, reply }));
  expect(await put()).toMatchObject({ code: 22 });
});

test('a trial does not make the next append copy a list', () => {
  const store = startStore(defineStore(List.of(), (list, key) => list.append(key)));
  store.put(1);
  const first = store.getState();
  store.put(2);
  expect([store.getState().toJSON(), store.getState().sharedWith(first)]).toEqual([
    ['k0', 'k1', 'k2'],
    1,
  ]);
});

test('a handler that reads much of the state skips trials, also after a snapshot', () => {
  let calls = 0;
  const initial = { items: Array.from({ length: 200_000 }, () => 0), size: 0 };
  const put = ({ items }: typeof initial) => (calls++, { items: [], size: [...items].length });
  const store = startStore(defineStore(initial, put), { compacts: true });
  store.put(20);
  expect([calls, store.hasSnapshot()]).toEqual([21, true]);
  store.restart();
  calls = 0;
  store.put(1);
  expect(calls).toBe(1);
});
