import { expect, it } from '@jest/globals';
import { draw, seeded } from 'maelstate';
import { defineReplicated, growingSet, Json, request, Type } from 'maelstate/gossip';
import fc from '../../support/fast-check.ts';
import { GossipCluster } from '../../support/gossip/cluster.ts';
import { runs } from '../../support/runs.ts';

/*
 * Gossip with slow disks, narrow connections, large backlogs, and loss. The oracle is the list of
 * acknowledged writes, and the bytes that crossed the network.
 */

interface Conditions {
  seed: number;
  nodeCount: number;
  isService: boolean;
  /** The time that each sync takes, or `undefined` for nodes without disks. */
  syncMs: number | undefined;
  latencyMs: number;
  /** The probability of losing a message. It lasts until the end, as does the reordering. */
  loss: number;
  reorders: boolean;
  /** The node that starts late, and finds a backlog. */
  latecomer: number;
  /** The speed of its connection. */
  megabitsPerSecond: number;
  backlog: { entries: number; entryBytes: number };
  /** The nodes that get a write every `writeIntervalMs`, also while the test checks the result. */
  writers: number[];
  writeIntervalMs: number;
  /** The node whose disk hangs once the latecomer has started. */
  hung?: number | undefined;
}

/** Each value starts with its ID, which is all that a read returns. */
const texts = defineReplicated({
  name: 'texts',
  requests: { add: request({ text: Type.String() }), ids: request({}, { ids: Json }) },
  isRead: ({ type }) => type === 'ids',
  value: growingSet,
  answer: {
    add: (_, { text }) => ({ change: text, reply: {} }),
    ids: (set) => ({ reply: { ids: set.toJSON().map((text) => Number.parseInt(text as string)) } }),
  },
});

const range = (count: number) => Array.from({ length: count }, (_, index) => index);

function simulate(conditions: Conditions) {
  const { seed, nodeCount, isService, syncMs, latencyMs, loss, reorders, backlog } = conditions;
  const { latecomer, megabitsPerSecond, writers, writeIntervalMs, hung } = conditions;
  const hasDisks = syncMs !== undefined;
  const cluster = new GossipCluster(texts, { nodeCount, hasDisks, isService, seed });
  const acknowledged: number[] = [];
  let writes = 0;
  const write = (node: number, bytes = 0) => {
    const id = writes++;
    const text = `${id} `.padEnd(bytes, 'x');
    cluster.ask(node, { type: 'add', text }, () => acknowledged.push(id));
  };

  const others = range(nodeCount).filter((node) => node !== latecomer);
  for (const node of others) cluster.start(node);
  for (const index of range(backlog.entries))
    write(others[index % others.length]!, backlog.entryBytes);
  cluster.run(15_000);

  let random = seeded(seed);
  const next = () => {
    const drawn = draw(random);
    random = drawn.random;
    return drawn.value;
  };
  let dropped = 0;
  cluster.getDelays = () => {
    if (next() >= loss) return [latencyMs * (reorders ? 3 * next() : 1)];
    dropped++;
    return [];
  };
  for (const host of cluster.hosts) host.syncMs = syncMs ?? 0;
  if (hung !== undefined) cluster.hosts[hung]!.syncMs = 1e9;
  const connection = cluster.hosts[latecomer]!;
  connection.bytesPerSecond = megabitsPerSecond * 125_000;
  connection.receivedBytes = 0;
  cluster.start(latecomer);
  const writeForever = () => {
    for (const node of writers) write(node);
    cluster.schedule(writeIntervalMs, writeForever);
  };
  writeForever();

  cluster.run(10_000);
  const due = [...acknowledged];
  const readers = range(nodeCount).filter((node) => node !== hung);
  const listLagging = () =>
    readers.filter((node) => {
      const ids = new Set(cluster.ask(node, { type: 'ids' }).ids);
      return !due.every((id) => ids.has(id));
    });
  const backlogBytes = backlog.entries * (backlog.entryBytes + 3);
  const deadline = cluster.time + 60_000 + (4000 * backlogBytes) / connection.bytesPerSecond;
  while (listLagging().length > 0 && cluster.time < deadline) cluster.run(2000);
  // Repeats of the backlog may still be waiting for the connection.
  cluster.run(Math.max(0, Math.min(connection.busyUntil.receiving, deadline) - cluster.time));
  return {
    lagging: listLagging(),
    dropped,
    entriesPerWrite:
      Math.max(...readers.map((node) => cluster.getStatus(node).entries)) / writes || 0,
    backlogCopies: backlogBytes > 0 ? connection.receivedBytes / backlogBytes : 0,
  };
}

const generated = fc.integer({ min: 2, max: 7 }).chain((nodeCount) => {
  const node = fc.nat(nodeCount - 1);
  return fc
    .record({
      seed: fc.nat(1e6),
      isService: fc.boolean(),
      syncMs: fc.constantFrom(undefined, undefined, 2, 50, 400, 2000),
      latencyMs: fc.constantFrom(1, 20, 100),
      loss: fc.constantFrom(0, 0, 0.05, 0.2),
      reorders: fc.boolean(),
      latecomer: node,
      megabitsPerSecond: fc.constantFrom(Infinity, 100, 10, 5, 2),
      backlog: fc.constantFrom(
        { entries: 0, entryBytes: 0 },
        { entries: 12_000, entryBytes: 100 },
        { entries: 150, entryBytes: 10_000 },
        { entries: 600, entryBytes: 10_000 },
        { entries: 4, entryBytes: 1_500_000 },
      ),
      writers: fc.subarray(range(nodeCount)),
      writeIntervalMs: fc.constantFrom(50, 200, 3000),
      hung: fc.oneof(fc.constantFrom(undefined, 0), node),
    })
    .map((drawn): Conditions => {
      const canHang = drawn.syncMs !== undefined && nodeCount > 2 && drawn.hung !== drawn.latecomer;
      return { ...drawn, nodeCount, hung: canHang ? drawn.hung : undefined };
    });
});

function check(conditions: Conditions) {
  const { nodeCount, latecomer, syncMs } = conditions;
  const result = simulate(conditions);
  expect(result.lagging).toEqual([]);
  // With disks, the hub may copy an entry. Without them, so may each other node.
  expect(result.entriesPerWrite).toBeLessThanOrEqual(syncMs === undefined ? nodeCount : 2);
  // Every follower sends its backlog to a hub. A sender repeats a batch about once per second
  // while the receiver is syncing it.
  const senders = latecomer === 0 ? nodeCount - 1 : 1;
  expect(result.backlogCopies).toBeLessThanOrEqual(senders * (3 + (syncMs ?? 0) / 800));
  return result;
}

it('gossip converges within bounds on storage and traffic in generated conditions', () => {
  const property = fc.property(generated, (conditions) => void check(conditions));
  expect(() => fc.assert(property, { numRuns: runs(15, 400) })).not.toThrow();
}, 1_200_000);

const ideal: Conditions = {
  seed: 1,
  nodeCount: 3,
  isService: true,
  syncMs: 2,
  latencyMs: 1,
  loss: 0,
  reorders: false,
  latecomer: 2,
  megabitsPerSecond: Infinity,
  backlog: { entries: 0, entryBytes: 0 },
  writers: [1],
  writeIntervalMs: 50,
};

it.each<[string, Partial<Conditions>]>([
  ['a 50 ms disk', { syncMs: 50, backlog: { entries: 12_000, entryBytes: 100 } }],
  ['10 Mbit/s', { megabitsPerSecond: 10, backlog: { entries: 50, entryBytes: 500_000 } }],
  [
    'large entries and a stream of small ones',
    { latencyMs: 100, syncMs: 400, backlog: { entries: 4, entryBytes: 1_500_000 }, writers: [0] },
  ],
])('a follower gets a backlog less than twice with %s', (_, conditions) => {
  expect(check({ ...ideal, ...conditions }).backlogCopies).toBeLessThan(2);
});

it('the sync requests that queue up behind a large last batch do not repeat it', () => {
  const network = { seed: 4, latencyMs: 100, loss: 0.05, megabitsPerSecond: 2 };
  const cluster = { nodeCount: 5, isService: false, syncMs: 50, latecomer: 1, hung: 0 };
  const load = { backlog: { entries: 4, entryBytes: 1_500_000 }, writers: [] };
  expect(check({ ...ideal, ...network, ...cluster, ...load }).backlogCopies).toBeLessThan(2.1);
});

it('followers route around a hub whose disk hangs', () => {
  expect(check({ ...ideal, hung: 0 }).lagging).toEqual([]);
});

it.each([
  { syncMs: 2, limit: 1.5 },
  { syncMs: undefined, limit: 5 },
])('25 nodes store few entries for each write at 20% loss: %j', ({ syncMs, limit }) => {
  const load = { writers: range(25), writeIntervalMs: 250 };
  const result = check({ ...ideal, ...load, nodeCount: 25, syncMs, latencyMs: 100, loss: 0.2 });
  expect(result.dropped).toBeGreaterThan(100);
  expect(result.entriesPerWrite).toBeLessThan(limit);
});

it.each([0, 1, 2, 3])(
  'a follower gets lost batch %d of a backlog while writes continue',
  (lost) => {
    const cluster = new GossipCluster(texts, { nodeCount: 2, hasDisks: true });
    cluster.start(0);
    for (const id of range(4)) cluster.ask(0, { type: 'add', text: `${id} `.padEnd(9e5, 'x') });
    cluster.run(6000);
    let lostAt = Infinity;
    cluster.getDelays = (_, __, body) => {
      if (!JSON.stringify(body).includes(`"${lost} x`)) return [10];
      lostAt = Math.min(lostAt, cluster.time);
      return cluster.time < lostAt + 100 ? [] : [10];
    };
    cluster.start(1);
    for (const id of range(200)) {
      cluster.ask(id % 2, { type: 'add', text: `${100 + id}` });
      cluster.run(50);
    }
    expect(lostAt).toBeLessThan(Infinity);
    expect(cluster.ask(1, { type: 'ids' }).ids).toEqual(expect.arrayContaining(range(4)));
  },
);
