// Runs one benchmark: `npm run bench -- NAME [ARGUMENT...]`. Without a name, lists the benchmarks.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

/** Each benchmark's description, followed by the scripts that it runs. */
const benchmarks = {
  throughput: ['Node throughput, against plain Node.js', 'throughput.mjs'],
  startup: ["CPU time of a node's start, against plain Node.js", 'startup.mjs'],
  simulator: ['CPU time and memory of simulated tests', 'simulator.mjs'],
  messages: ['Broadcast messages per operation and latency', 'gossip/messages.mjs'],
  'first-values': ['Maximum broadcast latency while processes are cold', 'gossip/first-values.mjs'],
  faults: ['Gossip convergence time and cost while a fault lasts', 'gossip/faults.mjs'],
  scale: ['Gossip with large clusters, and with a backlog on a narrow link', 'gossip/scale.mjs'],
  growth: ['Cost of a broadcast as the stored set grows', 'gossip/growth.mjs'],
  map: [
    'Files, memory, and pauses of gossip maps with overwritten or expiring keys',
    'gossip/map.mjs',
    'gossip/expiry.mjs',
  ],
  'shared-state': [
    'A gossip service in an application, against NATS KV',
    'gossip/shared-state.mjs',
  ],
  'past-processes': [
    'CPU time of a write after 3,000 processes have come and gone',
    'gossip/past-processes.mjs',
  ],
  'stream-load': [
    'CPU time of a start that loads its keys from JetStream',
    'gossip/stream-load.mjs',
  ],
  prefixes: ['Cost of a prefix beside other keys and their watchers', 'gossip/prefixes.mjs'],
  raft: ['Raft messages, latency, and failover time', 'raft/raft.mjs'],
  states: ["A Raft service's CPU time per write, by kind of state", 'raft/states.mjs'],
  nodes: ['Every example node under its challenge workload', 'nodes.mjs'],
  durability: ['Throughput with and without a data directory', 'durability.mjs'],
  nats: ['NATS transport, against stdin and stdout', 'nats.mjs'],
  checkers: [
    'Linearizability and transaction checkers',
    'checkers/linearizability.mjs',
    'checkers/transactions.mjs',
  ],
  verify: [
    'Model checker speed and largest clusters',
    'verify/engine.mjs',
    'verify/cluster-sizes.mjs',
  ],
  service: ['Replicated writes, against etcd', 'service/service.mjs'],
  actors: [
    'Durable actor throughput, CPU time, and memory',
    'service/actors.mjs',
    'service/postgres.mjs',
  ],
  contexts: ["A durable actor's CPU time per event, by context", 'service/contexts.mjs'],
  postgres: ['Durable actors in PostgreSQL: throughput and failover time', 'service/postgres.mjs'],
  frames: ['Frame rate of the inspector and the player', 'frames.mjs'],
};

const usage = [
  'Usage: npm run bench -- NAME [ARGUMENT...]',
  '',
  'Benchmarks:',
  ...Object.entries(benchmarks).map(
    ([name, [description]]) => `  ${name.padEnd(14)}${description}`,
  ),
  '',
].join('\n');

const root = join(import.meta.dirname, '../..');

function runScript(script, args) {
  const { status } = spawnSync(process.execPath, [script, ...args], {
    cwd: root,
    stdio: 'inherit',
  });
  if (status !== 0) process.exit(status ?? 1);
}

const [name, ...args] = process.argv.slice(2);
if (name === undefined) {
  process.stdout.write(usage);
} else if (Object.hasOwn(benchmarks, name)) {
  runScript('src/packaging/build.mjs', ['--if-changed']);
  for (const script of benchmarks[name].slice(1)) runScript(join('test/bench', script), args);
} else {
  process.stderr.write(`Unknown benchmark "${name}".\n\n${usage}`);
  process.exitCode = 2;
}
