import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, it, jest } from '@jest/globals';
import { sharedCounters, sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { counterLayout } from '../../../../src/replication/gossip/crdts/counter-map.ts';
import { Registers } from '../../../../src/replication/gossip/crdts/registers.ts';
import { VersionedMap } from '../../../../src/replication/collections/versioned-map.ts';
import { GossipCluster } from '../../../support/gossip/cluster.ts';
import { waitUntil } from '../../../support/wait-until.ts';

const opened: { close(): Promise<void> }[] = [];
afterEach(async () => {
  jest.restoreAllMocks();
  await Promise.all(opened.splice(0).map((served) => served.close()));
});

async function start() {
  const state = await serve({ map: sharedMap<unknown>(), counts: sharedCounters() }, { log() {} });
  opened.push(state);
  return state;
}

describe('sharedMap', () => {
  it('stores copies of JSON values under any key, and lists a prefix in order', async () => {
    const { map } = await start();
    const keys = ['', '__proto__', 'a', 'a b', 'a"', 'ab', 'a😀', 'b'];
    for (const key of keys.toReversed()) await map.set(key, key === 'a' ? null : [key]);
    await map.delete('ab');
    ((await map.get('b')) as string[]).push('changed');
    expect(await Promise.all(['a', 'b', 'ab', 'constructor'].map(map.get))).toEqual([
      null,
      ['b'],
      undefined,
      undefined,
    ]);
    const list = async (prefix?: string) => (await map.entries(prefix)).map(([key]) => key);
    expect(await list()).toEqual(keys.filter((key) => key !== 'ab'));
    expect(await list('a')).toEqual(['a', 'a b', 'a"', 'a😀']);
    expect(await list('a😀'.slice(0, 2))).toEqual(['a😀']);
  });

  const cycle: unknown[] = [];
  cycle.push(cycle);
  const lossy = {
    NaN,
    Infinity,
    undefined,
    'a Map': new Map([[1, 2]]),
    'a Set': new Set(),
    'a Date': new Date(0),
    'a Buffer': Buffer.from('a'),
    'a bigint': 1n,
    'a function': () => {},
    'an object with toJSON': { toJSON: () => 1 },
    'a cycle': cycle,
    'a string that encodes a number': '\uE000number:1',
    'a property that is undefined': { room: undefined },
    'a symbol as a name': { [Symbol('a')]: 1 },
    'an array with properties': /a/.exec('a'),
    'a subclass of Array': new (class List extends Array {})(),
  };
  it.each(Object.entries(lossy))('rejects %s at any depth, and keeps the value', async (_, bad) => {
    const { map } = await start();
    await map.set('key', 'old');
    for (const value of [bad, [bad], { nested: [1, bad] }])
      await expect(map.set('key', value)).rejects.toMatchObject({ isDefinite: true });
    expect(await map.get('key')).toBe('old');
  });

  it('names the key and the property that is undefined', async () => {
    const { map } = await start();
    await expect(map.set('ann', { room: undefined })).rejects.toThrow(/"ann".*"room".*Use null/);
  });

  it.each([{ ttl: 1 }, 1000, { ttlMs: 0 }, { ttlMs: '1' }])('rejects the options %j', (options) => {
    expect(() => sharedMap(options as never)).toThrow('ttlMs');
  });

  it('needs a cluster name on NATS', async () => {
    const starting = serve(sharedMap(), { nats: 'nats://127.0.0.1:1', nodes: 'auto' });
    await expect(starting).rejects.toThrow('needs a cluster name');
  });
});

describe('sharedCounters', () => {
  it('adds, lists, and deletes counts', async () => {
    const { counts } = await start();
    expect([await counts.add('a'), await counts.add('a', 4), await counts.get('b')]).toEqual([
      1, 5, 0,
    ]);
    await Promise.all([counts.add('b'), counts.add('zero', 0), counts.delete('a')]);
    expect(await counts.entries()).toEqual([['b', 1]]);
    expect(await counts.add('a', 2)).toBe(2);
  });

  it.each([-1, NaN, Infinity, null, '1'])('rejects the amount %p', async (amount) => {
    const { counts } = await start();
    await expect(counts.add('a', amount as number)).rejects.toMatchObject({ isDefinite: true });
    expect(await counts.entries()).toEqual([]);
  });
});

describe('a change of the ttlMs of sharedCounters', () => {
  /** Calls `write` with a node, and returns a node that has another `ttlMs` and the same disk. */
  function restart([before, after]: (number | undefined)[], write: (old: GossipCluster) => void) {
    const [old, cluster] = [before, after].map(
      (ttlMs) => new GossipCluster(sharedCounters({ ttlMs }), { nodeCount: 1, hasDisks: true }),
    ) as [GossipCluster, GossipCluster];
    old.start(0);
    write(old);
    old.run(1000);
    const { snapshot, disk } = old.hosts[0]!;
    Object.assign(cluster.hosts[0]!, { snapshot, disk });
    cluster.run(old.time);
    cluster.start(0);
    return cluster;
  }

  it('opens the data after every key has expired', () => {
    const cluster = restart([1000, undefined], (old) => {
      old.ask(0, { type: 'add', key: 'a' });
      old.run(60_000);
      expect(old.hosts[0]!.snapshot).toContain('[[""]]');
    });
    cluster.ask(0, { type: 'add', key: 'b' });
    cluster.run(1000);
    expect(cluster.ask(0, { type: 'entries' }).entries).toEqual([['b', 1]]);
  });

  it('keeps a deletion that is older than the new lifetime, if an addition followed it', () => {
    const cluster = restart([undefined, 60_000], (old) => {
      old.ask(0, { type: 'add', key: 'a', amount: 100 });
      old.ask(0, { type: 'delete', key: 'a' });
      old.run(120_000);
      old.ask(0, { type: 'add', key: 'a' });
    });
    expect(cluster.ask(0, { type: 'get', key: 'a' }).value).toBe(1);
  });
});

describe('the watchers of a prefix', () => {
  it('get the current keys and then each change, but no write that keeps a value', async () => {
    const { map } = await start();
    await map.set('a/1', { x: 1, y: 2 });
    const [changes, lists]: unknown[][] = [[], []];
    const watching = (async () => {
      for await (const { key, value } of map.watch('a/')) changes!.push([key, value]);
    })();
    map.subscribe('a/', (entries) => lists!.push(entries.length));
    map.subscribe('a/', () => lists!.push('ended'))();
    for (const write of [
      () => map.set('a/1', { y: 2, x: 1 }),
      () => map.set('b/1', 1),
      () => map.delete('a/2'),
      () => map.set('a/2', null),
      () => map.delete('a/1'),
    ])
      await nextTurn().then(write);
    await map.close();
    await watching;
    expect(changes).toEqual([
      ['a/1', { x: 1, y: 2 }],
      ['a/2', null],
      ['a/1', undefined],
    ]);
    expect(lists).toEqual([1, 2, 1]);
  });

  it('notice a change at the end of a large list', async () => {
    const { map } = await start();
    await map.set('a', 'x'.repeat(50_000));
    const lasts: unknown[] = [];
    map.subscribe('', (entries) => lasts.push(entries[1]?.[1]));
    for (const value of [1, 2])
      await map.set('b', value).then(() => waitUntil(() => lasts.includes(value)));
    expect(lasts).toEqual([undefined, 1, 2]);
  });

  it('give a slow consumer only the latest values, also after close()', async () => {
    const { counts } = await start();
    await counts.add('a');
    const watcher = counts.watch();
    await watcher.next();
    await Promise.all([counts.add('a'), counts.add('b'), counts.add('a'), counts.delete('b')]);
    await counts.close();
    expect((await watcher.next()).value).toEqual({ key: 'a', value: 3 });
    expect((await watcher.next()).done).toBe(true);
  });

  it("reject with their signal's reason, and reject a prefix that isn't a string", async () => {
    const { map } = await start();
    const controller = new AbortController();
    const waiting = map.watch('', controller).next();
    controller.abort('enough');
    await expect(waiting).rejects.toBe('enough');
    expect(() => map.watch({ type: 'entries' } as never)).toThrow('must be a string');
  });
});

it('a listing reads nothing of the deleted keys under its prefix', async () => {
  const { map, counts } = await start();
  for (let index = 0; index < 100; index++) {
    await Promise.all([map.set(`k${index}`, 1), counts.add(`k${index}`)]);
    if (index > 0) await Promise.all([map.delete(`k${index}`), counts.delete(`k${index}`)]);
  }
  const spies = (['get', 'entriesFrom', 'listPrefix'] as const).map((name) =>
    jest.spyOn(VersionedMap.prototype, name as 'get'),
  );
  expect([await map.entries('k'), await counts.entries('k')]).toEqual([[['k0', 1]], [['k0', 1]]]);
  const lookups = spies.flatMap((spy) => spy.mock.calls).length;
  expect(lookups).toBeGreaterThan(0);
  expect(lookups).toBeLessThan(10);
});

it.each([
  { deletions: 0, reads: 0, listed: [['key', 1000]] },
  { deletions: 100, reads: 1, listed: [['key', 800]] },
  { deletions: 500, reads: 1, listed: [] },
])('a batch of 500 shares with $deletions deletions reads their count $reads times', (row) => {
  const shares = Array.from({ length: 500 }, (_, index) => ({
    time: 1,
    by: `n${index}:1`,
    writes: [
      [['key', `n${index}:1/0`], 2],
      [{ seen: ['key', `n${index}:1`] }, [[`n${index}:1/0`, 2, index < row.deletions ? 2 : 0]]],
    ],
  }));
  const get = jest.fn(counterLayout.get);
  const registers = Registers.withClock(undefined, { ...counterLayout, get }).appendAll(shares);
  expect(get).toHaveBeenCalledTimes(row.reads);
  expect(registers.index!.list(registers, '')).toEqual(row.listed);
  // The listing doesn't read a deleted key.
  expect(get).toHaveBeenCalledTimes(row.reads + row.listed.length);
});
