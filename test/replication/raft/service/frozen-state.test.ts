import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { jsonPieces } from 'maelstate';
import { defineService, Json, List, request, VersionedMap } from 'maelstate/raft';
import { z } from 'zod';
import { parseNodeArguments } from '../../../../src/node/runtime/options/command-line.ts';
import {
  createInitialApplied,
  deserializeApplied,
  serializeApplied,
} from '../../../../src/replication/raft/state/applied.ts';
import {
  campaign,
  heartbeats,
  startElectedCluster,
} from '../../../support/raft/elected-cluster.ts';
import { defineStore, startStore } from '../../../support/raft/single-node.ts';
import { runs } from '../../../support/runs.ts';

const NAMES = ['a', 'b', '0', '__proto__', 'constructor', 'length'];
const toPairs = (items: unknown[]) => items.map((item, index) => [NAMES[index]!, item] as const);

const SUPPORTED: Record<string, (items: unknown[]) => unknown> = {
  null: () => null,
  text: () => 'Date',
  undefined: () => undefined,
  number: ({ length }) => [NaN, Infinity, -Infinity, -0, 1][length % 5],
  date: ({ length }) => new Date(length || NaN),
  array: (items) => items,
  sparse: (items) => Object.assign([], { 2: items }),
  object: (items) => Object.fromEntries(toPairs(items)),
  shallowlyFrozen: (items) => Object.freeze({ items }),
  dictionary: (items) => Object.setPrototypeOf(Object.fromEntries(toPairs(items)), null),
  map: (items) => new Map(items.map((item) => [item, items.length])),
  mapWithProperty: (items) => Object.assign(new Map(toPairs(items)), { extra: items[0] }),
  set: (items) => new Set(items),
  list: (items) => List.of(items),
  rows: (items) => VersionedMap.of(toPairs(items)),
  numberedRows: (items) => VersionedMap.of(items.entries()),
};

const UNSUPPORTED: typeof SUPPORTED = {
  instance: () => new URL('file:///a'),
  mapSubclass: () => new (class Cache extends Map {})(),
  arraySubclass: () => new (class Stack extends Array {})(),
  bytes: () => new Uint8Array(1),
  function: () => () => 1,
  bigint: () => 1n,
  symbolKey: () => ({ [Symbol()]: 1 }),
  promise: async () => 1,
  cycle: (items) => (items.push(items), items),
  arrayWithProperty: (items) => Object.assign(items, { total: 1 }),
  dateWithProperty: () => Object.assign(new Date(5), { zone: 'UTC' }),
  rowsWithProperty: () => Object.assign(VersionedMap.of(), { ann: 1 }),
  frozenMap: () => Object.freeze(new Map()),
};

/** A value as JSON, which a request can carry. */
type Recipe = [kind: string, ...items: Recipe[]];

const build = ([kind, ...items]: Recipe): any =>
  (SUPPORTED[kind] ?? UNSUPPORTED[kind]!)(items.map(build));

const { recipe } = fc.letrec<{ recipe: Recipe }>((tie) => ({
  recipe: fc
    .tuple(
      fc.constantFrom(...Object.keys(SUPPORTED)),
      fc.oneof({ maxDepth: 3 }, fc.constant([]), fc.array(tie('recipe'), { maxLength: 6 })),
    )
    .map(([kind, items]): Recipe => [kind, ...items]),
}));

const isObject = (value: unknown) => typeof value === 'object' && value !== null;
const listItems = (value: any): any[] =>
  value.toJSON ? [value.toJSON()] : Symbol.iterator in value ? [...value] : [];

/** Exposes classes, private contents, and the order of properties. */
const expose = (value: any): unknown =>
  isObject(value)
    ? [
        Object.getPrototypeOf(value)?.constructor.name,
        Array.isArray(value) ? value.length : listItems(value).map(expose),
        Object.entries(value).map(([name, child]) => [name, expose(child)]),
      ]
    : value;

/** Lists the objects of a state, without the temporary arrays that iterating it creates. */
function listObjects(value: any): any[] {
  if (!isObject(value)) return [];
  const isMap = value instanceof Map || value instanceof VersionedMap;
  const items = value instanceof List ? value.toJSON() : isMap ? [...value].flat() : [];
  const children = [...items, ...(value instanceof Set ? value : []), ...Object.values(value)];
  return [value, ...children.flatMap(listObjects)];
}

function modify(object: any): void {
  if (object instanceof Date) object.setUTCFullYear(2001);
  else if (object instanceof Map) object.set('added', 1);
  else if (object instanceof Set) object.add('added');
  else object.added = 1;
}

const createInitial = () => ({ rows: VersionedMap.of(), log: List.of(), items: [], slots: {} });

/** The ways to add a value to a state. */
const PLACES: Record<string, (state: any, value: unknown) => unknown> = {
  rows: (state, value) => ({ ...state, rows: state.rows.set(`k${state.rows.size % 3}`, value) }),
  log: (state, value) => ({ ...state, log: state.log.append(value) }),
  items: (state, value) => ({ ...state, items: [value, ...state.items.slice(0, 3)] }),
  slots: (state, value) => ({ ...state, slots: { last: value, old: state.slots.last } }),
};

const write = fc.record({
  place: fc.constantFrom(...Object.keys(PLACES)),
  recipe,
  mistake: fc.oneof(
    { arbitrary: fc.constant(null), weight: 3 },
    fc.constant('throw'),
    fc.nat(), // The object to modify
    fc.constantFrom(...Object.keys(UNSUPPORTED)),
  ),
});
const fault = fc.constantFrom('snapshot', 'restart', 'new follower', 'backup');
const history = fc.array(fc.oneof({ arbitrary: write, weight: 3 }, fault), {
  minLength: 8,
  maxLength: 16,
});

function put(state: any, { place, recipe: value, mistake }: any): unknown {
  if (mistake === 'throw') throw new Error('mistake');
  if (typeof mistake === 'number') {
    const objects = listObjects(state);
    modify(objects[mistake % objects.length]);
  }
  const isUnsupported = typeof mistake === 'string';
  return PLACES[place]!(state, build(isUnsupported ? [value[0], [mistake]] : value) ?? null);
}

function checkHistory(steps: readonly any[], isTrusted = false): void {
  const node = defineService({
    isTrusted,
    requests: { put: request({ write: Json }), pad: request() },
    initial: createInitial() as unknown,
    apply: {
      put: (state, body) => ({ state: put(state, body.write), reply: {} }),
      pad: (state) => ({ state, reply: {} }),
    },
  });
  const program = parseNodeArguments(node, ['--kept-entries', '1']);
  const { scenario, play, wipe } = startElectedCluster(program);
  const restartAll = () =>
    play('restart n0', 'restart n1', 'restart n2', 'settle', ...campaign('n0', 'n1', 'n2'));
  const compact = () => {
    const getBase = () => scenario.stateOf('n0')!.persistent.log.base;
    for (const base = getBase(); getBase() === base;) play('tell n0 {"type":"pad"}', 'settle');
  };
  let expected: unknown = createInitial();
  const replies: string[] = [];
  for (const step of steps) {
    if (step === 'snapshot') compact();
    else if (step === 'restart') restartAll();
    else if (step === 'new follower') {
      compact();
      wipe('n2');
    } else if (step === 'backup') {
      const backup = JSON.stringify(node.backup(scenario.getSnapshot('n1') as never));
      for (const id of scenario.nodes) scenario.restore(id, JSON.parse(backup));
      restartAll();
    } else {
      // Only a container can hold the unsupported value.
      const isWrapped = typeof step.mistake === 'string';
      const container = ['array', 'object', 'map', 'set', 'list', 'rows'][step.recipe.length % 6];
      const body = { type: 'put', write: isWrapped ? { ...step, recipe: [container] } : step };
      replies.push(...play(`tell n0 ${JSON.stringify(body)}`, 'settle'));
      if (step.mistake === null)
        expected = PLACES[step.place]!(expected, build(step.recipe) ?? null);
    }
    play(...heartbeats());
    for (const id of scenario.nodes)
      expect(expose(scenario.stateOf(id)!.applied.state)).toEqual(expose(expected));
  }
  const writes = steps.filter((step) => step.place);
  const getReply = ({ mistake }: any) => `n0 → c1 ${mistake === null ? 'put_ok' : 'error code 14'}`;
  expect(replies).toEqual(writes.map(getReply));
}

describe('a cluster with random values, mistakes, snapshots, restarts, and backups', () => {
  it('has exactly the acknowledged writes on every node', () => {
    expect.hasAssertions();
    fc.assert(
      fc.property(history, (steps) => checkHistory(steps)),
      { numRuns: runs(15, 1000), seed: Number(process.env['SEED'] ?? 1) },
    );
  });

  it('fails that check if the engine does not freeze the state', () => {
    const property = fc.property(history, (steps) => checkHistory(steps, true));
    expect(fc.check(property, { endOnFailure: true, seed: 1 }).failed).toBe(true);
  });
});

it('a snapshot restores any supported state, whatever `initial` is', () => {
  const anyInitial = fc.oneof(
    recipe,
    fc.constant<Recipe>(['object', ['rows'], ['array'], ['list']]),
  );
  fc.assert(
    fc.property(anyInitial, recipe, fc.boolean(), (initial, value, isInPieces) => {
      const { service } = defineStore(build(initial), (state) => state);
      const versions = { engine: 4, service: 1 };
      const applied = { ...createInitialApplied(service), versions, state: build(value) };
      const saved = serializeApplied(applied, service);
      const text = isInPieces ? [...jsonPieces(saved as never)].join('') : JSON.stringify(saved);
      const { state } = deserializeApplied(JSON.parse(text), service);
      expect(expose(state)).toEqual(expose(build(value)));
    }),
    { numRuns: runs(1000, 50_000), seed: Number(process.env['SEED'] ?? 1) },
  );
});

it.each(Object.keys(UNSUPPORTED))('`initial` must not contain the value %s', (kind) => {
  expect(() => defineStore({ value: build([kind]) }, (state) => state)).toThrow(
    /A snapshot can't store .* at state\.value/,
  );
});

it.each([
  [1000, 'objects', (next: unknown) => ({ next })],
  [333, 'maps', (next: unknown) => new Map([[1, next]])],
  [333, 'sorted maps', (next: unknown) => VersionedMap.of([[1, next]])],
])('a state can have %d levels of %s, and no more', (limit, _, wrap) => {
  const nest = (value: unknown, count: number): unknown =>
    count > 0 ? nest(wrap(value), count - 1) : value;
  const grow = (state: unknown, key: string) => (key === 'k0' ? nest(null, limit) : wrap(state));
  const store = startStore(defineStore(null, grow, { erasedAt: (state) => Number(!state) }));
  store.put(2);
  store.restart();
  expect([store.hasSnapshot(), store.findLines('n0 stops')]).toEqual([true, []]);
  expect(store.findLines('put_ok')).toHaveLength(1);
  expect(store.findLines('more than 1000 levels of nesting')).not.toEqual([]);
});

it('a snapshot omits later changes to an instance that `save` exposes, and to an unfrozen state', () => {
  class Guests {
    names = ['ann'];
  }
  const save = ({ names }: Guests) => names;
  for (const [state, options, engine] of [
    [new Guests(), { save }, 4],
    [{ names: ['ann'] }, {}, 3],
  ] as const) {
    const { service } = defineStore(engine === 4 ? state : null, (next) => next, options);
    const applied = { ...createInitialApplied(service), versions: { engine, service: 1 }, state };
    const saved = serializeApplied(applied, service);
    (state.names as string[]).push('bob');
    expect(JSON.stringify(saved.state)).toContain('["ann"]');
  }
});

it('a snapshot before engine version 4 describes a dictionary and the Set in it', () => {
  const { service } = defineStore(null, (next) => next);
  const state = [build(['dictionary', ['set', ['null']]])];
  const applied = { ...createInitialApplied(service), versions: { engine: 3, service: 1 }, state };
  expect(serializeApplied(applied, service).types).toEqual({
    0: ['dictionary', { a: ['Set', {}, '[null]'] }],
  });
});

it.each<[string, (state: any) => unknown, string]>([
  ['an equal copy', (state) => ({ at: new Date(5), rows: state.rows.set('a', [1]) }), 'put_ok'],
  ['another property', (state) => ({ ...state, count: 1 }), 'error code 14'],
  ['a string for a Date', (state) => ({ ...state, at: state.at.toJSON() }), 'error code 14'],
  ['a shorter array', (state) => ({ ...state, rows: state.rows.set('a', []) }), 'error code 14'],
])('a read that returns %s gets the right reply', (_, read, reply) => {
  const initial = { at: new Date(5), rows: VersionedMap.ofMembers({ a: [1] }) };
  const store = startStore(defineStore(initial, read, { isRead: () => true }));
  store.put(1);
  expect(store.findLines('→ c1')).toEqual([`n0 → c1 ${reply}`]);
});

it.each([
  [new Date(0), 0],
  [{ at: 0 }, 1],
])('a write is applied only if its schema outputs JSON: %p', (value, count) => {
  const store = startStore(
    defineService({
      requests: { put: request(z.object({ key: z.string().transform(() => [value]) })) },
      initial: 0,
      apply: { put: (total) => ({ state: total + 1, reply: {} }) },
    }),
  );
  store.put(1);
  expect([store.getState(), store.findLines('error code 14').length]).toEqual([count, 1 - count]);
});

it('the contents of a Map count toward the size of the state', () => {
  const store = startStore(
    defineStore(new Map(), (map, key) => new Map(map).set(key, 'x'.repeat(999))),
  );
  store.put(5);
  expect(store.getSize()).toBeGreaterThan(5000);
});
