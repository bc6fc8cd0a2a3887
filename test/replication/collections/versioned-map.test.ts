import { describe, expect, it } from '@jest/globals';
import fc from '../../support/fast-check.ts';
import { VersionedMap } from '../../../src/replication/collections/versioned-map.ts';
import { PrefixSums } from '../../../src/replication/collections/tree-sum.ts';

type Key = string | number;
type Change = { of: number; from: number; count: number; step: number; value: number | null };

/**
 * Each change sets or deletes a range of keys in an earlier map. Maps grow to hundreds of entries.
 */
const changes = fc.array(
  fc.record({
    of: fc.nat(9),
    from: fc.nat(400),
    count: fc.constantFrom(1, 2, 40, 300),
    step: fc.integer({ min: 1, max: 7 }),
    value: fc.option(fc.nat(9), { freq: 2 }),
  }),
  { maxLength: 12 },
);

/** Returns numeric and string keys that the map must keep distinct, such as 10 and '10'. */
const toKey = (number: number): Key => (number % 2 === 0 ? number / 2 : `${(number - 1) / 2}`);

const sortEntries = (reference: ReadonlyMap<Key, number>) =>
  [...reference].toSorted(([a], [b]) => {
    if (typeof a !== typeof b) return typeof a === 'number' ? -1 : 1;
    return a < b ? -1 : 1;
  });

/** Applies the changes to `VersionedMap` instances and to reference copies that use `Map`. */
function applyChanges(changeList: readonly Change[], onCreated = (_map: any) => {}) {
  const maps = [VersionedMap.of<Key, number>()];
  const references = [new Map<Key, number>()];
  for (const { of, from, count, step, value } of changeList) {
    let map = maps[of % maps.length] as VersionedMap<Key, number>;
    const reference = new Map(references[of % maps.length]);
    for (let nth = 0; nth < count; nth++) {
      const key = toKey(from + nth * step);
      map = value === null ? map.delete(key) : map.set(key, value);
      if (value === null) reference.delete(key);
      else reference.set(key, value);
    }
    onCreated(map);
    maps.push(map);
    references.push(reference);
  }
  return { maps, twins: references };
}

describe('VersionedMap', () => {
  it('visits every entry that is new since any other version', () => {
    fc.assert(
      fc.property(changes, fc.nat(), (changeList, pick) => {
        const { maps, twins } = applyChanges(changeList);
        const older = pick % maps.length;
        for (const [index, map] of maps.entries()) {
          const visited = new Map();
          map.forEachNew(
            maps[older]!,
            (key, value) => value !== undefined && visited.set(key, value),
          );
          const isMissed = ([key, value]: [Key, number]) =>
            twins[older]!.get(key) !== value && visited.get(key) !== value;
          expect([...twins[index]!].filter(isMissed)).toEqual([]);
        }
      }),
    );
  });

  it('finds the lowest rank of every version, although they share cached ranks', () => {
    const getRank = (value: number) => Math.floor(value / 2);
    fc.assert(
      fc.property(changes, (changeList) => {
        const { maps, twins } = applyChanges(changeList, (map) => map.getLowestRank(getRank));
        for (const [index, map] of maps.entries()) {
          const values = sortEntries(twins[index]!).map(([, value]) => value);
          const lowest = Math.min(...values.map(getRank));
          expect(map.getLowestRank(getRank)).toBe(lowest);
          const visited: number[] = [];
          map.visitLowest(getRank, (value) => visited.push(value) < 50);
          expect(visited).toEqual(values.filter((value) => getRank(value) === lowest).slice(0, 50));
        }
      }),
    );
  });

  it('leaves every earlier version unchanged when any version is modified', () => {
    fc.assert(
      fc.property(changes, (changeList) => {
        const { maps, twins: references } = applyChanges(changeList);
        for (const [index, map] of maps.entries()) {
          const reference = references[index] as Map<Key, number>;
          // Comparing strings is much faster than deep equality.
          const entries = JSON.stringify(sortEntries(reference));
          for (const equivalent of [map, [...map], VersionedMap.of(reference)])
            expect(JSON.stringify(equivalent)).toBe(entries);
          expect(map.size).toBe(reference.size);
          const keys = Array.from({ length: 100 }, (_, number) => toKey(number));
          expect(
            keys.filter(
              (key) => map.get(key) !== reference.get(key) || map.has(key) !== reference.has(key),
            ),
          ).toEqual([]);
        }
      }),
    );
  });

  it('applies any number of changes at once, and leaves the original unchanged', () => {
    fc.assert(
      fc.property(changes, fc.nat(11), fc.nat(11), (changeList, firstIndex, secondIndex) => {
        const { maps, twins } = applyChanges(changeList);
        const [before, after] = [firstIndex % maps.length, secondIndex % maps.length];
        const keys = [...twins[before]!.keys(), ...twins[after]!.keys(), 'absent'].toReversed();
        const changed = keys.filter(
          (key) => twins[before]!.get(key) !== (twins[after]!.get(key) ?? -1),
        );
        const set = changed.filter((key) => twins[after]!.has(key));
        const updated = maps[before]!.deleteAll(
          changed.filter((key, index) => !twins[after]!.has(key) || index % 2 === 0),
        ).setAll(
          set,
          set.map((key) => twins[after]!.get(key)!),
        );
        expect(JSON.stringify([maps[before], updated, updated.size])).toBe(
          JSON.stringify([
            sortEntries(twins[before]!),
            sortEntries(twins[after]!),
            twins[after]!.size,
          ]),
        );
      }),
    );
  });

  it('sets many entries with one call in a tree of any height', () => {
    const run = fc.record({
      first: fc.nat(3000),
      count: fc.oneof(fc.nat(40), fc.nat(3000)),
      step: fc.integer({ min: -3, max: 40 }),
    });
    fc.assert(
      fc.property(fc.array(run, { maxLength: 5 }), (runs) => {
        let map = VersionedMap.of<number, string>();
        const reference = new Map<number, string>();
        for (const [round, { first, count, step }] of runs.entries()) {
          const keys = Array.from({ length: count }, (_, index) => first + index * step);
          const values = keys.map((_, index) => `${round} ${index}`);
          const [before, entriesBefore] = [map, JSON.stringify(map)];
          map = map.setAll(keys, values);
          keys.forEach((key, index) => reference.set(key, values[index]!));
          const expected = [...reference].toSorted(([a], [b]) => a - b);
          expect(JSON.stringify([map, map.size])).toBe(JSON.stringify([expected, reference.size]));
          expect(expected.filter(([key, value]) => map.get(key) !== value)).toEqual([]);
          expect([...map.changedSince(before).keys()].join()).toBe(
            [...new Set(keys)].toSorted((a, b) => a - b).join(),
          );
          expect(JSON.stringify(before)).toBe(entriesBefore);
        }
      }),
    );
  });

  it('lists the entries under a prefix', () => {
    fc.assert(
      fc.property(fc.array(fc.nat(3000), { size: 'large' }), fc.nat(40), (numbers, first) => {
        const map = VersionedMap.of(numbers.map((number) => [`${number}`, number] as const));
        for (const prefix of ['', `${first}`, `${first}.`, 'z']) {
          const keys = [...new Set(numbers.map(String))].filter((key) => key.startsWith(prefix));
          expect(map.listPrefix(prefix, (key, value) => [key, value]).join()).toBe(
            keys
              .toSorted()
              .map((key) => [key, key])
              .join(),
          );
        }
      }),
    );
  });

  it('returns the changed keys between any two versions', () => {
    fc.assert(
      fc.property(changes, fc.nat(11), fc.nat(11), (changeList, firstIndex, secondIndex) => {
        const { maps, twins: references } = applyChanges(changeList);
        const [before, after] = [firstIndex % maps.length, secondIndex % maps.length];
        const [old, now] = [references[before], references[after]] as [
          Map<Key, number>,
          Map<Key, number>,
        ];
        const changed = [...new Set([...old.keys(), ...now.keys()])]
          .filter((key) => old.get(key) !== now.get(key))
          .map((key): [Key, number | undefined] => [key, old.get(key)]);
        const older = maps[before] as VersionedMap<Key, number>;
        expect(maps[after]?.changedSince(older)).toEqual(new Map(changed));
      }),
    );
  });

  it('keeps the last value of a duplicate key, and supports NaN as a key', () => {
    const entries: [Key, number][] = [['b', 1], ['a', 2], ['b', 3], [Number.NaN, 4], [7, 5]]; // prettier-ignore
    const map = VersionedMap.of(entries).set(Number.NaN, 6);
    expect(map.toJSON()).toEqual([[7, 5], [Number.NaN, 6], ['a', 2], ['b', 3]]); // prettier-ignore
    expect(map.delete(Number.NaN).size).toBe(3);
  });
});

it.each([null, true, false, [2]].map((key) => [key]))(
  'VersionedMap finds its other keys after the invalid key %j is set',
  (invalid) => {
    const keys = [5, invalid as never, 1, 6, 'a', 2, invalid as never, 0, 7, 3];
    const map = keys.reduce((all, key) => all.set(key, key), VersionedMap.of<Key, Key>());
    const validKeys = [0, 1, 2, 3, 5, 6, 7, 'a'];
    expect(validKeys.map((key) => map.get(key))).toEqual(validKeys);
  },
);

it('sums the values under a prefix in every version, although the versions share remembered sums', () => {
  const key = fc.integer({ min: 0, max: 30_000 }).map(String);
  const edits = fc.array(fc.tuple(key, fc.option(fc.nat(1000))), { minLength: 20 });
  fc.assert(
    fc.property(edits, fc.nat(5000), (steps, size) => {
      const sums = new PrefixSums<number>((value) => value);
      const model = new Map(Array.from({ length: size }, (_, index) => [`${7 * index}`, index]));
      let map = VersionedMap.of(model);
      for (const [name, value] of steps) {
        map = value === null ? map.delete(name) : map.set(name, value);
        if (value === null) model.delete(name);
        else model.set(name, value);
        const prefix = name.slice(0, (value ?? 0) % 4);
        let expected = 0;
        for (const [other, number] of model) if (other.startsWith(prefix)) expected += number;
        expect(map.sumPrefix(prefix, sums)).toBe(expected);
      }
    }),
    { numRuns: 20 },
  );
});
