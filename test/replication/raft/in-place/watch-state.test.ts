import { expect, it } from '@jest/globals';
import { List, VersionedMap } from 'maelstate/raft';
import { defineStore, startStore } from '../../../support/raft/single-node.ts';

const WARNING = 'handler modifies the state in place, at';
const strictData = true;
const createCounter = () => VersionedMap.of([['a', { count: 0 }]]);
const increment = (state: any) => (state.get('a').count++, state);

it.each([
  ['write', {}],
  ['read', { isRead: () => true }],
  ['stale read', { isStaleRead: () => true }],
])('strictData warns once about a %s that modifies the state, and still replies', (_, options) => {
  const store = startStore(defineStore(createCounter(), increment, { ...options, strictData }));
  store.put(2);
  expect(store.findLines(`The put ${WARNING} state.a.`)).toHaveLength(1);
  expect(store.findLines('put_ok')).toHaveLength(2);
});

it('strictData warns about an alarm that modifies the state', () => {
  const alarm = { at: (state: any) => (state.get('a').count ? undefined : 0), ring: increment };
  const store = startStore(defineStore(createCounter(), (state) => state, { alarm, strictData }));
  store.put(1);
  expect(store.findLines(`The alarm ${WARNING} state.a.`)).toHaveLength(1);
});

it.each<[string, () => unknown, (value: any) => unknown]>([
  ['state.a', () => [], (items) => items.push(1)],
  ['state.a', () => ({ b: 1 }), (object) => delete object.b],
  ['state.a', () => new Set(), (set) => set.add(1)],
  ['state.a', () => new Map([[1, 1]]), (map) => map.set(1, 2)],
  ['state.a.7', () => new Map([[7, [1]]]), (map) => map.get(7).pop()],
  ['state.a.0', () => List.of([[1]]), (list) => list.slice(0)[0].pop()],
])('strictData names %s as the changed object: %#', (path, create, modify) => {
  const put = (state: any) => (state ? (modify(state.a), state) : { a: create() });
  const store = startStore(defineStore(null, put, { strictData }));
  store.put(2);
  expect(store.findLines(`${WARNING} ${path}. `)).toHaveLength(1);
});

it('a handler that returns a copy runs once per write, without a warning', () => {
  class Cache {
    hits = 0;
  }
  let calls = 0;
  const put = ({ cache = new Cache() }: any) => {
    cache.hits++;
    return {
      cache,
      count: ++calls,
      get items() {
        return [this.count];
      },
    };
  };
  const store = startStore(defineStore({}, put, { strictData }));
  store.put(3);
  expect(calls).toBe(3);
  expect(store.findLines(WARNING)).toEqual([]);
});

it('without strictData, a node does not check its handlers', () => {
  const store = startStore(defineStore(createCounter(), increment));
  store.put(1);
  expect(store.findLines(WARNING)).toEqual([]);
});

it.each([
  [1900, 1],
  [2100, 0],
])('a state of %d values gets %d warnings, because the check is limited', (length, count) => {
  const put = (items: any) => (items ? (items.pop(), items) : Array.from({ length }, () => 0));
  const store = startStore(defineStore(null, put, { strictData }));
  store.put(3);
  expect(store.findLines(WARNING)).toHaveLength(count);
});
