// Usage: node large-cluster.mjs NODES
// Measures a cluster of the checkout in the current directory, and prints the figures as JSON.
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { median } from '../support/compare.mjs';

const require = createRequire(resolve('package.json'));
const load = (id) => import(pathToFileURL(require.resolve(id)));
await load('maelstate/typescript');
const { GossipCluster } = await load('./test/support/gossip/cluster.ts');
const { default: gSet } = await load('./machines/g-set/g-set.ts');

const SECONDS = 20;
const WRITES_PER_SECOND = 50;

const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

function measureCluster(nodeCount) {
  const cluster = new GossipCluster(gSet, { nodeCount });
  cluster.getDelays = () => [100];
  const cpuMs = cluster.ids.map(() => 0);
  cluster.runOn = (node, handle) => {
    // The hub and a sample of followers are measured, because reading the CPU time is slow.
    if (node > 9) return handle();
    const before = process.cpuUsage();
    handle();
    const { user, system } = process.cpuUsage(before);
    cpuMs[node] += (user + system) / 1000;
  };
  for (const node of cluster.ids.keys()) cluster.start(node);
  cluster.run(3000);
  const [startMs] = cpuMs;

  cpuMs.fill(0);
  for (const host of cluster.hosts) host.receivedBytes = host.receivedMessages = 0;
  const writes = SECONDS * WRITES_PER_SECOND;
  for (let element = 0; element < writes; element++) {
    cluster.ask(element % nodeCount, { type: 'add', element });
    cluster.run(1000 / WRITES_PER_SECOND);
  }
  cluster.run(600);
  if (cluster.ids.some((_, node) => cluster.getStatus(node).entries !== writes))
    throw new Error(`${nodeCount} nodes did not converge`);
  // As in challenge 3d, each write stands for two operations: itself and a read.
  const perOperation = (field) => sum(cluster.hosts.map((host) => host[field])) / (2 * writes);
  const steady = {
    messages: perOperation('receivedMessages'),
    bytes: perOperation('receivedBytes'),
    startMs,
    hubMs: cpuMs[0] / SECONDS,
    followerMs: median(cpuMs.slice(1, 10)) / SECONDS,
  };

  // The followers miss the hub's next acknowledgment, and n1 takes over.
  cpuMs.fill(0);
  cluster.stop(0);
  cluster.ask(2, { type: 'add', element: writes });
  const hasConverged = (_, node) => node === 0 || cluster.getStatus(node).entries > writes;
  while (!cluster.ids.every(hasConverged)) cluster.run(100);
  cluster.run(1000);
  return { ...steady, failoverMs: cpuMs[1] };
}

measureCluster(25); // Lets V8 optimize the code.
process.stdout.write(JSON.stringify(measureCluster(Number(process.argv[2]))));
