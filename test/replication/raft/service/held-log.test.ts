import { inspect } from 'node:util';
import { describe, expect, test } from '@jest/globals';
import { List, VersionedMap } from 'maelstate/raft';
import { defineStore, startStore } from '../../../support/raft/single-node.ts';

const show = (value: unknown) => inspect(value, { depth: null });

class Money {
  cents = 900;
}

const values: Record<string, () => unknown> = {
  JSON: () => ({ tags: ['a'], at: null }),
  Infinity: () => Infinity,
  'a Set': () => new Set(['a']),
  'a Map of dates': () => new Map([['a', new Date(5)]]),
  'a Map of instances': () => new Map([['a', new Money()]]),
  'a Date': () => new Date(5),
  'an instance': () => new Money(),
  'a nested List': () => ({ list: List.of([1]) }),
};

const places: Record<
  string,
  [add: (state: any, value: unknown) => unknown, get: (state: any) => unknown]
> = {
  'a property': [(state, value) => ({ ...state, value }), ({ value }) => value],
  'a property that is set in place': [
    (state, value) => Object.assign(state, { value }),
    ({ value }) => value,
  ],
  'a List': [
    (state, value) => ({ ...state, list: state.list.append(value) }),
    ({ list }) => list.toJSON()[0],
  ],
  'a VersionedMap': [
    (state, value) => ({ ...state, map: state.map.set('a', value) }),
    ({ map }) => map.get('a'),
  ],
};

describe.each(Object.entries(places))('with strictData and a value in %s', (_, [add, get]) => {
  function run(create: () => unknown, strictData: boolean) {
    const put = (state: any, key: string) => {
      if (key === 'k0') return { ...state }; // `initial` is frozen.
      return key === 'k1' ? add(state, create()) : state;
    };
    const store = startStore(
      defineStore({ map: VersionedMap.of(), list: List.of([]), limit: Infinity }, put, {
        strictData,
      }),
      {
        compacts: true,
      },
    );
    store.put(12);
    store.restart();
    return { restored: get(store.getState()), hasSnapshot: store.hasSnapshot() };
  }

  test.each(Object.entries(values))(
    'the log is compacted only if a snapshot restores %s',
    (__, create) => {
      const control = run(create, false);
      expect(control.hasSnapshot).toBe(true);
      const { restored, hasSnapshot } = run(create, true);
      expect(restored).toStrictEqual(create());
      expect(hasSnapshot).toBe(show(control.restored) === show(create()));
    },
  );
});

test('with strictData, compaction resumes after the lossy value is removed', () => {
  const put = (_: unknown, key: string) => ({ at: Number(key.slice(1)) < 20 ? new Date(5) : 5 });
  const store = startStore(defineStore({}, put, { strictData: true }), { compacts: true });
  store.put(20);
  expect(store.findLines("can't restore the Date at state.at")).toHaveLength(1);
  expect(store.hasSnapshot()).toBe(false);
  store.put(10);
  expect(store.hasSnapshot()).toBe(true);
});
