import { afterEach, describe, expect, it, jest } from '@jest/globals';
import { sharedCounters, sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { VersionedMap } from '../../../../src/replication/collections/versioned-map.ts';
import fc from '../../../support/fast-check.ts';
import { GossipCluster } from '../../../support/gossip/cluster.ts';
import { runs } from '../../../support/runs.ts';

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
  };
  it.each(Object.entries(lossy))('rejects %s at any depth, and keeps the value', async (_, bad) => {
    const { map } = await start();
    await map.set('key', 'old');
    for (const value of [bad, [bad], { nested: [1, bad] }])
      await expect(map.set('key', value)).rejects.toMatchObject({ isDefinite: true });
    expect(await map.get('key')).toBe('old');
  });

  it('omits a property that is undefined', async () => {
    const { map } = await start();
    await map.set('key', { name: 'ann', room: undefined });
    expect(Object.keys((await map.get('key'))!)).toEqual(['name']);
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

  const anyStep = fc.record({
    action: fc.constantFrom('add', 'add', 'add', 'delete', 'connect', 'restart'),
    node: fc.nat(2),
  });

  it.each([undefined, 1e9])('counts the additions that no deletion saw (ttlMs %s)', (ttlMs) => {
    const definition = sharedCounters({ ttlMs });
    const property = fc.property(fc.array(anyStep, { minLength: 20, maxLength: 40 }), (steps) => {
      const cluster = new GossipCluster(definition, { nodeCount: 3, hasDisks: true });
      /** Connects all nodes but one for a while. */
      const connect = (absent: number) => {
        cluster.getDelays = (from, to) => (from === absent || to === absent ? [] : [10]);
        cluster.run(20_000);
        cluster.getDelays = () => [];
        cluster.run(100);
      };
      for (const node of [0, 1, 2]) cluster.start(node);
      connect(-1);
      // Each addition is a different power of two, so a set of additions is a number.
      const seen = [0n, 0n, 0n];
      let [added, deleted] = [0n, 0n];
      for (const [position, { action, node }] of steps.entries()) {
        const bit = 1n << BigInt(position);
        if (action === 'restart') cluster.start(node);
        else if (action === 'connect') {
          connect(node);
          const [a, b] = [(node + 1) % 3, (node + 2) % 3];
          seen[a] = seen[b] = seen[a]! | seen[b]!;
        } else if (action === 'add') {
          cluster.ask(node, { type: 'add', key: 'key', amount: Number(bit) });
          [added, seen[node]] = [added | bit, seen[node]! | bit];
        } else {
          cluster.ask(node, { type: 'delete', key: 'key' });
          deleted |= seen[node]!;
        }
        cluster.run(10);
      }
      connect(-1);
      const count = Number(added & ~deleted);
      for (const node of [0, 1, 2])
        expect(cluster.ask(node, { type: 'entries' }).entries).toEqual(
          count ? [['key', count]] : [],
        );
    });
    fc.assert(property, { numRuns: runs(5, 300) });
  });
});

it('a listing reads nothing of the deleted keys under its prefix', async () => {
  const { map, counts } = await start();
  for (let index = 0; index < 100; index++) {
    await Promise.all([map.set(`k${index}`, 1), counts.add(`k${index}`)]);
    if (index > 0) await Promise.all([map.delete(`k${index}`), counts.delete(`k${index}`)]);
  }
  const spies = (['get', 'entriesFrom'] as const).map((name) =>
    jest.spyOn(VersionedMap.prototype, name as 'get'),
  );
  expect([await map.entries('k'), await counts.entries('k')]).toEqual([[['k0', 1]], [['k0', 1]]]);
  const lookups = spies.flatMap((spy) => spy.mock.calls).length;
  expect(lookups).toBeGreaterThan(0);
  expect(lookups).toBeLessThan(10);
});
