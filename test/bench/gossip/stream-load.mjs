// `npm run bench -- stream-load` measures a start that loads its keys from JetStream, after the only
// process has written them in different ways and has been killed. Arguments select patterns.
// Requires nats-server.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sharedCounters, sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { median, printTable } from '../support/compare.mjs';
import { startNats } from '../support/nats-server.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 3);
const KEY_COUNT = Number(process.env.BENCH_KEYS ?? 100_000);
const VALUE = 'x'.repeat(100);
const ttlMs = 3_600_000;

const services = {
  map: () => sharedMap(),
  'expiring map': () => sharedMap({ ttlMs }),
  counters: () => sharedCounters(),
  'expiring counters': () => sharedCounters({ ttlMs }),
};

/** Each pattern has a number of writes for each key, and how many writes run at a time. */
const patterns = {
  'one at a time': [1, 1],
  'in bursts': [1, 5000],
  'then 20% again': [1.2, 100],
  'three times': [3, 5000],
};

/** Keys arrive in no order. */
const getKey = (index) => `user/${(index * 7919) % KEY_COUNT}`;

async function runProcess({ service, pattern, ...options }) {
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
  const [writesPerKey, width] = patterns[pattern];
  for (let first = 0; first < writesPerKey * KEY_COUNT; first += width)
    await Promise.all(Array.from({ length: width }, (_, index) => write(first + index)));
  return {};
}

/** Runs a process until it reports its result, and kills it. */
async function run(options) {
  const child = fork(import.meta.filename, [JSON.stringify(options)]);
  let result;
  child.on('message', (message) => ((result = message), child.kill('SIGKILL')));
  await once(child, 'exit');
  if (!result) throw new Error('A process exited without a result');
  return result;
}

/** Returns the median CPU time of the starts, and its ratio to a start without data. */
async function measure(service, pattern) {
  const folder = mkdtempSync(join(tmpdir(), 'stream-load-'));
  const { child, url: nats } = await startNats(folder);
  try {
    await run({ nats, service, pattern });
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
