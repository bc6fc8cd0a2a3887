import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { List, VersionedMap } from 'maelstate/raft';
import { serve } from 'maelstate/service';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { advanceAll, RaftScenario } from '../../support/raft/raft-scenario.ts';
import { defineStore, startStore } from '../../support/raft/single-node.ts';

const REFUSAL = 'gives another state than the one that was acknowledged';

class Keys {
  readonly #keys: string[];
  text?: string;
  constructor(keys: string[] = []) {
    this.#keys = keys;
  }
  list() {
    this.text ??= this.#keys.join(); // A cache
    return this.#keys;
  }
}

function buildTree(keys: string[]) {
  const root = { children: [] as object[] };
  for (const key of keys) root.children.push({ key, root });
  return root;
}

/** Each kind of state holds a list of keys. */
const kinds: Record<
  string,
  { build(keys: any): unknown; list(state: any): string[]; isSaved?: true }
> = {
  array: { build: (keys) => keys, list: (keys) => keys },
  map: {
    build: (keys) => ({ map: VersionedMap.of(keys.entries()) }),
    list: ({ map }) => [...map].map(([, key]) => key),
  },
  set: { build: (keys) => ({ set: new Set(keys) }), list: ({ set }) => [...set] },
  savedList: { build: (keys) => List.of(keys), list: (list) => list.toJSON(), isSaved: true },
  instance: { build: (keys) => new Keys(keys), list: (keys) => keys.list(), isSaved: true },
  cycle: {
    build: buildTree,
    list: ({ children }) => children.map(({ key }: any) => key),
    isSaved: true,
  },
};

describe.each(Object.entries(kinds))('a state of the kind %s', (_, { build, list, isSaved }) => {
  const define = (editedKey?: string, options = {}) =>
    defineStore(
      build([]),
      (state, key) => build([...list(state), key === editedKey ? 'edited' : key]),
      { ...(isSaved && { save: list, restore: build }), ...options },
    );

  test.each([1, 2, 21, 22, 23, 24])(
    'is the acknowledged one after %d writes, an edit, and a restart, or the node stops',
    (count) => {
      const keys = Array.from({ length: count }, (__, index) => `k${index}`);
      const store = startStore(define(), { compacts: true });
      store.put(count);
      expect(store.hasSnapshot()).toBe(count > 20);
      for (const key of keys.slice(-3)) {
        const refusals = store.findLines(REFUSAL).length;
        store.restart(define(key));
        const hasStopped = store.findLines(REFUSAL).length > refusals;
        // An edit is harmless only if a snapshot has replaced the entry.
        expect(hasStopped || (count > 20 && `${list(store.getState())}` === `${keys}`)).toBe(true);
        store.restart(define());
        expect(list(store.getState())).toEqual(keys);
      }
    },
  );

  test('survives an edit with a new version and `previous`, even after one without `previous`', () => {
    const store = startStore(define());
    store.put(1);
    store.restart(define('k0', { version: 2 }));
    store.restart(define());
    store.restart(define('k0', { version: 2, previous: define() }));
    expect([store.findLines(REFUSAL).length, list(store.getState())]).toEqual([1, ['k0']]);
  });
});

test.each([
  ['another value', { limit: 2 }, 1],
  ['a new empty map', { limit: 1, added: VersionedMap.of() }, 0],
])(
  'a restart with %s in `initial` is rejected only if the state differs',
  (_, initial, refusals) => {
    const put = (state: object, last: string) => ({ ...state, last });
    const store = startStore(defineStore({ limit: 1 }, put));
    store.put(2);
    store.restart(defineStore(initial, put));
    expect(store.findLines(REFUSAL)).toHaveLength(refusals);
  },
);

test('a follower with an edited handler stops, and the others keep their state', () => {
  let service = defineStore('', (_, key) => key);
  const scenario = new RaftScenario(() => parseNodeArguments(service, []));
  const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
  const wait = [...advanceAll(100), ...advanceAll(100), ...advanceAll(100)];
  play('start 3 disks', ...wait, 'tell n0 {"type":"put","key":"a"}', ...wait);
  service = defineStore('', (_, key) => key.toUpperCase());
  expect(play('restart n2', ...wait, ...wait).join()).toMatch(new RegExp(`n2 stops: .*${REFUSAL}`));
  expect(scenario.stateOf('n0')!.applied.state).toBe('a');
});

test('a graceful stop records the last write of a state that is too large to digest sooner', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'replay-'));
  const items = Array.from({ length: 20_000 }, () => 0);
  const start = (suffix: string) =>
    serve(
      defineStore({ items }, (_, key) => ({ items, key: key + suffix }), { name: 'keys' }),
      { dataDir, log() {} },
    );
  try {
    const service: any = await start('');
    await service.put({ key: 'a' });
    await service.close();
    await expect(start('!')).rejects.toThrow(REFUSAL);
  } finally {
    rmSync(dataDir, { recursive: true });
  }
});

describe('a state with class instances', () => {
  class Link {
    next: Link | null;
    constructor(next: Link | null) {
      this.next = next;
    }
  }
  const build = (length: number) =>
    Array.from({ length }).reduce<Link | null>((next) => new Link(next), null);
  const count = (link: Link | null) => {
    let length = 0;
    for (; link; link = link.next) length++;
    return length;
  };

  test('is compacted even if they form a long chain', () => {
    const put = (link: Link) => new Link(link);
    const service = defineStore(build(20_000), put, { save: count, restore: build as never });
    const store = startStore(service, { compacts: true });
    store.put(30);
    expect([store.hasSnapshot(), store.findLines('took no snapshot')]).toEqual([true, []]);
  });

  function countSaves(padding: string) {
    const saves = { count: 0 };
    const save = (link: any) => (saves.count++, `${count(link)} ${padding}`);
    const restore = (text: any) => build(Number.parseInt(text));
    const store = startStore(defineStore(build(1), (link) => new Link(link), { save, restore }));
    store.put(30);
    return { saves, store };
  }

  test('is not saved for each write if `save` returns a long string', () => {
    expect(countSaves('x'.repeat(2_000_000)).saves.count).toBeLessThan(5);
  });

  test('is not saved for each stored digest at a restart', () => {
    const { saves, store } = countSaves('');
    saves.count = 0;
    store.restart();
    expect(count(store.getState())).toBe(31);
    expect(saves.count).toBeLessThan(10);
  });
});

test('a write to a large map has a digest, even if the one before it covered the whole state', () => {
  const initial = VersionedMap.of(Array.from({ length: 20_000 }, (_, key) => [`${key}`, 0]));
  const define = (value: number) => defineStore(initial, (map, key) => map.set(key, value));
  const store = startStore(define(1));
  store.put(1);
  store.restart(define(2));
  expect(store.findLines(REFUSAL)).toHaveLength(1);
});

test('a node checks its snapshot for a follower once, even if it loses its term and applies more writes', () => {
  let checks = 0;
  const define = (id: string) =>
    defineStore({ count: 0 }, ({ count }) => ({ count: count + 1 }), {
      save: ({ count }: any) => count,
      restore: (count) => ((checks += Number(id === 'n0')), { count }),
    });
  const scenario = new RaftScenario((id) =>
    parseNodeArguments(define(id), ['--kept-entries', '10']),
  );
  const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
  const write = ['tell n0 {"type":"put","key":"a"}', 'settle'];
  play('start 3 disks', ...advanceAll(100), 'cut n2');
  while (scenario.stateOf('n0')!.persistent.log.base === 0) play(...write);
  checks = 0;
  play('heal n2');
  play('pass n0 100', 'deliver n0 n2', 'sync n2', 'deliver n2 n0');
  expect(checks).toBe(1);
  const { currentTerm } = scenario.stateOf('n0')!.persistent;
  play('drop', 'cut n2', 'settle', ...write, 'cut n1');
  for (let round = 0; round < 15; round++) play(...advanceAll(100));
  play('heal n1', 'pass n0 600', 'settle');
  expect(scenario.stateOf('n0')!.persistent.currentTerm).toBeGreaterThan(currentTerm);
  play('heal n2', ...advanceAll(100), ...advanceAll(100), ...advanceAll(100));
  expect(checks).toBe(1);
  expect(scenario.stateOf('n2')!.applied.state).toEqual(scenario.stateOf('n0')!.applied.state);
});

describe('an incomplete `save`', () => {
  class Account {
    count: number;
    constructor(count = 0) {
      this.count = count;
    }
  }
  const put = ({ count }: Account) => ({ count: count + 1 });
  const lossy = { save: () => null, restore: () => ({ count: 0 }) };

  test.each([
    ['a property', defineStore({ count: 0 }, put, lossy)],
    [
      'a field of an instance',
      defineStore(new Account(), ({ count }) => new Account(count + 1), {
        ...lossy,
        restore: () => new Account(),
      }),
    ],
  ])('that omits %s keeps the log', (_, service) => {
    const store = startStore(service, { compacts: true });
    store.put(30);
    store.restart();
    expect([store.hasSnapshot(), store.getState().count]).toEqual([false, 30]);
    expect(store.findLines("don't reproduce state.count").length).toBeGreaterThan(0);
    expect(() => service.restore(store.readDisk())).toThrow('Cannot create a backup');
  });

  test('keeps the log at an erasure, until it is fixed', () => {
    const erasedAt = ({ count }: Account) => count;
    const store = startStore(defineStore({ count: 0 }, put, { ...lossy, erasedAt }));
    store.put(2);
    expect(store.hasSnapshot()).toBe(false);
    store.restart(
      defineStore({ count: 0 }, put, { save: (state) => state, restore: (json) => json, erasedAt }),
    );
    expect([store.hasSnapshot(), store.getState()]).toEqual([true, { count: 2 }]);
  });

  test('keeps the leader from sending a snapshot to a follower', () => {
    const save = ({ count }: Account) => ({ count: Math.min(count, 25) });
    const service = defineStore({ count: 0 }, put, { save, restore: (json) => json });
    const scenario = new RaftScenario(parseNodeArguments(service, ['--kept-entries', '3']));
    const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
    play('start 3 disks', ...advanceAll(100), 'cut n2');
    for (let count = 0; count < 26; count++) play('tell n0 {"type":"put","key":"a"}', 'settle');
    expect(scenario.stateOf('n0')!.persistent.log.base).toBeGreaterThan(2);
    const lines = play('heal n2', ...advanceAll(100), ...advanceAll(100));
    expect(lines.join()).toMatch(/n2 → n0 appended.*success false/);
    expect(lines.join()).not.toMatch('install_snapshot');
  });
});
