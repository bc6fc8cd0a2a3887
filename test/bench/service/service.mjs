// `npm run bench -- service` compares the write throughput, latency, and CPU time of a replicated
// service with etcd, and with another built checkout if BENCH_CONTROL is set. For `--grow`, see
// `grow.mjs`. Data is stored on disk, under BENCH_DIR if it is set. The clients use
// `maelstate/client` or gRPC, and run in a separate process so that their CPU time is reported
// separately.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { alternate, formatRatio, median, printTable } from '../support/compare.mjs';
import { killBenchProcesses, startEtcd, startMaelstateCluster } from './clusters.mjs';
import { benchmarkStateGrowth } from './grow.mjs';

// Use many short rounds, because the speed of a shared host varies within seconds.
const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 15);
const SECONDS = Number(process.env.BENCH_SECONDS ?? 1);
const KEYS = (process.env.BENCH_KEYS ?? '100,100000').split(',').map(Number);
const SIZES = (process.env.BENCH_SIZES ?? '1,3').split(',').map(Number);
const CLIENTS = [1, 64];
/** Number of concurrent clients that create the keys. */
const FILL_CLIENTS = 256;
/** Warm-up time before measuring. Writes take twice as long until V8 has optimized the code. */
const WARM_SECONDS = Number(process.env.BENCH_WARM ?? 15);

const HEADER = [
  '',
  'writes per second',
  'median ms',
  'p99 ms',
  'cluster CPU ms',
  'client CPU ms',
  'peak MiB',
];

const root = mkdtempSync(join(process.env.BENCH_DIR ?? tmpdir(), 'service-'));
const print = (text) => process.stdout.write(`${text}\n`);

function hasEtcd() {
  try {
    execFileSync('etcd', ['--version'], { stdio: 'ignore' });
    return true;
  } catch {
    print('etcd is not installed, so its benchmark is skipped.');
    return false;
  }
}

/**
 * Runs `clients` concurrent writers for one round, and returns the throughput, latency, and CPU
 * time per write.
 */
async function measure(load, clients, keys) {
  const { latencies, ms, cpuMs, clusterCpuMs, peakMiB } = await load({
    clients,
    keys,
    seconds: SECONDS,
  });
  const { length } = latencies;
  const getPercentile = (fraction) => latencies[Math.floor(fraction * length)];
  return {
    rate: (length / ms) * 1000,
    median: getPercentile(0.5),
    slow: getPercentile(0.99),
    cpu: clusterCpuMs / length,
    client: cpuMs / length,
    peakMiB,
  };
}

const { BENCH_CONTROL: control } = process.env;
const systems = {
  maelstate: startMaelstateCluster,
  ...(control && {
    control: (folder, size) => startMaelstateCluster(folder, size, resolve(control)),
  }),
  ...(hasEtcd() && { etcd: startEtcd }),
};

async function compare(size, keys) {
  const clusters = {};
  for (const [kind, start] of Object.entries(systems)) {
    const folder = join(root, `${kind}-${size}-${keys}`);
    mkdirSync(folder);
    clusters[kind] = await start(folder, size);
    await clusters[kind]({ clients: FILL_CLIENTS, keys, writes: keys });
  }
  // Take turns, so that no cluster idles between its warm-up and its measurement.
  for (let second = 0; second < WARM_SECONDS; second++) {
    for (const load of Object.values(clusters))
      await load({ clients: Math.max(...CLIENTS), keys, seconds: 1 });
  }
  for (const clients of CLIENTS) {
    const measurements = Object.entries(clusters).map(([kind, cluster]) => {
      return [kind, () => measure(cluster, clients, keys)];
    });
    const results = await alternate(Object.fromEntries(measurements), ROUNDS);
    const getSamples = (kind, metric) => results[kind].map((round) => round[metric]);
    const rows = Object.keys(clusters).map((kind) => [
      kind,
      median(getSamples(kind, 'rate')).toFixed(0),
      ...['median', 'slow', 'cpu', 'client'].map((metric) =>
        median(getSamples(kind, metric)).toFixed(2),
      ),
      getSamples(kind, 'peakMiB').at(-1).toFixed(0),
    ]);
    print(`\nnodes: ${size}, clients: ${clients}, keys: ${keys}`);
    printTable([HEADER, ...rows]);
    for (const other of Object.keys(systems).slice(1)) {
      const ratio = (metric) =>
        formatRatio(getSamples('maelstate', metric), getSamples(other, metric));
      const [rate, p50, slow, cpu] = ['rate', 'median', 'slow', 'cpu'].map(ratio);
      print(`  maelstate / ${other}: writes ${rate}, median ${p50}, p99 ${slow}, CPU ${cpu}`);
    }
  }
  killBenchProcesses();
}

try {
  if (process.argv.includes('--grow')) await benchmarkStateGrowth(root);
  else for (const keys of KEYS) for (const size of SIZES) await compare(size, keys);
} finally {
  killBenchProcesses();
  rmSync(root, { recursive: true, force: true });
}
