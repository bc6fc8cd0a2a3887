// Records the metrics of a three-node cluster during a scenario, as Prometheus would scrape them.
// Usage: `node --import ./dist/typescript.js test/service/alerts/record.ts deployment`
//
// `scenarios` lists the available scenarios. `alerts.test.ts` checks which alerts each recording
// fires.
import { spawn } from 'node:child_process';
import { cpSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { findFreePort } from '../../support/free-port.ts';
import { ServiceProcess } from '../../support/nats/service-process.ts';
import { waitUntil } from '../../support/wait-until.ts';

const INTERVAL_MS = 15_000;

const MINUTE_MS = 60_000;

/**
 * The samples of each series. A sample is `undefined` if the scrape failed or omitted the series.
 */
type Recording = Record<string, (number | undefined)[]>;

class RecordedNode {
  process: ServiceProcess | undefined;
  readonly id: string;
  readonly port: number;
  readonly #args: readonly string[];

  constructor(id: string, port: number, args: readonly string[]) {
    this.id = id;
    this.port = port;
    this.#args = args;
  }

  start(): void {
    const args = [...this.#args, '--id', this.id, '--port', String(this.port)];
    this.process = new ServiceProcess('machines/locks/locks.ts', args);
  }

  async waitUntilReady(): Promise<void> {
    const isReady = async () => (await fetch(`http://127.0.0.1:${this.port}/ready`)).ok;
    await waitUntil(() => isReady().catch(() => false));
  }
}

const scenarios: Record<string, (nodes: readonly RecordedNode[]) => Promise<unknown>> = {
  /** Two rolling restarts, such as a deployment followed by a hotfix. */
  async deployment(nodes) {
    for (const node of [...nodes, ...nodes]) {
      await node.process?.end('SIGTERM');
      node.start();
      await node.waitUntilReady();
      await delay(20_000); // An operator checks the cluster before continuing.
    }
    await delay(MINUTE_MS);
  },
  /** One node crashes soon after each start, and systemd restarts it after 1 second. */
  async 'crash-loop'([node]) {
    for (const end = Date.now() + 10 * MINUTE_MS; Date.now() < end;) {
      await node?.process?.end();
      await delay(1000);
      node?.start();
      await node?.process?.ready().catch(() => {});
      await delay(15_000);
    }
  },
  /** Two of the three nodes are down. */
  async 'no-majority'(nodes) {
    for (const node of nodes.slice(1)) await node.process?.end();
    await delay(MINUTE_MS);
  },
  /**
   * One node restarts from a stale copy of its disk and, with a lagging node, elects a leader that
   * lacks a committed entry.
   */
  async 'old-copy'([n0, n1, n2]) {
    if (!n0 || !n1 || !n2) return;
    const acquireLock = async (lock: string, node: RecordedNode) => {
      const body = JSON.stringify({ lock, owner: 'ann' });
      const url = `http://127.0.0.1:${node.port}/acquire`;
      const tryAcquire = async () => (await fetch(url, { method: 'POST', body })).ok;
      await waitUntil(() => tryAcquire().catch(() => false));
    };
    await acquireLock('early', n0);
    await n1.process?.end('SIGTERM');
    cpSync(`${folder}/n1`, `${folder}/copy`, { recursive: true });
    n1.start();
    await n1.waitUntilReady();
    await n2.process?.end('SIGTERM');
    await acquireLock('late', n0);
    await delay(1000); // Wait for n0 to persist its commit index.
    for (const node of [n0, n1]) await node.process?.end('SIGTERM');
    rmSync(`${folder}/n1`, { recursive: true });
    renameSync(`${folder}/copy`, `${folder}/n1`);
    for (const node of [n1, n2]) node.start();
    await acquireLock('other', n1);
    n0.start();
    await delay(MINUTE_MS);
  },
  /** The current leader stalls repeatedly, as it would with a slow disk. */
  async 'slow-leader'(nodes) {
    for (const end = Date.now() + 18 * MINUTE_MS; Date.now() < end; await delay(30_000)) {
      const metrics = await Promise.all(nodes.map(scrape));
      const leader =
        nodes[metrics.findIndex((nodeMetrics) => nodeMetrics?.get('maelstate_leader') === 1)];
      leader?.process?.child.kill('SIGSTOP');
      await delay(1000);
      leader?.process?.child.kill('SIGCONT');
    }
  },
};

async function scrape({ port }: RecordedNode): Promise<Map<string, number> | undefined> {
  try {
    const signal = AbortSignal.timeout(INTERVAL_MS);
    const response = await fetch(`http://127.0.0.1:${port}/metrics`, { signal });
    const series = (await response.text()).matchAll(/^([a-z].*) (\S+)$/gm);
    return new Map(Array.from(series, ([, name = '', value]) => [name, Number(value)]));
  } catch {
    return undefined;
  }
}

/**
 * Appends one sample to each series. Timestamps are relative to the start of the recording, because
 * promtool's clock starts at 0.
 */
async function addSamples(
  recording: Recording,
  nodes: readonly RecordedNode[],
  startedAt: number,
): Promise<void> {
  const count = Math.max(0, ...Object.values(recording).map((samples) => samples.length));
  const scrapes = await Promise.all(nodes.map(scrape));
  for (const [index, { id }] of nodes.entries()) {
    const samples = new Map(scrapes[index]).set('up', scrapes[index] ? 1 : 0);
    for (const [series, value] of samples) {
      if (/_(bucket|sum|count)\b/.test(series)) continue;
      const [, name = '', labels] = /^(\w+)(?:\{(.*)\})?$/.exec(series) ?? [];
      const allLabels = [labels, 'job="maelstate"', `instance="${id}"`].filter(Boolean).join(',');
      const list = (recording[`${name}{${allLabels}}`] ??= []);
      list[count] = name === 'process_start_time_seconds' ? value - startedAt / 1000 : value;
    }
  }
}

/**
 * Formats samples in promtool notation: `1x3` is four samples of 1, and `stale` marks the first
 * failed scrape.
 */
function formatSamples(samples: readonly (number | undefined)[], count: number): string {
  const values = Array.from({ length: count }, (_, index) => samples[index]);
  const tokens: string[] = [];
  for (let index = 0; index < count;) {
    const value = values[index];
    let end = index + 1;
    while (end < count && values[end] === value) end++;
    const length = end - index;
    if (value !== undefined) tokens.push(length > 1 ? `${value}x${length - 1}` : String(value));
    else tokens.push(index === 0 ? '_' : 'stale', ...(length > 1 ? [`_x${length - 1}`] : []));
    index = end;
  }
  return tokens.join(' ');
}

const [, , scenarioName = ''] = process.argv;
const runScenario = scenarios[scenarioName];
if (!runScenario)
  throw new Error(
    `Unknown scenario "${scenarioName}". Valid scenarios: ${Object.keys(scenarios).join(', ')}.`,
  );
const folder = mkdtempSync(join(tmpdir(), 'alerts-'));
const natsPort = String(await findFreePort());
const server = spawn('nats-server', ['-a', '127.0.0.1', '-p', natsPort], { stdio: 'ignore' });
const ids = ['n0', 'n1', 'n2'];
const args = [
  '--nats',
  `nats://127.0.0.1:${natsPort}`,
  '--nodes',
  ids.join(','),
  '--data-dir',
  folder,
];
const nodes = await Promise.all(
  ids.map(async (id) => new RecordedNode(id, await findFreePort(), args)),
);
try {
  for (const node of nodes) node.start();
  await Promise.all(nodes.map((node) => node.waitUntilReady()));
  const recording: Recording = {};
  const startedAt = Date.now();
  const finished = new AbortController();
  const scenarioRun = delay(10_000)
    .then(() => runScenario(nodes))
    .finally(() => finished.abort());
  for (
    let next = startedAt;
    !finished.signal.aborted;
    await delay((next += INTERVAL_MS) - Date.now())
  ) {
    await addSamples(recording, nodes, startedAt);
  }
  await scenarioRun;
  const count = Math.max(...Object.values(recording).map((samples) => samples.length));
  const series = Object.entries(recording).map(([name, samples]) => [
    name,
    formatSamples(samples, count),
  ]);
  const file = join(import.meta.dirname, `${scenarioName}.json`);
  const text = JSON.stringify({ count, series: Object.fromEntries(series) }, null, 2);
  writeFileSync(file, `${text}\n`);
} finally {
  await Promise.all(nodes.map((node) => node.process?.end()));
  server.kill();
  rmSync(folder, { recursive: true });
}
