import { describe, expect, it } from '@jest/globals';
import { lastWriterWins } from 'maelstate/gossip';
import fc from '../../../support/fast-check.ts';
import { listRetained } from '../../../support/gossip/list-retained.ts';
import { MapCluster } from '../../../support/gossip/map-cluster.ts';
import { runs } from '../../../support/runs.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const NODES = [0, 1, 2];
/** The log may use half of this memory. */
const MEMORY_BYTES = 400_000;

const findMarks = (data: unknown) => JSON.stringify(data)?.match(/secret\d+/g) ?? [];
const readDisk = ({ hosts }: MapCluster, node: number) =>
  findMarks([hosts[node]!.snapshot, hosts[node]!.disk]);

function startCluster(
  options: { ttlMs?: number; nodeCount?: number; hasDisks?: boolean; keepsEntries?: boolean } = {},
) {
  const { ttlMs, nodeCount = NODES.length, hasDisks = true, keepsEntries } = options;
  const map = lastWriterWins({ ttlMs });
  const value = keepsEntries ? { ...map, valueOf: map.valueOf.bind(map) } : map;
  const cluster = new MapCluster(value, { nodeCount, hasDisks, memoryLimit: MEMORY_BYTES });
  // Idle nodes then exchange few messages per hour.
  for (const host of cluster.hosts) host.stalenessMs = 20_000;
  return cluster.startAll();
}

const anyNode = fc.constantFrom(...NODES);
const anyStep = fc.record({
  type: fc.oneof(
    fc.constantFrom('put', 'put', 'delete'),
    fc.constantFrom('stop', 'restart', 'replace', 'isolate', 'starve', 'heal'),
  ),
  node: anyNode,
  key: fc.constantFrom('a', 'b'),
  minutes: fc.constantFrom(0, 0, 1, 1, 20, 49, 65),
});
const anyPlan = fc.record({
  ttlMs: fc.constantFrom(undefined, undefined, 10 * MINUTE, 70 * MINUTE),
  hasDisks: fc.constantFrom(true, true, false),
  /** The percentage of the limit that a value which never changes takes. */
  percent: fc.constantFrom(0, 80),
  steps: fc.array(anyStep, { minLength: 6, maxLength: 12 }),
});
type Plan = typeof anyPlan extends fc.Arbitrary<infer T> ? T : never;

/** Runs a plan, and finds the values that remain an hour after any node last returned them. */
async function runPlan({ percent, steps, ...options }: Plan & { keepsEntries?: boolean }) {
  const cluster = startCluster(options);
  const lastReadAt = new Map<string, number>();
  const references: WeakRef<object>[] = [];
  const leaks = new Set<string>();
  const isOverdue = (mark: string) => cluster.time - lastReadAt.get(mark)! > HOUR;
  const search = (place: string, marks: string[]) =>
    marks.filter(isOverdue).forEach((mark) => leaks.add(`${mark} in ${place}`));
  const track = (data: unknown) =>
    JSON.stringify(data, (_, value) => (value?.mark && references.push(new WeakRef(value)), value));
  const listRunning = () => NODES.filter((node) => cluster.hosts[node]!.actor);
  function read() {
    for (const node of listRunning()) {
      for (const mark of findMarks(cluster.get(node))) lastReadAt.set(mark, cluster.time);
      track(cluster.getContext(node).latestLog.values.toObject());
    }
  }
  function wait(minutes: number) {
    for (const ms of [0, 50, ...Array(minutes).fill(MINUTE)]) {
      cluster.run(ms);
      read();
      if (ms > 0) for (const node of listRunning()) search('a disk', readDisk(cluster, node));
    }
  }
  let isLost = (_from: number, _to: number, _body: any) => false;
  cluster.getDelays = (from, to, body) => {
    search('a message', findMarks(body));
    track(body);
    return isLost(from, to, body) ? [] : [10];
  };

  if (!options.ttlMs) cluster.put(0, { large: ' '.repeat((percent * MEMORY_BYTES) / 400) });
  for (const [index, { type, node, key, minutes }] of steps.entries()) {
    const isRunning = listRunning().includes(node);
    if (type === 'put' && isRunning) {
      lastReadAt.set(`secret${index}`, cluster.time);
      cluster.put(node, { [key]: { mark: `secret${index}` } });
    }
    if (type === 'delete' && isRunning) cluster.put(node, {}, [key]);
    if (type === 'stop') cluster.stop(node);
    if (type === 'replace') cluster.erase(node);
    if (type === 'restart' || type === 'replace') cluster.start(node);
    if (type === 'isolate') isLost = (from, to) => from === node || to === node;
    // The links to this node keep working, but never deliver what they hold.
    if (type === 'starve') isLost = (_, to, body) => to === node && findMarks(body).length > 0;
    if (type === 'heal') isLost = () => false;
    wait(minutes);
  }
  wait(62);

  for (const host of cluster.hosts) if (!host.actor) host.disk = [];
  const overdue = references.filter((reference) => findMarks(reference.deref()).some(isOverdue));
  search('memory', findMarks(await listRetained(overdue)));
  // This also keeps the nodes from being collected before the search.
  for (const node of NODES) cluster.start(node);
  wait(1);
  return { leaks: [...leaks], erasedCount: [...lastReadAt.keys()].filter(isOverdue).length };
}

it('no disk, message, or memory has a value an hour after the last read that returns it', async () => {
  let erasedCount = 0;
  const property = fc.asyncProperty(anyPlan, async (plan) => {
    const result = await runPlan(plan);
    expect(result.leaks).toEqual([]);
    erasedCount += result.erasedCount;
  });
  await fc.assert(property, { numRuns: runs(6, 500), endOnFailure: true });
  expect(erasedCount).toBeGreaterThan(0);
}, 600_000);

const step = (type: string, node: number, minutes = 1) => ({ type, node, key: 'a', minutes });

it('the search finds the values of a map that keeps its entries', async () => {
  const steps = [step('put', 0), step('delete', 0, 61), step('replace', 1)];
  const { leaks } = await runPlan({ hasDisks: true, percent: 0, steps, keepsEntries: true });
  expect(leaks).toEqual(['secret0 in a disk', 'secret0 in a message', 'secret0 in memory']);
});

it('a link gives up a state that is still in transfer when one of its values is overdue', async () => {
  const cluster = new MapCluster(lastWriterWins(), { nodeCount: 2 });
  for (const host of cluster.hosts) host.stalenessMs = 20_000;
  cluster.start(0);
  // Each of these values needs its own part.
  for (let key = 0; key < 45; key++) cluster.put(0, { [key]: ' '.repeat(510_000) });
  for (const mark of ['secret1', 'secret2']) cluster.put(0, { last: { mark } });
  cluster.run(HOUR);
  const reference = new WeakRef(cluster.getContext(0).log.values.toObject().last);
  let partCount = 0;
  const startedAt = cluster.time;
  cluster.getDelays = (_from, _to, body) => {
    if (!body.news?.[0]?.mapState) return [10];
    if (cluster.time < startedAt + partCount * 1.5 * MINUTE) return [];
    partCount++;
    return [10];
  };
  cluster.start(1);
  cluster.run(MINUTE);
  cluster.put(0, {}, ['last']);
  cluster.run(59 * MINUTE);
  expect(await listRetained([reference])).toEqual([]);
  expect([partCount > 35, cluster.get(1)]).toEqual([true, {}]);
});

describe('a node', () => {
  it('erases a value within minutes if it receives the deletion late', () => {
    const cluster = startCluster();
    cluster.put(0, { a: 'secret1' });
    cluster.run(MINUTE);
    cluster.getDelays = (from, to) => (from === 2 || to === 2 ? [] : [10]);
    cluster.put(0, {}, ['a']);
    cluster.run(45 * MINUTE);
    expect(readDisk(cluster, 2)).toEqual(['secret1']);
    cluster.getDelays = () => [10];
    cluster.run(15 * MINUTE);
    expect(readDisk(cluster, 2)).toEqual([]);
  });

  it('erases a value whose timestamp is in the future', () => {
    const cluster = startCluster();
    cluster.hosts[1]!.skewMs = 24 * HOUR;
    cluster.put(1, { a: 'secret1' });
    cluster.put(1, {}, ['a']);
    cluster.run(HOUR);
    expect(readDisk(cluster, 0)).toEqual([]);
  });

  it('writes few snapshots if a wrong clock makes every write look overdue', () => {
    const cluster = startCluster();
    cluster.hosts[1]!.skewMs = -24 * HOUR;
    const snapshots = new Set();
    for (let count = 0; count < 60; count++) {
      cluster.put(1, { a: count });
      cluster.run(10_000);
      snapshots.add(cluster.hosts[0]!.snapshot);
    }
    expect(snapshots.size).toBeLessThan(8);
  });

  it('keeps the entries of a map that has replaced nothing', () => {
    const cluster = startCluster({ nodeCount: 1 });
    cluster.put(0, { a: 1 });
    cluster.run(2 * HOUR);
    cluster.start(0);
    cluster.run(HOUR);
    expect(cluster.hosts[0]!.snapshot).toBeUndefined();
  });

  it('erases the keys of its snapshot that expired while it was stopped', () => {
    const cluster = startCluster({ nodeCount: 1, ttlMs: 2 * HOUR });
    cluster.put(0, { a: 'secret1' });
    cluster.put(0, { a: 'secret2' });
    cluster.run(HOUR);
    cluster.stop(0);
    cluster.run(2 * HOUR);
    expect(readDisk(cluster, 0)).toEqual(['secret2']);
    cluster.start(0);
    cluster.run(50);
    expect(readDisk(cluster, 0)).toEqual([]);
  });
});

it('a large map that is refreshed in batches has as much room after an erasure and a restart', () => {
  const cluster = startCluster({ nodeCount: 2 });
  for (let count = 0; count < 3 * 5; count++) {
    const keys = Array.from({ length: 50 }, (_, key) => `${count % 5}/${key}`);
    cluster.put(0, Object.fromEntries(keys.map((key) => [key, count])));
    cluster.run(MINUTE);
  }
  const { logBytes } = cluster.getStatus(0);
  cluster.run(HOUR);
  cluster.erase(1);
  cluster.startAll().run(MINUTE);
  expect(logBytes).toBeGreaterThan(MEMORY_BYTES / 4);
  for (const node of [0, 1]) expect(cluster.getStatus(node).logBytes! / logBytes!).toBeCloseTo(1);
});
