// `npm run bench -- stream-load` measures a start that loads its keys from JetStream, after processes
// have written them in different ways and have been killed. Arguments select patterns.
// Requires nats-server.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { sharedCounters, sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { median, printTable } from '../support/compare.mjs';
import { startNats } from '../support/nats-server.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 3);
const KEY_COUNT = Number(process.env.BENCH_KEYS ?? 100_000);
const VALUE = 'x'.repeat(100);
const ttlMs = 3_600_000;

/** Processes that have peers store their last writes in the background. */
const STORE_MS = 3000;

const services = {
  map: () => sharedMap(),
  'expiring map': () => sharedMap({ ttlMs }),
  counters: () => sharedCounters(),
  'expiring counters': () => sharedCounters({ ttlMs }),
};

/** The writes for each key, how many of them a process runs at a time, and the number of processes. */
const patterns = {
  'one at a time': [1, 1, 1],
  'in bursts': [1, 5000, 1],
  'then 20% again': [1.2, 100, 1],
  'three times': [3, 5000, 1],
  'by three processes': [2, 100, 3],
};

/** Keys arrive in no order. */
const getKey = (index) => `user/${(index * 7919) % KEY_COUNT}`;

async function runProcess({ service, pattern, rank, ...options }) {
  const client = await serve(services[service](), {
    cluster: 'bench',
    ...options,
    nodes: 'auto',
    log() {},
  });
  if (!pattern) {
    const { user, system } = process.cpuUsage();
    return { cpuMs: (user + system) / 1000, keyCount: (await client.entries()).length };
  }
  const write = (index) => client.set?.(getKey(index), VALUE) ?? client.add(getKey(index));
  const [writesPerKey, width, processCount] = patterns[pattern];
  for (let first = rank * width; first < writesPerKey * KEY_COUNT; first += processCount * width)
    await Promise.all(Array.from({ length: width }, (_, index) => write(first + index)));
  return {};
}

/** Runs processes until each has reported its result, and kills them. Returns the first one's result. */
async function run(options, count = 1) {
  const children = Array.from({ length: count }, (_, rank) =>
    fork(import.meta.filename, [JSON.stringify({ ...options, rank })]),
  );
  const exits = children.map((child) => once(child, 'exit'));
  const results = Promise.all(children.map((child) => once(child, 'message')));
  const [[result]] = await Promise.race([results, ...exits.map((exit) => exit.then(() => [[]]))]);
  if (count > 1) await delay(STORE_MS);
  for (const child of children) child.kill('SIGKILL');
  await Promise.all(exits);
  if (!result) throw new Error('A process exited without a result');
  return result;
}

/** Returns the median CPU time of the starts, and its ratio to a start without data. */
async function measure(service, pattern) {
  const folder = mkdtempSync(join(tmpdir(), 'stream-load-'));
  const { child, url: nats } = await startNats(folder);
  try {
    await run({ nats, service, pattern }, patterns[pattern][2]);
    const [loads, ratios] = [[], []];
    for (let round = 0; round < ROUNDS; round++) {
      const { cpuMs, keyCount } = await run({ nats, service });
      if (keyCount !== KEY_COUNT) throw new Error(`A start has only ${keyCount} keys`);
      loads.push(cpuMs);
      ratios.push(cpuMs / (await run({ nats, service, cluster: 'empty' })).cpuMs);
    }
    return `${median(loads).toFixed(0)} ms, ${median(ratios).toFixed(1)} times empty`;
  } finally {
    child.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

if (process.send) process.send(await runProcess(JSON.parse(process.argv[2])));
else {
  const rows = [['', ...Object.keys(services)]];
  for (const pattern of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(patterns)) {
    rows.push([pattern]);
    for (const service of Object.keys(services)) rows.at(-1).push(await measure(service, pattern));
  }
  printTable(rows);
}
