// `npm run bench -- map` also runs this script. It keeps a revocation list for a simulated week in a
// 512 MB heap, and then lets a million keys expire together. BENCH_DAYS shortens the week.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineReplicated, Json, lastWriterWins, request } from 'maelstate/gossip';
import { printTable } from '../support/compare.mjs';
import { measureFiles } from '../support/measure-files.mjs';

await import('maelstate/typescript');
const { NodeHost } = await import('../../../src/node/runtime/host/node-host.ts');
const { FileStore } = await import('../../../src/node/storage/file-store.ts');
const { processMemory } = await import('../../../src/service/replica/process-memory.ts');

const DAYS = Number(process.env.BENCH_DAYS ?? 7);
const DAY_MS = 86_400_000;
const TTL_MS = 960_000;
const WRITE_INTERVAL_MS = 20;
/** The simulated time that passes while the disk syncs. */
const SYNC_INTERVAL_MS = 5000;
/** A generation takes about 20 minutes, so the samples fall on all of its phases. */
const SAMPLE_INTERVAL_MS = 7 * 60_000;

const revocations = defineReplicated({
  name: 'revocations',
  requests: { revoke: request({ tokens: Json }) },
  value: lastWriterWins({ ttlMs: TTL_MS }),
  answer: {
    revoke: (_, { tokens }) => ({
      change: Object.fromEntries(tokens.map((token) => [token, true])),
      reply: {},
    }),
  },
});

/** Runs the service's node with a real data directory and the limit of a cluster, in simulated time. */
async function startNode() {
  const dataDir = mkdtempSync(join(tmpdir(), 'maelstate-bench-'));
  const program = revocations.create({ staleness: 600 });
  const log = (text) => process.stderr.write(`${text}\n`);
  const timers = new Set();
  let [time, lastId, replyCount, rejectedCount] = [1.8e12, 0, 0, 0];
  let onIdle;
  const host = new NodeHost(program, {
    clock: {
      setTimeout(fire, ms) {
        const timer = { fire, at: time + ms };
        timers.add(timer);
        return timer;
      },
      clearTimeout: (timer) => timers.delete(timer),
    },
    now: () => time,
    wallClock: () => time,
    memory: () => processMemory,
    isService: true,
    hasOpenMembership: true,
    soon: setImmediate,
    generateSeed: () => 1,
    send({ body }) {
      if (body.type === 'error') rejectedCount++;
      if (++replyCount === lastId) onIdle?.();
    },
    log,
    store: new FileStore(dataDir, program, log),
    onEnd: (failure) => failure && log(failure),
  });
  const send = (body) =>
    host.receive({ src: 'c1', dest: 'n0', body: { ...body, msg_id: ++lastId } });
  const untilIdle = async () => replyCount === lastId || new Promise((done) => (onIdle = done));
  send({ type: 'init', node_id: 'n0', node_ids: ['n0'] });
  await untilIdle();
  return {
    untilIdle,
    revoke: (tokens) => send({ type: 'revoke', tokens }),
    getRejectedCount: () => rejectedCount,
    getKeyCount: () => host.actor.getSnapshot().context.log.values.keyCount,
    measureFiles: () => measureFiles(join(dataDir, 'n0')),
    /** Lets time pass, and passes the callback of each timer that is due to `run`. */
    advance(ms, run = (fire) => fire()) {
      time += ms;
      for (const timer of timers) if (timer.at <= time && timers.delete(timer)) run(timer.fire);
    },
    stop() {
      host.stop();
      process.on('exit', () => rmSync(dataDir, { recursive: true, maxRetries: 5 }));
    },
  };
}

const formatBytes = (bytes) => `${(bytes / 1e6).toFixed(1)} MB`;
const formatCount = (count) => count.toLocaleString('en-US');

async function measureWeek() {
  const node = await startNode();
  const days = [];
  for (let day = 0; day < DAYS; day++) {
    const peak = { keys: 0, heap: 0, files: 0 };
    for (let ms = WRITE_INTERVAL_MS; ms <= DAY_MS; ms += WRITE_INTERVAL_MS) {
      // The ID is parsed, because `randomUUID` builds a string that takes more memory than a request's.
      node.revoke(JSON.parse(`["${crypto.randomUUID()}"]`));
      node.advance(WRITE_INTERVAL_MS);
      if (ms % SYNC_INTERVAL_MS > 0) continue;
      await node.untilIdle();
      peak.files = Math.max(peak.files, node.measureFiles());
      peak.keys = Math.max(peak.keys, node.getKeyCount());
      if (ms % SAMPLE_INTERVAL_MS > 0) continue;
      globalThis.gc();
      peak.heap = Math.max(peak.heap, process.memoryUsage().heapUsed);
    }
    days.push({ ...peak, rejected: node.getRejectedCount() });
  }
  node.stop();
  const compare = (field) => (days.at(-1)[field] / days[0][field]).toFixed(2);
  printTable([
    ['day', 'most keys', 'largest heap', 'largest files', 'rejected so far'],
    ...days.map(({ keys, heap, files, rejected }, day) => [
      String(day + 1),
      formatCount(keys),
      formatBytes(heap),
      formatBytes(files),
      formatCount(rejected),
    ]),
    ['day 1 = 1', ...['keys', 'heap', 'files'].map(compare), ''],
  ]);
}

async function measureSteps() {
  const node = await startNode();
  for (let first = 0; first < 1e6; first += 1000) {
    node.revoke(Array.from({ length: 1000 }, (_, index) => `t${((first + index) * 7919) % 1e6}`));
    await node.untilIdle();
  }
  node.advance(1000);
  const keyCount = node.getKeyCount();
  const steps = [];
  // The CPU time includes the garbage collector's threads.
  node.advance(TTL_MS, (fire) => {
    const before = process.cpuUsage();
    fire();
    const { user, system } = process.cpuUsage(before);
    steps.push((user + system) / 1000);
  });
  steps.sort((a, b) => a - b);
  const formatRank = (rank) => `${steps[Math.floor(rank * (steps.length - 1))].toFixed(1)} ms`;
  printTable([
    ['keys', 'left', 'steps', 'median CPU time', '99th percentile', 'longest'],
    [
      ...[keyCount, node.getKeyCount(), steps.length].map(formatCount),
      ...[0.5, 0.99, 1].map(formatRank),
    ],
  ]);
  node.stop();
}

const parts = { week: [measureWeek, 512], steps: [measureSteps, 4096] };
const name = process.env.BENCH_PART;
if (name) await parts[name][0]();
else {
  for (const [part, [, heapMb]] of Object.entries(parts)) {
    const args = ['--expose-gc', `--max-old-space-size=${heapMb}`, import.meta.filename];
    const env = { ...process.env, BENCH_PART: part };
    process.stdout.write('\n');
    process.exitCode ||= spawnSync(process.execPath, args, { env, stdio: 'inherit' }).status ?? 1;
  }
}
