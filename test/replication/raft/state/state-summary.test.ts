import { describe, expect, it } from '@jest/globals';
import { toCanonicalJson } from 'maelstate';
import {
  addStateSummaries,
  computeStateDiff,
  scanStateDiff,
} from '../../../../src/replication/raft/state/size/state-summary.ts';
import { List } from '../../../../src/replication/collections/list.ts';
import { VersionedMap } from '../../../../src/replication/collections/versioned-map.ts';
import fc from '../../../support/fast-check.ts';

const summarize = (value: unknown) => computeStateDiff(undefined, value);
const digest = (value: unknown) => summarize(value).digest;

const values = fc.jsonValue({ maxDepth: 3 });
/** Service states: JSON values, maps, and lists. */
const states = fc.oneof(
  values,
  values.map((value) => List.of([value, 1])),
  fc.dictionary(fc.string(), values).map((members) => VersionedMap.of(Object.entries(members))),
  fc.record({ map: values.map((value) => VersionedMap.of([['a', value]])), other: values }),
);

describe('the state summary', () => {
  it('equals the summary of any earlier state plus the diff', () => {
    fc.assert(
      fc.property(states, states, (before, after) => {
        const { members: _, unchanged: __, hasMatch: ___, ...summary } = summarize(after);
        expect(addStateSummaries(summarize(before), computeStateDiff(before, after))).toEqual(
          summary,
        );
      }),
    );
  });

  it('has the same digest after a JSON round trip, regardless of property order', () => {
    fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        expect(digest(JSON.parse(toCanonicalJson(value)))).toBe(digest(value));
      }),
    );
    expect(digest({ a: 1, b: undefined, c: [undefined, Number.NaN] })).toBe(
      digest({ c: [null, null], a: 1 }),
    );
  });

  it('has the same digest for a map and an object, and for a List and an array', () => {
    const keys = Array.from({ length: 3000 }, (_, key) => `key ${key}`);
    const map = (names: string[]) => VersionedMap.of(names.map((name) => [name, name.length]));
    const expected = digest({ keys: Object.fromEntries(map(keys)) });
    expect(digest({ keys: map(keys.toReversed()) })).toBe(expected);
    expect(digest({ keys: List.of(keys).append('x') })).toBe(digest({ keys: [...keys, 'x'] }));
  });

  it('has different digests for different values', () => {
    const leaves = [null, 0, 1, '1', 'null', '', 'a', 'b'];
    const lists = [[], [1], [[1]], [null], [1, 2], [2, 1], [[], []], [[1], []]];
    const objects = [{}, { a: 1 }, { b: 1 }, { a: '1' }, { a: 1, b: 2 }, { a: 2, b: 1 }, { 0: 1 }];
    const nested = [
      { a: { b: 1 } },
      { a: {} },
      { a: { b: {} } },
      { a: [], b: {} },
      { a: {}, b: [] },
    ];
    const distinctValues = [leaves, lists, objects, nested].flat();
    expect(new Set(distinctValues.map(digest)).size).toBe(distinctValues.length);
    fc.assert(
      fc.property(fc.jsonValue(), fc.jsonValue(), (a, b) => {
        expect(digest(a) === digest(b)).toBe(toCanonicalJson(a) === toCanonicalJson(b));
      }),
    );
  });

  it('visits only changed values in a diff, and splits a full scan into chunks', () => {
    const texts = Array.from({ length: 50_000 }, (_, key): [string, string] => [`${key}`, 'x']);
    const map = VersionedMap.of(texts);
    const list = List.of(texts);
    const state = { map, nested: { list }, count: 0 };
    const changed = {
      map: map.set('7', 'y').delete('9'),
      nested: { list: list.append(['a', 'b']) },
    };
    expect(computeStateDiff(state, changed).members).toBeLessThan(20);
    expect([...scanStateDiff(undefined, state)].length).toBeGreaterThan(5);
    expect(digest(changed)).not.toBe(digest(state));
  });

  it('approximates the JSON length of the state', () => {
    const people = Array.from({ length: 500 }, (_, age) => ({ name: 'x'.repeat(age), age }));
    for (const value of [people, { people }, VersionedMap.of([['people', people]]).toJSON()]) {
      expect(summarize(value).length / JSON.stringify(value).length).toBeCloseTo(1, 1);
    }
  });
});

it('measures the growth of a state whose objects link to their parent', () => {
  const createTree = (...names: string[]) => {
    const root = { children: new Map<string, object>() };
    for (const name of names) root.children.set(name, { parent: root });
    return root;
  };
  const [small, large] = [createTree('a'), createTree('a', 'b')];
  expect(computeStateDiff(small, large, true).length).toBeGreaterThan(0);
  expect(computeStateDiff(large, small, true).length).toBeLessThan(0);
});
