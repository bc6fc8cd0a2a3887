// `npm run bench -- throughput` measures a node's throughput against plain Node.js nodes, and
// against another built checkout if BENCH_CONTROL is set.
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { resolve as resolvePath } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { alternate, formatRatio, median, printTable } from './support/compare.mjs';
import { Follower } from './support/follower.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 7);
const BROADCASTS = Number(process.env.BENCH_BROADCASTS ?? 200_000);
const READ_VALUES = 100_000;
const READS = 200;
/** The unit of CPU time in /proc. */
const TICKS_PER_SECOND = 100;
/** Appears in every reply to a client, and in no message to another node. */
const REPLY_MARKER = '"in_reply_to":';

const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const { BENCH_CONTROL: control } = process.env;
const nodes = {
  'bin/broadcast': path('../../bin/broadcast'),
  ...(control && { 'control: checkout': resolvePath(control, 'bin/broadcast') }),
  'control: simple': path('nodes/simple.mjs'),
  'control: batched': path('nodes/batched.mjs'),
};

const line = (body, src = 'c1') => `${JSON.stringify({ src, dest: 'n0', body })}\n`;
const init = (nodeIds) => line({ type: 'init', msg_id: 1, node_id: 'n0', node_ids: nodeIds });
const broadcast = (message) => line({ type: 'broadcast', msg_id: message + 3, message });
const read = (msgId) => line({ type: 'read', msg_id: msgId });
const repeat = (count, make) => Array.from({ length: count }, (_, index) => make(index)).join('');

const singleNode = ['n0'];
const neighbors = ['n1', 'n2', 'n3', 'n4'];
const fiveNodes = ['n0', ...neighbors];

/** Returns the `init` and `topology` requests for a fully connected cluster. */
function createSetupRequests(nodeIds) {
  const getPeers = (node) => nodeIds.filter((id) => id !== node);
  const topology = Object.fromEntries(nodeIds.map((id) => [id, getPeers(id)]));
  return init(nodeIds) + line({ type: 'topology', msg_id: 2, topology });
}

/** Each load's pipelined requests and expected number of replies. */
const loads = {
  'broadcasts only, single node': {
    input: createSetupRequests(singleNode) + repeat(BROADCASTS, broadcast),
    replies: 2 + BROADCASTS,
  },
  'broadcasts only, four silent neighbors': {
    input: createSetupRequests(fiveNodes) + repeat(BROADCASTS, broadcast),
    replies: 2 + BROADCASTS,
  },
  [`${READS} reads of 100,000 values`]: {
    input: createSetupRequests(singleNode) + repeat(READ_VALUES, broadcast) + repeat(READS, read),
    replies: 2 + READ_VALUES + READS,
  },
};

const REPLY = /"in_reply_to":/g;

/** Sends a load to a node. Returns the elapsed time, the CPU time, and the peak memory in MiB. */
async function run(file, { input, replies }, cores) {
  const startedAt = performance.now();
  const child = spawn('taskset', ['-c', cores, process.execPath, file], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  child.stdin.write(input);
  let replyCount = 0;
  let rest = '';
  let memory = 0;
  for await (const chunk of child.stdout.setEncoding('latin1')) {
    const text = rest + chunk;
    replyCount += text.match(REPLY)?.length ?? 0;
    // Keep a marker that is split across chunks, but don't count a complete marker twice.
    const end = text.lastIndexOf(REPLY_MARKER);
    rest = text.slice(
      Math.max(end === -1 ? 0 : end + REPLY_MARKER.length, text.length - REPLY_MARKER.length),
    );
    if (replyCount < replies) continue;
    memory = getPeakMemory(child.pid);
    break;
  }
  const cpu = getCpuSeconds(child.pid);
  child.kill('SIGKILL');
  if (replyCount !== replies)
    throw new Error(`${file} sent ${replyCount} replies, but ${replies} were expected`);
  return { ms: performance.now() - startedAt, memory, cpu };
}

/** Returns a process's peak memory in MiB, or 0 if /proc is unavailable. */
function getPeakMemory(pid) {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    return Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? 0) / 1024;
  } catch {
    return 0;
  }
}

/** Returns a process's CPU time in seconds, or `NaN` if /proc is unavailable. */
function getCpuSeconds(pid) {
  try {
    const [, fields] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ');
    const [user, system] = fields.split(' ').slice(11, 13);
    return (Number(user) + Number(system)) / TICKS_PER_SECOND;
  } catch {
    return Number.NaN;
  }
}

/**
 * Measures broadcasts with neighbors that acknowledge each delta. The control nodes don't gossip,
 * so they receive no acknowledgments.
 */
async function runAcknowledged(file, cores) {
  const isMaelstate = file.endsWith('bin/broadcast');
  let startedAt = 0;
  const child = spawn('taskset', ['-c', cores, process.execPath, file], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const peers = new Map(neighbors.map((id) => [id, new Follower()]));
  const greetings = [...peers].map(([id, peer]) => line(peer.greet(), id)).join('');
  child.stdin.write(createSetupRequests(fiveNodes) + greetings);
  // A link is established once the neighbor has replied to the node's request for its version
  // vector.
  const unconnectedPeers = new Set(isMaelstate ? neighbors : []);
  const load = () => {
    if (startedAt > 0 || replyCount < 2 || unconnectedPeers.size > 0) return;
    startedAt = performance.now();
    child.stdin.write(repeat(BROADCASTS, broadcast));
  };
  let replyCount = 0;
  let acknowledged = 0;
  for await (const text of createInterface({ input: child.stdout })) {
    if (text.includes(REPLY_MARKER)) {
      if (++replyCount === 2 + BROADCASTS) break;
    } else if (text.includes('"type":"gossip"')) {
      const { dest, body } = JSON.parse(text);
      const reply = peers.get(dest).receive(body);
      if (body.news) acknowledged++;
      if (reply) child.stdin.write(line(reply, dest));
      if (reply) unconnectedPeers.delete(dest);
    }
    load();
  }
  const [cpu, memory] = [getCpuSeconds(child.pid), getPeakMemory(child.pid)];
  child.kill('SIGKILL');
  if (replyCount !== 2 + BROADCASTS) throw new Error(`${file} exited after ${replyCount} replies`);
  if (isMaelstate && acknowledged === 0)
    throw new Error('The node sent no deltas to its neighbors');
  return { ms: performance.now() - startedAt, memory, cpu };
}

const print = (text) => process.stdout.write(`${text}\n`);

/**
 * Measures the nodes in alternating order and prints a comparison. On a busy host, CPU time is more
 * reliable than elapsed time.
 */
async function compare(title, measure) {
  print(`\n${title}`);
  const runs = await alternate(
    Object.fromEntries(Object.entries(nodes).map(([name, file]) => [name, () => measure(file)])),
    ROUNDS,
  );
  const getSamples = (name, key) => runs[name].map((result) => result[key] ?? 0);
  const formatSpeedRatio = (name, key) =>
    formatRatio(getSamples('control: batched', key), getSamples(name, key));
  printTable([
    ['node', 'median', 'speed, batched = 1', 'CPU', 'speed by CPU', 'peak memory'],
    ...Object.keys(runs).map((name) => [
      name,
      `${median(getSamples(name, 'ms')).toFixed(0)} ms`,
      formatSpeedRatio(name, 'ms'),
      `${median(getSamples(name, 'cpu')).toFixed(2)} s`,
      formatSpeedRatio(name, 'cpu'),
      `${Math.max(...getSamples(name, 'memory')).toFixed(0)} MiB`,
    ]),
  ]);
}

const CORES = { 'one core': '0', 'two cores': '0,1' };

/** On one core, background work such as garbage collection also counts toward the elapsed time. */
async function benchThroughput() {
  for (const [title, cores] of Object.entries(CORES)) {
    for (const [loadName, load] of Object.entries(loads)) {
      await compare(`${loadName}, ${title}`, (file) => run(file, load, cores));
    }
    await compare(`broadcasts, four neighbors that acknowledge, ${title}`, (file) =>
      runAcknowledged(file, cores),
    );
  }
}

async function benchInterpreter() {
  const unaccelerated = path('../../node_modules/.cache/bench/unaccelerated.cjs');
  execFileSync(path('../../bin/maelstate'), [
    'build',
    path('nodes/unaccelerated.ts'),
    '-o',
    unaccelerated,
  ]);
  const measureCpu = (file) => async () =>
    (await run(file, loads['broadcasts only, single node'], CORES['one core'])).cpu;
  const { fast, xstate } = await alternate(
    { fast: measureCpu(nodes['bin/broadcast']), xstate: measureCpu(unaccelerated) },
    ROUNDS,
  );
  print(`\nCPU time with the fast interpreter, XState's = 1: ${formatRatio(fast, xstate)}`);
}

print(
  `Median of ${ROUNDS} alternating rounds; Node.js ${process.version}, ${cpus().length} × ${cpus()[0].model.trim()}`,
);
await benchThroughput();
await benchInterpreter();
