import { describe, expect, it } from '@jest/globals';
import { ExactNumber } from '../../../src/node/wire/exact-json.ts';
import { List } from '../../../src/replication/collections/list.ts';
import { VersionedMap } from '../../../src/replication/collections/versioned-map.ts';
import { defineStore, startStore } from '../../support/raft/single-node.ts';

class Account {
  balance = 0;
}

describe('a value that a snapshot cannot restore', () => {
  it('is reported at startup, and again at the first snapshot', () => {
    const service = defineStore({ users: new Set() }, (_, key) => ({ users: new Set([key]) }));
    const store = startStore(service, { compacts: true });
    expect(store.findLines('state.users')).toEqual([expect.stringContaining('the Set at')]);
    store.put(60);
    expect(store.findLines('state.users').slice(1)).toEqual([
      expect.stringContaining('replacing the log'),
    ]);
  });

  it.each([
    ['Map', new Map()],
    ['Date', new Date(0)],
    ['Account', new Account()],
    ['VersionedMap', VersionedMap.of()],
    ['List', List.of()],
    ['NaN', NaN],
    ['function', () => 0],
  ])('is reported once by its path when a handler adds a nested %s', (kind, value) => {
    const store = startStore(
      defineStore(VersionedMap.of(), (map, key) => map.set(key, [{ value }])),
    );
    store.put(3);
    expect(store.findLines('snapshot')).toEqual([
      expect.stringContaining(`the ${kind} at state.k0.0.value.`),
    ]);
  });

  it.each([
    ['top-level collections', { map: VersionedMap.of(), list: List.of() }, {}],
    ['a large integer from a request', [new ExactNumber('9007199254740993')], {}],
    ['a Set that save converts', { set: new Set() }, { save: ({ set = [] }) => [...set] }],
    ['an instance that restore rebuilds', new Account(), { restore: () => new Account() }],
  ])('is not reported for %s', (_, state, options) => {
    const store = startStore(
      defineStore({}, () => state, options),
      { compacts: true },
    );
    store.put(20);
    expect([store.hasSnapshot(), store.findLines('snapshot')]).toEqual([true, []]);
  });
});
