import { expect, it } from '@jest/globals';
import { draw, seeded } from 'maelstate';
import { defineReplicated, growingSet, Json, request, Type } from 'maelstate/gossip';
import fc from '../../support/fast-check.ts';
import { GossipCluster } from '../../support/gossip/cluster.ts';
import { runs } from '../../support/runs.ts';

/*
 * Gossip with slow disks, narrow connections, large backlogs, loss, pauses, and restarts. The oracle
 * is the list of acknowledged writes, and the messages that crossed the network.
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
  /** The probability that a message arrives twice. */
  duplication: number;
  /** The `--staleness` of each node. The default applies to the nodes that it omits. */
  stalenessMs: number[];
  /** The node that starts late, and finds a backlog. */
  latecomer: number;
  /** Whether the latecomer has been running in a partition instead, and has a backlog too. */
  isTwoWay: boolean;
  /** The speed of its connection. */
  megabitsPerSecond: number;
  backlog: { entries: number; entryBytes: number };
  /** The nodes that get a write every `writeIntervalMs`, also while the test checks the result. */
  writers: number[];
  writeIntervalMs: number;
  /** The node whose disk hangs once the latecomer has started. */
  hung?: number | undefined;
  /** The node that dies a second after the latecomer has started. It gets no writes. */
  dead?: number | undefined;
  /** A process that pauses right after it has accepted a large write. */
  pause?: { node: number; ms: number } | undefined;
  /** A node with a disk that restarts. Its first messages are lost, and its last ones are late. */
  restart?: { node: number; atMs: number; clockBackMs: number } | undefined;
}

const LARGE_WRITE_BYTES = 200_000;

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

/** Applies the network's faults, and records the traffic in each direction of each link. */
function disturbNetwork(cluster: GossipCluster, conditions: Conditions) {
  const { seed, latencyMs, loss, reorders, duplication, restart } = conditions;
  let random = seeded(seed);
  const next = () => {
    const drawn = draw(random);
    random = drawn.random;
    return drawn.value;
  };
  const links = new Map<string, { messages: number; largeWrites: number }>();
  const traffic = { dropped: 0, links };
  const restartsAt = cluster.time + (restart?.atMs ?? Infinity);
  cluster.getDelays = (from, to, { news = [], values = [] }) => {
    const link = links.get(`${from} ${to}`) ?? { messages: 0, largeWrites: 0 };
    links.set(`${from} ${to}`, link);
    link.messages++;
    const sent: string[] = [...news.flatMap((entries: any) => entries.values), ...values];
    if (sent.some(({ length }) => length === LARGE_WRITE_BYTES)) link.largeWrites++;

    const sinceRestartMs = from === restart?.node ? cluster.time - restartsAt : Infinity;
    if (next() < loss || (0 <= sinceRestartMs && sinceRestartMs < 100)) {
      traffic.dropped++;
      return [];
    }
    const lateMs = -500 < sinceRestartMs && sinceRestartMs < 0 ? 475 : 0;
    const delay = lateMs + latencyMs * (reorders ? 3 * next() : 1);
    return duplication > 0 && next() < duplication ? [delay, delay + 500 * next()] : [delay];
  };
  return traffic;
}

function simulate(conditions: Conditions) {
  const { seed, nodeCount, isService, syncMs, stalenessMs, backlog, isTwoWay } = conditions;
  const { latecomer, megabitsPerSecond, writers, writeIntervalMs } = conditions;
  const { hung, dead, pause, restart } = conditions;
  const hasDisks = syncMs !== undefined;
  const cluster = new GossipCluster(texts, { nodeCount, hasDisks, isService, seed });
  for (const [node, host] of cluster.hosts.entries())
    Object.assign(host, { stalenessMs: stalenessMs[node] ?? 600, minTimerMs: 1 });
  const acknowledged: number[] = [];
  let writes = 0;
  const write = (node: number, bytes = 0) => {
    if (node === dead && cluster.time > 0) return;
    const id = writes++;
    const text = `${id} `.padEnd(bytes, 'x');
    cluster.ask(node, { type: 'add', text }, () => acknowledged.push(id));
  };

  const others = range(nodeCount).filter((node) => node !== latecomer);
  cluster.getDelays = (from, to) => (from === latecomer || to === latecomer ? [] : [10]);
  for (const node of isTwoWay ? range(nodeCount) : others) cluster.start(node);
  for (const index of range(backlog.entries)) {
    write(others[index % others.length]!, backlog.entryBytes);
    if (isTwoWay) write(latecomer, backlog.entryBytes);
  }
  cluster.run(15_000);

  const startedAt = cluster.time;
  const traffic = disturbNetwork(cluster, conditions);
  for (const host of cluster.hosts) host.syncMs = syncMs ?? 0;
  if (hung !== undefined) cluster.hosts[hung]!.syncMs = 1e9;
  const connection = cluster.hosts[latecomer]!;
  connection.bytesPerSecond = megabitsPerSecond * 125_000;
  connection.receivedBytes = 0;
  connection.busyUntil = { sending: 0, receiving: 0 };
  if (!isTwoWay) cluster.start(latecomer);
  const writeForever = () => {
    // The next write precedes the timers that expire at the same time.
    cluster.schedule(writeIntervalMs, writeForever);
    for (const node of writers) if (!cluster.hosts[node]!.paused) write(node);
  };
  writeForever();
  if (dead !== undefined) cluster.schedule(1000, () => cluster.stop(dead));
  if (restart) {
    cluster.schedule(restart.atMs, () => {
      cluster.hosts[restart.node]!.skewMs = -restart.clockBackMs;
      cluster.start(restart.node);
      write(restart.node);
    });
  }

  cluster.run(7000);
  if (pause) {
    // The first write starts a hub's broadcast interval, so that the large one has to wait.
    write(pause.node);
    cluster.run(20);
    write(pause.node, LARGE_WRITE_BYTES);
    cluster.pause(pause.node, pause.ms);
    write((pause.node + 1) % nodeCount);
  }
  cluster.run(3000 + (pause?.ms ?? 0));
  const due = [...acknowledged];
  const readers = range(nodeCount).filter((node) => node !== hung && node !== dead);
  const listLagging = () =>
    readers.filter((node) => {
      const ids = new Set(cluster.ask(node, { type: 'ids' }).ids);
      return !due.every((id) => ids.has(id));
    });
  const backlogBytes = backlog.entries * (backlog.entryBytes + 3);
  const transferMs = (1000 * backlogBytes * (isTwoWay ? 2 : 1)) / connection.bytesPerSecond;
  const deadline = cluster.time + 60_000 + 4 * transferMs;
  while (listLagging().length > 0 && cluster.time < deadline) cluster.run(2000);
  // Repeats of the backlog may still be waiting for the connection.
  cluster.run(Math.max(0, Math.min(connection.busyUntil.receiving, deadline) - cluster.time));
  const links = [...traffic.links.values()];
  const largeWrites = others.map(
    (node) => traffic.links.get(`${node} ${latecomer}`)?.largeWrites ?? 0,
  );
  const largeBytes = largeWrites.reduce((sum, count) => sum + count * LARGE_WRITE_BYTES, 0);
  const receivedBytes = connection.receivedBytes / (1 + conditions.duplication) - largeBytes;
  const elapsedSeconds = (cluster.time - startedAt) / 1000;
  return {
    lagging: listLagging(),
    dropped: traffic.dropped,
    entriesPerWrite:
      Math.max(...readers.map((node) => cluster.getStatus(node).entries)) / writes || 0,
    backlogCopies: backlogBytes > 0 ? receivedBytes / backlogBytes : 0,
    messagesPerSecond: Math.max(...links.map(({ messages }) => messages)) / elapsedSeconds,
    largeWriteCopies: Math.max(...links.map((link) => link.largeWrites)),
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
      duplication: fc.constantFrom(0, 0, 0.2),
      stalenessMs: fc.array(fc.constantFrom(600, 300, 1600), { maxLength: nodeCount }),
      latecomer: node,
      isTwoWay: fc.boolean(),
      megabitsPerSecond: fc.constantFrom(Infinity, 100, 10, 5, 2),
      backlog: fc.constantFrom(
        { entries: 0, entryBytes: 0 },
        { entries: 12_000, entryBytes: 100 },
        { entries: 150, entryBytes: 10_000 },
        { entries: 600, entryBytes: 10_000 },
        { entries: 4, entryBytes: 1_500_000 },
      ),
      writers: fc.subarray(range(nodeCount)),
      writeIntervalMs: fc.constantFrom(50, 200, 200, 3000, 3000, 1),
      hung: fc.oneof(fc.constantFrom(undefined, 0), node),
      dies: fc.boolean(),
      pause: fc.option(
        fc.record({ node: fc.oneof(fc.constant(0), node), ms: fc.constantFrom(300, 3000, 20_000) }),
        { nil: undefined, freq: 2 },
      ),
      restart: fc.option(
        fc.record({ node, atMs: fc.nat(6000), clockBackMs: fc.constantFrom(0, 60_000, 1e9) }),
        { nil: undefined, freq: 2 },
      ),
    })
    .map(({ dies, hung: drawnNode, ...drawn }): Conditions => {
      const failed = nodeCount > 2 && drawnNode !== drawn.latecomer ? drawnNode : undefined;
      const dead = dies ? failed : undefined;
      const hasDisks = drawn.syncMs !== undefined;
      return {
        ...drawn,
        nodeCount,
        // More than two writers that never rest would take most of the test's time.
        writers: drawn.writeIntervalMs === 1 ? drawn.writers.slice(-2) : drawn.writers,
        hung: hasDisks && !dies ? failed : undefined,
        dead,
        restart: hasDisks && drawn.restart?.node !== dead ? drawn.restart : undefined,
      };
    });
});

function check(conditions: Conditions) {
  const { nodeCount, latecomer, syncMs, stalenessMs, writers, writeIntervalMs } = conditions;
  const { hung, dead, megabitsPerSecond, backlog } = conditions;
  const result = simulate(conditions);
  expect(result.lagging).toEqual([]);
  // With disks, the hub may copy an entry. Without them, or in a service, so may each other node.
  const mayAllCopy = syncMs === undefined || conditions.isService;
  expect(result.entriesPerWrite).toBeLessThanOrEqual(mayAllCopy ? nodeCount : 2);
  // Every follower sends its backlog to a hub. A sender repeats a batch about once per second
  // while the receiver is syncing it, and more often with a lower staleness.
  const repeatMs = (800 * Math.min(600, ...stalenessMs)) / 600;
  const senders = latecomer === (dead === 0 ? 1 : 0) ? nodeCount - 1 : 1;
  // A known issue: each synchronization repeats the entries that a slow disk hasn't synced yet. A
  // writer that never rests causes several per second if its messages are lost or reordered.
  const hasManyGaps = writeIntervalMs === 1 && (conditions.reorders || conditions.loss > 0);
  const maxCopies = senders * (3 + (syncMs ?? 0) / (hasManyGaps ? repeatMs / 4 : repeatMs));
  expect(result.backlogCopies).toBeLessThanOrEqual(maxCopies);
  // The busiest link carries a message for each write, and some for repairs. A node sends at most one
  // per 10 ms.
  const writesPerSecond = Math.min((1000 * writers.length) / writeIntervalMs, 100);
  expect(result.messagesPerSecond).toBeLessThanOrEqual(10 + 1.2 * writesPerSecond);
  // Only a loss repeats a write, unless it takes long to reach the peer's disk. Then each overdue
  // acknowledgment does, until a hung disk makes its node ignore gossip after 7.2 s.
  const isFast = hung === undefined && (syncMs ?? 0) <= 50 && megabitsPerSecond >= 100;
  const queuedBytes = senders * (LARGE_WRITE_BYTES + backlog.entries * backlog.entryBytes);
  const untilStoredMs =
    queuedBytes / (125 * megabitsPerSecond) + (hung === undefined ? (syncMs ?? 0) : 7200);
  const repeats = isFast ? 0 : untilStoredMs / (1.1 * Math.min(600, ...stalenessMs));
  expect(result.largeWriteCopies).toBeLessThanOrEqual((conditions.loss > 0 ? 8 : 3) + repeats);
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
  duplication: 0,
  stalenessMs: [],
  latecomer: 2,
  isTwoWay: false,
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

it.each<[string, Partial<Conditions>]>([
  ['a hub whose disk hangs', { hung: 0 }],
  ['a dead hub and writers that never rest', { dead: 0, writers: [1, 2], writeIntervalMs: 1 }],
  [
    'a follower with a higher staleness',
    { stalenessMs: [600, 600, 1600], writers: [1, 2], isService: false },
  ],
  ['a hub that pauses', { writers: [], pause: { node: 0, ms: 20_000 } }],
  [
    'a backlog in each direction',
    {
      nodeCount: 2,
      latecomer: 1,
      isTwoWay: true,
      writers: [],
      megabitsPerSecond: 10,
      backlog: { entries: 150, entryBytes: 100_000 },
    },
  ],
])('gossip converges within its bounds with %s', (_, conditions) => {
  expect(check({ ...ideal, ...conditions }).lagging).toEqual([]);
});

it.each([
  { syncMs: 2, isService: false, limit: 1.5 },
  { syncMs: 2, isService: true, limit: 5 },
  { syncMs: undefined, isService: true, limit: 5 },
])('25 nodes store few entries for each write at 20% loss: %j', ({ limit, ...nodes }) => {
  const load = { writers: range(25), writeIntervalMs: 250 };
  const result = check({ ...ideal, ...load, ...nodes, nodeCount: 25, latencyMs: 100, loss: 0.2 });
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
