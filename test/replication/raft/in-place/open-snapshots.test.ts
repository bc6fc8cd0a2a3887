import { expect, it } from '@jest/globals';
import fc from 'fast-check';
import { jsonPieces } from 'maelstate';
import { List } from '../../../../src/replication/collections/list.ts';
import { VersionedMap } from '../../../../src/replication/collections/versioned-map.ts';
import { protectOpenSnapshots } from '../../../../src/replication/raft/in-place/open-snapshots.ts';
import {
  createInitialApplied,
  deserializeApplied,
  serializeApplied,
} from '../../../../src/replication/raft/state/applied.ts';
import { parseNodeArguments } from '../../../../src/node/runtime/options/command-line.ts';
import { heartbeats, startElectedCluster } from '../../../support/raft/elected-cluster.ts';
import { defineStore } from '../../../support/raft/single-node.ts';
import { runs } from '../../../support/runs.ts';

/** Opens a snapshot. `write` serializes some of its pieces, and `finish` restores its state. */
function openSnapshot(state: unknown, options: Parameters<typeof defineStore>[2] = {}) {
  const { service } = defineStore(null, (next) => next, options);
  const saved = serializeApplied({ ...createInitialApplied(service), state }, service);
  const pieces = jsonPieces(saved as never);
  let text = '';
  return {
    write(count: number) {
      for (let index = 0; index < count; index++) text += pieces.next().value ?? '';
    },
    finish: (): any => deserializeApplied(JSON.parse(text + [...pieces].join('')), service).state,
  };
}

const ITEM_LISTS: Record<string, (state: any, key: number) => number[]> = {
  byName: (state, key) => state.byName.get(`k${key}`).items,
  byNumber: (state, key) => state.byNumber.delete(-1).get(key).items,
  plain: (state, key) => state.plain[key].items,
  list: (state, key) => state.list.slice(key, 1)[0].items,
};

it('a snapshot has the state of its start, however writing it interleaves with changes in place', () => {
  const keys = [0, 1, 2, 10];
  const createEntries = () => Array.from({ length: 11 }, () => ({ items: [] as number[] }));
  const read = (state: unknown) =>
    Object.values(ITEM_LISTS).map((getItems) => keys.map((key) => [...getItems(state, key)]));
  const step = fc.oneof(
    fc.constant('open' as const),
    fc.record({ snapshot: fc.nat(), pieces: fc.nat(25) }),
    fc.record({ part: fc.constantFrom(...Object.keys(ITEM_LISTS)), key: fc.constantFrom(...keys) }),
  );
  fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 15 }), (steps) => {
      const state = {
        byName: VersionedMap.of(createEntries().map((entry, key) => [`k${key}`, entry])),
        plain: createEntries(),
        byNumber: VersionedMap.of(createEntries().entries()),
        list: List.of(createEntries()),
      };
      const open = () => ({ expected: read(state), ...openSnapshot(state) });
      const snapshots = [open()];
      for (const [index, next] of steps.entries()) {
        if (next === 'open') snapshots.push(open());
        else if ('pieces' in next) snapshots[next.snapshot % snapshots.length]!.write(next.pieces);
        else protectOpenSnapshots(() => ITEM_LISTS[next.part]!(state, next.key).push(index));
      }
      for (const { expected, finish } of snapshots) expect(read(finish())).toEqual(expected);
    }),
    { numRuns: runs(50) },
  );
});

it('a snapshot omits later changes to the Set of an entry, and a Map that replaces a value', () => {
  const map = VersionedMap.ofMembers<any>({ a: { tags: new Set([1]) }, b: { counts: null } });
  const snapshot = openSnapshot(map);
  protectOpenSnapshots(() => {
    map.get('a').tags.add(2);
    map.get('b').counts = new Map([['a', 1]]);
  });
  expect(snapshot.finish().entries()).toEqual([
    ['a', { tags: new Set([1]) }],
    ['b', { counts: null }],
  ]);
});

it('an entry that a handler only reads keeps its identity with the Set of an earlier entry', () => {
  const user = { name: 'Ann' };
  const map = VersionedMap.ofMembers<object>({ admins: new Set([user]), user });
  const snapshot = openSnapshot(map);
  protectOpenSnapshots(() => map.get('user'));
  const restored = snapshot.finish();
  expect(restored.get('admins').has(restored.get('user'))).toBe(true);
});

it('a snapshot of a state with hundreds of properties omits later changes', () => {
  const others = Object.fromEntries(Array.from({ length: 300 }, (_, index) => [`p${index}`, 0]));
  const state = { ...others, items: [1], map: VersionedMap.ofMembers({ a: [1] }) };
  const snapshot = openSnapshot(state);
  protectOpenSnapshots(() => [state.items.push(2), state.map.get('a')!.push(2)]);
  const { items, map } = snapshot.finish();
  expect([items, map.get('a')]).toEqual([[1], [1]]);
});

it('a snapshot omits later changes to the objects that a custom `save` returns', () => {
  const state = { items: [1] };
  const snapshot = openSnapshot(state, { save: ({ items }: any) => items, restore: (all) => all });
  protectOpenSnapshots(() => state.items.push(2));
  expect(snapshot.finish()).toEqual([1]);
});

it('a snapshot follows `toJSON`, which can hide a cycle', () => {
  class Folder {
    readonly names = ['a'];
    readonly root = { owner: this };
    toJSON = () => this.names;
  }
  const folder = new Folder();
  const snapshots = [openSnapshot(folder), openSnapshot({ folder })];
  protectOpenSnapshots(() => folder.names.push('b'));
  expect(snapshots.map(({ finish }) => finish())).toEqual([['a'], { folder: ['a'] }]);
});

it("a handler can use a state that a snapshot can't store", () => {
  const state = { total: 1n, map: VersionedMap.ofMembers({ a: [1n] }) };
  const snapshot = openSnapshot(state);
  protectOpenSnapshots(() => expect(state.map.get('a')).toEqual([1n]));
  expect(snapshot.finish).toThrow('BigInt');
});

/** Returns a map with entries of one million characters, which count their serializations. */
function createLargeMap(size: number) {
  const counter = { count: 0 };
  const createEntry = () => ({ toJSON: () => (counter.count++, 'x'.repeat(1e6)) });
  const map = VersionedMap.of(Array.from({ length: size }, (_, key) => [key, createEntry()]));
  const getAll = () => map.forEach((_, key) => map.get(key));
  return { counter, map, getAll };
}

it('one batch of log entries serializes at most 4 MB early, and a read serializes nothing', () => {
  const { counter, map, getAll } = createLargeMap(10);
  const snapshot = openSnapshot(map);
  getAll();
  expect(counter.count).toBe(0);
  for (const count of [4, 8]) {
    protectOpenSnapshots(getAll);
    expect(counter.count).toBe(count);
  }
  snapshot.finish();
});

it('an entry that has been written is not serialized again', () => {
  const { counter, map, getAll } = createLargeMap(2);
  const snapshot = openSnapshot(map);
  while (counter.count === 0) snapshot.write(1);
  protectOpenSnapshots(getAll);
  expect(counter.count).toBe(2);
  snapshot.finish();
});

it('abandoned snapshots are closed before a snapshot that is being written', () => {
  let count = 0;
  const map = VersionedMap.ofMembers({ a: Object.assign([1], { toJSON: () => ++count }) });
  const items = [1];
  const written = openSnapshot(VersionedMap.ofMembers({ items }));
  written.write(1);
  const abandoned = Array.from({ length: 100 }, () => openSnapshot(map));
  protectOpenSnapshots(() => {
    map.get('a');
    VersionedMap.ofMembers({ items }).get('items')!.push(2);
  });
  expect(count).toBeLessThan(16);
  expect(written.finish().get('items')).toEqual([1]);
  for (const { finish } of abandoned) finish();
});

it('a follower that gets a snapshot in chunks does not repeat the writes that the leader applied in place', () => {
  const put = (lists: VersionedMap<string, string[]>, key: string) => {
    const list = lists.get(key) ?? [];
    list.push(key.repeat(100_000));
    return lists.set(key, list);
  };
  const service = defineStore(VersionedMap.of(), put, { erasedAt: (lists: any) => lists.size });
  const { scenario, play } = startElectedCluster(() => parseNodeArguments(service, []));
  const write = (key: string) => play(`tell n0 {"type":"put","key":"${key}"}`, 'settle');
  const getLengths = (id: string) =>
    [...(scenario.stateOf(id)!.applied.state as any)].map(([, list]) => list.length);
  play('cut n2');
  for (const key of 'abcdef') write(key);
  play('heal n2');
  const isReceiving = () => scenario.stateOf('n2')!.incoming !== null;
  for (let round = 0; round < 10 && !isReceiving(); round++)
    play('pass n0 100', 'deliver n0 n2', 'sync n2', 'deliver n2 n0', 'settle n0 n1');
  expect(isReceiving()).toBe(true);
  play('cut n2');
  write('f');
  play('heal n2', ...heartbeats('n0', 6));
  expect(['n0', 'n2'].map(getLengths)).toEqual([0, 1].map(() => [1, 1, 1, 1, 1, 2]));
});
