import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join, resolve as absolute } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { loadSource } from '../../support/load-source.mjs';

const { isPostgresInstalled, PostgresServer } = await loadSource(
  'test/support/postgres/postgres-server.ts',
);

export { isPostgresInstalled };

export const control = process.env.BENCH_CONTROL && absolute(process.env.BENCH_CONTROL);

const repository = join(import.meta.dirname, '../../../..');
const cleanups = [];

/** Idle connections are closed early. Otherwise, the service could close one as it is reused. */
const agent = new Agent({ keepAlive: true, timeout: 1000 });

/** Stops every process and deletes every directory. */
export async function stopAll() {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
}

export function createDirectory() {
  const directory = mkdtempSync(join(process.env.BENCH_DIR ?? tmpdir(), 'postgres-bench-'));
  chmodSync(directory, 0o755); // The server can run as another user.
  cleanups.push(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Starts a server. Each variant has its own, so that its CPU time excludes the idle variants. */
export async function startDatabase() {
  const server = await PostgresServer.start({ fsync: true, root: createDirectory() });
  cleanups.push(() => server.stop());
  const [{ text }] = await server.query(`SELECT pg_read_file('postmaster.pid') AS text`);
  return Object.assign(server, { pid: Number.parseInt(text) });
}

/** Runs a machine from `test/bench/service` and waits until it listens. */
export async function startService(options, { checkout = repository, file = 'sleeper.mjs' } = {}) {
  const { bin } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
  const preload = ['--import', join(import.meta.dirname, 'report-heap.mjs')];
  const command = [
    join(checkout, bin.maelstate),
    'run',
    join(checkout, 'test/bench/service', file),
  ];
  const child = spawn(process.execPath, [...preload, ...command, '--port', '0', ...options], {
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  });
  const exited = once(child, 'exit');
  const stop = (signal = 'SIGKILL') => (child.kill(signal), exited);
  cleanups.push(stop);
  const port = await new Promise((resolve, reject) => {
    let log = '';
    child.stderr.on('data', (chunk) => {
      const match = /listening on http:\S+:(\d+)/.exec((log += chunk));
      if (match) resolve(Number(match[1]));
    });
    void exited.then(() => reject(new Error(`The service exited:\n${log}`)));
  });
  const address = `http://127.0.0.1:${port}`;
  return {
    pid: child.pid,
    address,
    stop,
    getStatus: async () => (await (await fetch(`${address}/status`)).json()).service,
    getHeapBytes: async () => (child.send('heap'), (await once(child, 'message'))[0]),
    /** Resolves to the HTTP status of an event for a `sleeper` actor. */
    send: (id, headers) =>
      new Promise((resolve, reject) => {
        const path = `/sleeper/${id}`;
        request({ host: '127.0.0.1', port, path, method: 'POST', headers, agent }, (response) =>
          response.resume().once('end', () => resolve(response.statusCode)),
        )
          .once('error', reject)
          .end('{"type":"up"}');
      }),
  };
}

export async function waitUntil(description, check) {
  for (const deadline = performance.now() + 300_000; !(await check()); await delay(20)) {
    if (performance.now() > deadline) throw new Error(`Timed out waiting until ${description}`);
  }
}

/** Returns the CPU time of processes and their children, including those that have exited, in microseconds. */
export function getCpuMicroseconds(processes) {
  const pids = new Set(processes.map(({ pid }) => String(pid)));
  let ticks = 0;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ');
      if (!pids.has(pid) && !pids.has(fields[1])) continue;
      for (const field of fields.slice(11, 15)) ticks += Number(field);
    } catch {} // The process has just exited.
  }
  return ticks * 10_000;
}
