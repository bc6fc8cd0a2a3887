import { expect, it } from '@jest/globals';
import { defineReplicated, lastWriterWins, request, Type } from 'maelstate/gossip';
import { getMapState } from '../../../../src/replication/gossip/crdts/map-state.ts';
import { planTransfer } from '../../../../src/replication/gossip/link/transfer.ts';
import { GossipCluster } from '../../../support/gossip/cluster.ts';
import { MapCluster } from '../../../support/gossip/map-cluster.ts';

const start = (ttlMs: number | undefined, nodeCount = 1, options = {}) =>
  new MapCluster(lastWriterWins({ ttlMs }), { nodeCount, ...options }).startAll();

const createKeys = (count: number, prefix = '') =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${prefix}${index}`, index]));

it.each([0, -1, NaN, Infinity, '5000', null, true, 5n])('ttlMs cannot be %p', (ttlMs) => {
  expect(() => lastWriterWins({ ttlMs } as never)).toThrow(/^ttlMs must be a positive, finite/);
});

it('a map ignores an argument without ttlMs', () => {
  for (const value of [undefined, null, 5, 'flags', {}].map(lastWriterWins)) {
    const cluster = new MapCluster(value, { nodeCount: 1 }).startAll();
    cluster.put(0, { a: 1 });
    cluster.run(1e10);
    expect(cluster.get(0)).toEqual({ a: 1 });
  }
});

it("a write is visible until exactly ttlMs after its timestamp, by the reader's clock", () => {
  const cluster = start(10_007, 2, { hasDisks: true });
  cluster.hosts[1]!.skewMs = 1000;
  cluster.put(0, { a: 1, b: 1, c: 1 });
  cluster.runUntil(3000);
  cluster.put(0, { b: 2 }, ['c']);
  const readAt = (time: number, node: number) => (cluster.runUntil(time), cluster.get(node));
  expect([readAt(9006, 1), readAt(9007, 1)]).toEqual([{ a: 1, b: 2 }, { b: 2 }]);
  cluster.start(0);
  expect([readAt(10_006, 0), readAt(10_007, 0)]).toEqual([{ a: 1, b: 2 }, { b: 2 }]);
  expect([readAt(13_006, 0), readAt(13_007, 0)]).toEqual([{ b: 2 }, {}]);
});

it('a write handler cannot find an expired key that the node has not forgotten yet', () => {
  const node = defineReplicated({
    requests: { put: request(), find: request({}, { found: Type.Array(Type.Boolean()) }) },
    value: lastWriterWins<number>({ ttlMs: 7 }),
    answer: {
      put: () => ({ change: { a: 1 }, reply: {} }),
      find(map) {
        const found = [map['a'] === 1, 'a' in map, Object.keys(map).length > 0, 'a' in map];
        return { reply: { found } };
      },
    },
  });
  const cluster = new GossipCluster(node, { nodeCount: 1 });
  cluster.start(0);
  cluster.ask(0, { type: 'put' });
  const findAfter = (ms: number) => (cluster.run(ms), cluster.ask(0, { type: 'find' }).found);
  expect([findAfter(6), findAfter(1)]).toEqual([Array(4).fill(true), Array(4).fill(false)]);
});

it('a timestamp in the future extends only the keys that are written with it', () => {
  const cluster = start(10_000, 2);
  cluster.hosts[1]!.skewMs = 5000;
  cluster.put(1, { a: 1 });
  cluster.runUntil(1000);
  cluster.put(0, { a: 2 });
  cluster.put(0, { b: 2 });
  cluster.runUntil(11_000);
  expect(cluster.get(0)).toEqual({ a: 2 });
});

it('one wrong reading of the clock does not hide later writes', () => {
  const cluster = start(1000);
  cluster.hosts[0]!.skewMs = 1e10;
  cluster.put(0, { a: 1 });
  cluster.hosts[0]!.skewMs = 0;
  cluster.put(0, { b: 1 });
  expect(cluster.get(0)).toEqual({ a: 1, b: 1 });
  cluster.run(1100);
  expect(cluster.getContext(0).log.values.keyCount).toBe(1);
});

const map = lastWriterWins({ ttlMs: 1000 });

it.each([
  ['no function of its own', map],
  ['its own valueOf', { ...map, valueOf: map.valueOf.bind(map) }],
  ['its own entryOf', { ...map, entryOf: map.entryOf.bind(map) }],
])('an idle map with %s frees its memory and disk, and then runs no timer', (_, value) => {
  const cluster = new MapCluster(value, { nodeCount: 1, hasDisks: true, memoryLimit: 1e9 });
  cluster.startAll().put(0, { a: 'secret' }, ['b']);
  cluster.run(1100);
  const { snapshot, disk } = cluster.hosts[0]!;
  expect([cluster.getStatus(0).logBytes, cluster.getContext(0).log.toJSON()]).toEqual([0, []]);
  expect([snapshot!.includes('secret'), disk]).toEqual([false, []]);
  cluster.run(3_600_000); // The checks for values to erase end within this time.
  let timerCount = 0;
  cluster.runOn = () => void timerCount++;
  cluster.run(1e9);
  expect(timerCount).toBe(0);
});

it('the memory and the disk of a busy map follow its live keys', () => {
  const cluster = start(1000, 2, { hasDisks: true, memoryLimit: 2e6 });
  const measurePeak = () => {
    let peak = 0;
    for (let step = 0; step < 250; step++) {
      cluster.put(step % 2, createKeys(10, `${cluster.time}/`), [`${cluster.time}`]);
      cluster.run(50);
      const { snapshot, disk } = cluster.hosts[1]!;
      peak = Math.max(peak, JSON.stringify([snapshot, disk, cluster.getContext(1).log]).length);
    }
    return peak;
  };
  expect(measurePeak() * 1.2).toBeGreaterThan(Math.max(measurePeak(), measurePeak()));
  expect(Object.keys(cluster.get(0)).length).toBeGreaterThan(100);
});

it('keys that expire together are forgotten in small steps, with one snapshot at the end', () => {
  const cluster = start(1000, 1, { hasDisks: true, memoryLimit: 2e7 });
  cluster.put(0, createKeys(10_000));
  cluster.run(500);
  cluster.put(0, { last: 1 });
  let snapshotCount = 0;
  cluster.hosts[0]!.actor!.on('disk.snapshot', () => snapshotCount++);
  const counts = [10_001];
  cluster.runOn = (_, handle) => (handle(), counts.push(cluster.getContext(0).log.values.keyCount));
  cluster.run(600);
  const steps = counts.slice(1).map((count, index) => counts[index]! - count);
  expect(Math.max(...steps)).toBeLessThan(1100);
  expect([counts.at(-1), snapshotCount]).toEqual([1, 1]);
});

it('writes forget expired keys even if no timer fires', () => {
  const cluster = start(1000);
  for (let count = 0; count < 10; count++) {
    cluster.hosts[0]!.skewMs += 1000;
    cluster.put(0, createKeys(100, `${count}/`));
  }
  expect(cluster.getContext(0).log.values.keyCount).toBe(100);
});

it('a full map accepts overwrites, accepts new keys as others expire, and alerts once', () => {
  const cluster = start(1000, 1, { memoryLimit: 3e5 });
  const accepted = [0, 0, 0, 0];
  for (let step = 0; step < 400; step++) {
    const { type } = cluster.put(0, { [1000 + step]: 'x'.repeat(1000) });
    accepted[Math.floor(step / 100)]! += Number(type === 'put_ok');
    expect(cluster.put(0, { heartbeat: 1 }).type).toBe('put_ok');
    cluster.run(10);
  }
  expect(accepted).toEqual([40, 40, 40, 40]);
  expect(cluster.hosts[0]!.logs).toEqual([
    expect.stringContaining('is close to'),
    expect.stringContaining('has reached'),
  ]);
});

it('expiry sends no messages, and does not keep a follower from noticing a dead hub', () => {
  const run = (ttlMs?: number) => {
    const cluster = start(ttlMs, 3);
    for (let key = 0; key < 100; key++) {
      cluster.put(1, { [key]: 1 });
      cluster.run(1000);
    }
    cluster.run(30_000);
    cluster.stop(0);
    cluster.run(30_000);
    return [cluster.getStatus(2).hub, cluster.hosts.map((host) => host.receivedMessages)];
  };
  expect(run(100_000)).toEqual(['n1', run()[1]]);
});

it('a hub whose clock is ahead relays writes that it has already forgotten', () => {
  const cluster = start(10_000, 3);
  cluster.hosts[0]!.skewMs = 9900;
  cluster.run(1000);
  for (const key of ['a', 'b']) {
    cluster.put(1, { [key]: 1 });
    cluster.run(50);
  }
  cluster.run(1000);
  expect([cluster.get(0), cluster.get(2)]).toEqual([{}, { a: 1, b: 1 }]);
});

it("a map without ttlMs accepts an empty map's state from a peer and from a disk", () => {
  const source = start(1000, 2, { hasDisks: true });
  source.put(0, { a: 1 });
  source.run(2000);
  const cluster = new MapCluster(lastWriterWins(), { nodeCount: 2, hasDisks: true });
  cluster.hosts[0]!.snapshot = source.hosts[0]!.snapshot;
  cluster.startAll().run(2000);
  expect([cluster.get(1), cluster.getStatus(1).entries]).toEqual([{}, 1]);
  cluster.put(1, { '': 1 });
  cluster.run(2000);
  expect([cluster.get(0), cluster.hosts.flatMap(({ logs }) => logs)]).toEqual([{ '': 1 }, []]);
});

/** Returns a log whose three changes have expired, and that has forgotten some of their six keys. */
function forget(keyCount: number) {
  const values = [1, 2, 3].map((time) => ({
    time,
    by: 'n0:1',
    writes: [[`a${time}`], [`b${time}`]],
  }));
  const log = map.nothing.merge([{ origin: 'n0:1', upTo: 3, values }]);
  const bytes = (keyCount * log.values.weights.current) / 6;
  return log.withValues(log.values.raiseTime(5000).forgetExpired(bytes));
}

const pin = (keyCount: number): any =>
  planTransfer(undefined, forget(keyCount), {}, { origin: 'n0:1' } as never);

it('a state for a disk or a peer never holds half of an expired change', () => {
  const listKeys = (entries: Iterable<any>) => [...entries].map(({ writes }) => writes[0][0]);
  expect(listKeys(forget(3).values.listEntries())).toEqual(['a3', 'b2', 'b3']);
  expect(listKeys(getMapState(forget(3)).entries)).toEqual(['a3', 'b3']);
  expect(listKeys(pin(3).registers.listEntries())).toEqual(['a3', 'b3']);
});

it('a transfer cannot continue with a state that has lost keys since it started', () => {
  expect(pin(1).id).not.toBe(pin(3).id);
});
