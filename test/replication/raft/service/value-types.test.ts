import { expect, it } from '@jest/globals';
import fc from 'fast-check';
import { jsonPieces } from 'maelstate';
import { List } from '../../../../src/replication/collections/list.ts';
import { VersionedMap } from '../../../../src/replication/collections/versioned-map.ts';
import {
  createInitialApplied,
  deserializeApplied,
  serializeApplied,
} from '../../../../src/replication/raft/state/applied.ts';
import { defineStore } from '../../../support/raft/single-node.ts';

const name = fc.constantFrom('a', 'b', '0', '__proto__', 'constructor', 'length');
const { state } = fc.letrec((tie) => {
  const items = fc.array(tie('state'), { maxLength: 3 });
  const entries = <K>(key: fc.Arbitrary<K>) =>
    fc.array(fc.tuple(key, tie('state')), { maxLength: 3 });
  return {
    state: fc.oneof(
      { maxDepth: 4 },
      fc.constantFrom(
        null,
        1,
        'Date',
        NaN,
        Infinity,
        -Infinity,
        [undefined],
        new Date(5),
        new Date(NaN),
      ),
      items,
      items.map((values) => new Set(values)),
      items.map((values) => List.of(values)),
      entries(name).map((pairs) => Object.fromEntries(pairs)),
      entries(tie('state')).map((pairs) => new Map(pairs)),
      entries(fc.oneof(name, fc.nat(3))).map((pairs) => VersionedMap.of(pairs)),
    ),
  };
});

/** Exposes classes and private contents. */
function expose(value: any): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const contents = value.toJSON
    ? [value.toJSON()]
    : Symbol.iterator in value
      ? [...value]
      : Object.entries(value);
  return [Object.getPrototypeOf(value).constructor.name, ...contents.map(expose)];
}

const { service } = defineStore(null, (value) => value);

function restore(value: unknown, isInPieces = false) {
  const saved = serializeApplied({ ...createInitialApplied(service), state: value }, service);
  const text = isInPieces ? [...jsonPieces(saved as never)].join('') : JSON.stringify(saved);
  return deserializeApplied(JSON.parse(text), service).state;
}

it('restores a Map with any combination of supported values from a snapshot', () => {
  fc.assert(
    fc.property(state, fc.oneof(name, fc.nat(3)), fc.boolean(), (value, key, isInPieces) => {
      const map = new Map([[key, value]]);
      const parent = { a: [map, NaN], b: VersionedMap.of([[key, map]]), c: List.of([map]) };
      for (const root of [map, parent])
        expect(expose(restore(root, isInPieces))).toEqual(expose(root));
    }),
    { numRuns: 500 },
  );
});

it('leaves other values in their JSON form', () => {
  const restored = restore([new Date(0), undefined, List.of([Infinity])]);
  expect(restored).toEqual(['1970-01-01T00:00:00.000Z', null, [Infinity]]);
});

it('does not restore a Map that contains an unsupported value or itself', () => {
  const cyclic = new Map();
  cyclic.set('self', cyclic);
  for (const value of [cyclic, /a/, 1n, Symbol(), () => 1, { toJSON: () => 1 }]) {
    const cache = new Map([['a', List.of([new Set([{ value }])])]]);
    expect(restore({ cache, limit: Infinity })).toEqual({ cache: {}, limit: Infinity });
  }
});

it.each([false, true])(
  'keeps the identity of the objects in a Map or Set (in pieces: %s)',
  (isInPieces) => {
    const item = { tags: ['a'], at: new Date(5) };
    const own = { count: 1 };
    const restored: any = restore(
      {
        rows: VersionedMap.of<string, unknown>([
          ['a', item],
          ['b', [own, new Set([own])]],
        ]),
        items: [item, { ...item }],
        byId: new Map([['a', item]]),
        selected: new Set([item]),
      },
      isInPieces,
    );
    const [first, copy] = restored.items;
    expect(first).toEqual(item);
    expect(restored.byId.get('a')).toBe(first);
    expect(restored.rows.get('a')).toBe(first);
    expect(restored.selected.has(first)).toBe(true);
    expect(copy.tags).toBe(first.tags);
    expect(copy.at).toBe(item.at.toJSON());
    const [member, members] = restored.rows.get('b');
    expect(members.has(member)).toBe(true);
  },
);

it('leaves an object in its JSON form if the Set that holds it is not restored', () => {
  const item = { at: new Date(5) };
  const restored = restore([new Set([item, /a/]), item, new Set([{}])]);
  expect(restored).toEqual([{}, { at: item.at.toJSON() }, new Set([{}])]);
});
