import { describe, expect, it } from '@jest/globals';
import { defineService, request } from 'maelstate/raft';
import { z } from 'zod';
import { ExactNumber } from '../../../src/node/wire/json/exact-json.ts';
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

it.each([
  [
    'a Date',
    new Date(0),
    [expect.stringContaining('"put" outputs a value that isn\'t JSON (Date)')],
  ],
  ['JSON', { at: 0 }, []],
])('a schema that outputs %s gets a warning only if the log loses it', (_, value, warnings) => {
  const store = startStore(
    defineService({
      requests: { put: request(z.object({ key: z.string().transform(() => [value]) })) },
      initial: 0,
      apply: { put: (count) => ({ state: count + 1, reply: {} }) },
    }),
  );
  store.put(2);
  expect([store.getState(), store.findLines('schema')]).toEqual([2, warnings]);
});
