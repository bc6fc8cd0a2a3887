// `npm run bench -- scale` measures what a large cluster costs its hub, and how long a node takes to
// get a backlog over a narrow link. It runs in simulated time. If BENCH_CONTROL names another built
// checkout, the large clusters alternate between the checkouts.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { alternate, formatRatio, median, printTable } from '../support/compare.mjs';

await import('maelstate/typescript');
const { GossipCluster } = await import('../../support/gossip/cluster.ts');
const { default: gSet } = await import('../../../machines/g-set/g-set.ts');

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 3);
const CONTROL = process.env.BENCH_CONTROL;
const CPU_FIELDS = ['startMs', 'failoverMs', 'hubMs'];
const BACKLOG = { entries: 2500, entryBytes: 10_000 };

async function measureCluster(nodeCount) {
  const args = [join(import.meta.dirname, 'large-cluster.mjs'), nodeCount];
  const runIn = (cwd) => () => JSON.parse(execFileSync(process.execPath, args, { cwd }));
  const builds = { own: runIn('.'), ...(CONTROL && { control: runIn(CONTROL) }) };
  const { own, control } = await alternate(builds, ROUNDS, { warmUp: false });
  const list = (field, samples = own) => samples.map((sample) => sample[field]);
  return [
    String(nodeCount),
    own[0].messages.toFixed(2),
    own[0].bytes.toFixed(0),
    `${median(list('startMs')).toFixed(0)} ms`,
    `${median(list('failoverMs')).toFixed(0)} ms`,
    `${median(list('hubMs')).toFixed(0)} ms`,
    (median(list('hubMs')) / median(list('followerMs'))).toFixed(0),
    ...(control ? CPU_FIELDS.map((field) => formatRatio(list(field), list(field, control))) : []),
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

const hubColumns = [
  "hub's CPU time to start",
  'to take over',
  'per second',
  'relative to a follower',
];
if (CONTROL) hubColumns.push('start, control = 1', 'failover', 'per second');
const rows = [['nodes', 'messages/op', 'bytes/op', ...hubColumns]];
for (const nodeCount of [25, 200, 1000]) rows.push(await measureCluster(nodeCount));
printTable(rows);
process.stdout.write('\n');
printTable([
  ['25 MB backlog', 'time', 'relative to one transfer', 'bytes, relative to the backlog'],
  ...[100, 10, 5, 2].map(measureBacklog),
]);
