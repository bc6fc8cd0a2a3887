// `npm run bench -- scale` measures what a large cluster costs its hub, how long a node takes to get
// a backlog over a narrow link, and how a map's log grows. It runs in simulated time.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { median, printTable } from '../support/compare.mjs';

await import('maelstate/typescript');
const { GossipCluster } = await import('../../support/gossip/cluster.ts');
const { default: gSet } = await import('../../../machines/g-set/g-set.ts');
const { default: flags } = await import('../../../machines/flags/flags.ts');

const SECONDS = 20;
const WRITES_PER_SECOND = 50;
const BACKLOG = { entries: 2500, entryBytes: 10_000 };

const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

function measureCluster(nodeCount) {
  const cluster = new GossipCluster(gSet, { nodeCount });
  cluster.getDelays = () => [100];
  for (const node of cluster.ids.keys()) cluster.start(node);
  cluster.run(3000);

  const cpuMs = cluster.ids.map(() => 0);
  cluster.runOn = (node, handle) => {
    // The hub and a sample of followers are measured, because reading the CPU time is slow.
    if (node > 9) return handle();
    const before = process.cpuUsage();
    handle();
    const { user, system } = process.cpuUsage(before);
    cpuMs[node] += (user + system) / 1000;
  };
  for (const host of cluster.hosts) host.receivedBytes = host.receivedMessages = 0;
  const writes = SECONDS * WRITES_PER_SECOND;
  for (let element = 0; element < writes; element++) {
    cluster.ask(element % nodeCount, { type: 'add', element });
    cluster.run(1000 / WRITES_PER_SECOND);
  }
  cluster.run(600);
  if (cluster.ids.some((_, node) => cluster.getStatus(node).entries !== writes))
    throw new Error(`${nodeCount} nodes did not converge`);
  const perWrite = (field) => sum(cluster.hosts.map((host) => host[field])) / writes;
  return [
    String(nodeCount),
    perWrite('receivedMessages').toFixed(1),
    perWrite('receivedBytes').toFixed(0),
    `${(cpuMs[0] / SECONDS).toFixed(0)} ms`,
    (cpuMs[0] / median(cpuMs.slice(1, 10))).toFixed(0),
  ];
}

function measureBacklog(megabitsPerSecond) {
  const cluster = new GossipCluster(gSet, { nodeCount: 2, hasDisks: true, isService: true });
  cluster.start(0);
  for (let index = 0; index < BACKLOG.entries; index++)
    cluster.ask(0, { type: 'add', element: `${index}`.padEnd(BACKLOG.entryBytes, 'x') });
  cluster.run(10_000);

  const [, follower] = cluster.hosts;
  follower.bytesPerSecond = megabitsPerSecond * 125_000;
  follower.syncMs = 50;
  cluster.start(1);
  const startedAt = cluster.time;
  while (cluster.getStatus(1).entries < BACKLOG.entries) cluster.run(100);
  const bytes = BACKLOG.entries * BACKLOG.entryBytes;
  const seconds = (cluster.time - startedAt) / 1000;
  return [
    `${megabitsPerSecond} Mbit/s`,
    `${seconds.toFixed(1)} s`,
    (seconds / (bytes / follower.bytesPerSecond)).toFixed(2),
    (follower.receivedBytes / bytes).toFixed(2),
  ];
}

function measureGrowth(writes) {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc');
  const getHeapBytes = () => (collectGarbage(), process.memoryUsage().heapUsed);
  const cluster = new GossipCluster(flags, { nodeCount: 1, hasDisks: true, isService: true });
  const [host] = cluster.hosts;
  cluster.start(0);
  const before = getHeapBytes();
  for (let index = 0; index < writes; index++) {
    cluster.ask(0, { type: 'turn', flag: `flag-${index % 100}`, on: index % 3 === 0 });
    cluster.run(10);
  }
  const text = JSON.stringify(host.disk);
  const diskBytes = text.length;
  host.disk = JSON.parse(text);
  cluster.start(0);
  const heapBytes = getHeapBytes() - before - text.length;
  const { logBytes } = host.actor.getSnapshot().context;
  return [diskBytes, heapBytes, logBytes].map((bytes) => (bytes / writes).toFixed(0));
}

measureCluster(25); // Lets V8 optimize the code.
printTable([
  ['nodes', 'messages/write', 'bytes/write', "hub's CPU time per second", 'relative to a follower'],
  ...[25, 200, 1000].map(measureCluster),
]);
process.stdout.write('\n');
printTable([
  ['25 MB backlog', 'time', 'relative to one transfer', 'bytes, relative to the backlog'],
  ...[100, 10, 5, 2].map(measureBacklog),
]);
process.stdout.write('\n');
printTable([
  [
    'bytes per write to a map',
    'records on disk',
    'heap after a restart',
    'counted toward the limit',
  ],
  ['flags', ...measureGrowth(50_000)],
]);
