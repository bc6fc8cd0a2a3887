// `npm run bench -- shared-state` compares a gossip service with NATS KV, on the same NATS server.
// Requires nats-server.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { alternate, formatRatio, median, printTable } from '../support/compare.mjs';
import { startNats } from '../support/nats-server.mjs';
import { now, openStore, WATCHED_KEY } from './stores.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 3);
const KEY_COUNT = 100;
const VALUE = 'x'.repeat(100);
const OPERATIONS = 2000;
const STREAM = { writes: 100, intervalMs: 20 };
const CONCURRENT = { writes: 20_000, width: 1000 };
/** Longer than the default staleness, so that no earlier write is still being replicated. */
const PAUSE_MS = 1000;
const SINGLE = { writes: 2, intervalMs: PAUSE_MS };
const CONTROL = 'NATS KV';
const FLOOR = 'bare publish and PING';
const IDLE_MAPS = 10;

const folder = mkdtempSync(join(tmpdir(), 'shared-state-'));
const children = [];

/** Returns the CPU time of some processes in milliseconds, with all of their threads. Linux only. */
function readCpuMs(pids) {
  const files = pids.flatMap((pid) =>
    readdirSync(`/proc/${pid}/task`).map((thread) => `/proc/${pid}/task/${thread}/schedstat`),
  );
  return files.reduce((sum, file) => sum + parseInt(readFileSync(file, 'utf8')) / 1e6, 0);
}

async function startServer(port, directory = folder) {
  const server = await startNats(directory, port);
  children.push(server.child);
  return server;
}

async function startPeer(options) {
  const child = fork(join(import.meta.dirname, 'stores.mjs'), [JSON.stringify(options)]);
  children.push(child);
  await once(child, 'message');
  return child;
}

/** Starts three processes. For gossip, the first is the hub. */
async function startCluster(options, server) {
  const first = await startPeer({ ...options, id: 'first' });
  const watcher = await startPeer({ ...options, id: 'watcher' });
  const store = await openStore({ ...options, id: 'writer' });
  const sightings = [];
  watcher.on('message', (sighting) => sightings.push(sighting));
  let count = 0;
  return {
    ...store,
    /** Returns the CPU time per write of the three processes and the server, including replication. */
    async measureCpu(writes, work) {
      const pids = [process.pid, first.pid, watcher.pid, server.child.pid];
      const before = readCpuMs(pids);
      const times = await work();
      await delay(PAUSE_MS);
      return [times, [(readCpuMs(pids) - before) / writes]];
    },
    /** Writes the next number. Returns a function that waits until the watcher has seen it. */
    async send() {
      const [number, sentAt] = [++count, now()];
      await store.put(WATCHED_KEY, String(number));
      // A watcher can skip to a later value.
      const findTime = () => sightings.find(([seen]) => seen >= number)?.[1];
      return async () => {
        while (findTime() === undefined) await once(watcher, 'message');
        return findTime() - sentAt;
      };
    },
  };
}

async function measureLatency(operate) {
  const times = [];
  for (let index = 0; index < OPERATIONS; index++) {
    const startedAt = performance.now();
    await operate(`key${index % KEY_COUNT}`);
    times.push(performance.now() - startedAt);
  }
  return times;
}

const getP99 = (times) => times.toSorted((a, b) => a - b)[Math.ceil(0.99 * times.length) - 1];

/** Returns the time until the watcher sees each of some writes. */
async function measureDelay(cluster, { writes, intervalMs }) {
  const waits = [];
  for (let index = 0; index < writes; index++) {
    await delay(intervalMs);
    waits.push(await cluster.send());
  }
  const times = [];
  for (const wait of waits) times.push(await wait());
  return times;
}

async function measure(cluster) {
  const [write, writeCpu] = await cluster.measureCpu(OPERATIONS, () =>
    measureLatency((key) => cluster.put(key, VALUE)),
  );
  const read = await measureLatency(cluster.get);
  const single = await measureDelay(cluster, SINGLE);
  const [stream, streamCpu] = await cluster.measureCpu(STREAM.writes, () =>
    measureDelay(cluster, STREAM),
  );
  const [, concurrentCpu] = await cluster.measureCpu(CONCURRENT.writes, async () => {
    const put = (_, index) => cluster.put(`key${index}`, VALUE);
    for (let count = 0; count < CONCURRENT.writes; count += CONCURRENT.width)
      await Promise.all(Array.from({ length: CONCURRENT.width }, put));
  });
  return { read, write, single, stream, writeCpu, streamCpu, concurrentCpu };
}

/** Kills the server, and returns a table row for each cluster. */
async function testOutage(server, clusters) {
  server.child.kill('SIGKILL');
  await delay(PAUSE_MS);
  const attempts = [];
  for (const [name, cluster] of clusters) {
    const value = await cluster.get('key0').catch(() => undefined);
    attempts.push({ name, value, wait: await cluster.send().catch(() => undefined) });
  }
  await startServer(server.port);
  const restartedAt = now();
  const rows = [];
  for (const { name, value, wait } of attempts) {
    await wait?.();
    const arrival = wait ? `within ${(now() - restartedAt).toFixed(0)} ms` : '';
    rows.push([name, value === VALUE ? 'works' : 'fails', wait ? 'works' : 'fails', arrival]);
  }
  return rows;
}

const setups = {
  [CONTROL]: { store: 'kv' },
  [FLOOR]: { store: 'bare' },
  gossip: {},
  'gossip, data directory': { dataDir: join(folder, 'gossip') },
};
const titles = {
  read: 'read',
  write: 'write',
  single: 'until a watcher sees a single write',
  stream: `until a watcher sees a write, with one every ${STREAM.intervalMs} ms`,
  writeCpu: 'total CPU time per sequential write',
  concurrentCpu: `total CPU time per write, with ${CONCURRENT.width} at a time`,
  streamCpu: `total CPU time per write, with one every ${STREAM.intervalMs} ms`,
};

try {
  const server = await startServer();
  const idleServer = await startServer(undefined, mkdtempSync(join(folder, 'idle-')));
  const clusters = [];
  for (const [name, options] of Object.entries(setups)) {
    const location = { nats: server.url, cluster: `bench${clusters.length}` };
    clusters.push([name, await startCluster({ ...options, ...location }, server)]);
  }
  const idle = {};
  for (const role of ['hub', 'follower'])
    idle[role] = await startPeer({ nats: idleServer.url, cluster: 'idle', mapCount: IDLE_MAPS });
  // V8 collects the garbage of a start within the first minute.
  const readIdle = () => ({
    at: now(),
    ms: Object.values(idle).map(({ pid }) => readCpuMs([pid])),
  });
  const idleStart = delay(60_000).then(readIdle);
  const measurements = clusters.map(([name, cluster]) => [name, () => measure(cluster)]);
  const results = await alternate(Object.fromEntries(measurements), ROUNDS);
  for (const [figure, title] of Object.entries(titles)) {
    const getSamples = (name) => results[name].map((round) => round[figure]);
    const getTimes = (name) => getSamples(name).map(median);
    process.stdout.write(`\n${title}, median of ${ROUNDS} rounds\n`);
    printTable([
      ['', 'time', `ratio to ${CONTROL}`, 'p99 of all rounds'],
      ...clusters.map(([name]) => [
        name,
        `${median(getTimes(name)).toFixed(3)} ms`,
        name === CONTROL ? '' : formatRatio(getTimes(name), getTimes(CONTROL)),
        `${getP99(getSamples(name).flat()).toFixed(3)} ms`,
      ]),
    ]);
  }
  const [before, after] = [await idleStart, readIdle()];
  process.stdout.write(`\nCPU time per second of an idle process with ${IDLE_MAPS} maps\n`);
  const perSecond = (index) =>
    (1000 * (after.ms[index] - before.ms[index])) / (after.at - before.at);
  printTable(Object.keys(idle).map((role, index) => [role, `${perSecond(index).toFixed(2)} ms`]));
  process.stdout.write('\nwhile NATS is down\n');
  const heading = ['', 'read', 'write', 'watcher sees that write after NATS returns'];
  printTable([
    heading,
    ...(await testOutage(
      server,
      clusters.filter(([name]) => name !== FLOOR),
    )),
  ]);
  await Promise.all(clusters.map(([, cluster]) => cluster.close()));
} finally {
  for (const child of children) child.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}
