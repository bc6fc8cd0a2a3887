// `npm run bench -- startup` measures the CPU time that `bin/broadcast` needs to start, against plain
// Node.js, and against another built checkout if BENCH_CONTROL is set.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { alternate, formatRatio, median, printTable } from './support/compare.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 21);

// Node.js parses the certificates of that variable at startup, which takes longer than the rest.
const { BENCH_CONTROL: control, NODE_EXTRA_CA_CERTS: _, ...env } = process.env;
const nodes = {
  'bin/broadcast': join(import.meta.dirname, '../../bin/broadcast'),
  ...(control && { 'control: checkout': resolve(control, 'bin/broadcast') }),
  'control: batched': join(import.meta.dirname, 'nodes/batched.mjs'),
};

const requests = [
  { type: 'init', node_id: 'n1', node_ids: ['n0', 'n1', 'n2'] },
  { type: 'topology', topology: { n0: ['n1'], n1: ['n0', 'n2'], n2: ['n1'] } },
  { type: 'broadcast', message: 1 },
];

/** Returns the CPU time of all threads of a process, in milliseconds. */
function readCpuMs(pid) {
  const read = (task) => parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'), 10);
  return readdirSync(`/proc/${pid}/task`).reduce((total, task) => total + read(task), 0) / 1e6;
}

/** Sends the requests one at a time. Returns the node's total CPU time after each reply. */
async function measure(file) {
  const child = spawn(process.execPath, [file], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const times = [];
  const sendNext = () => {
    const body = { ...requests[times.length], msg_id: times.length + 1 };
    child.stdin.write(`${JSON.stringify({ src: 'c1', dest: 'n1', body })}\n`);
  };
  sendNext();
  for await (const line of createInterface({ input: child.stdout })) {
    if (JSON.parse(line).dest !== 'c1') continue;
    if (times.push(readCpuMs(child.pid)) === requests.length) break;
    sendNext();
  }
  if (times.length < requests.length) throw new Error(`${file} sent ${times.length} replies`);
  child.kill('SIGKILL');
  await once(child, 'exit');
  return times;
}

const runs = await alternate(
  Object.fromEntries(Object.entries(nodes).map(([name, file]) => [name, () => measure(file)])),
  ROUNDS,
);
const baseline = control ? 'control: checkout' : 'control: batched';
process.stdout.write(`CPU time until each reply, and its ratio to "${baseline}"\n`);
printTable([
  ['node', ...requests.flatMap(({ type }) => [`${type}_ok`, 'ratio'])],
  ...Object.keys(runs).map((name) => [
    name,
    ...requests.flatMap((_request, index) => {
      const [own, base] = [name, baseline].map((key) => runs[key].map((times) => times[index]));
      return [`${median(own).toFixed(0)} ms`, formatRatio(own, base)];
    }),
  ]),
]);
