// Crosses node styles, Maelstrom's services, latencies, faults, modes, and the ways that a test can
// end. Each node is correct or wrong by construction.
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { createDirectPythonEnv } from '../../support/processes/python.ts';
import { some } from '../../support/runs.ts';

interface ServiceNode {
  file: string;
  workload: string;
  services: string[];
  /** A bug that fails practically every run. */
  bug?: string;
  /** Whether the node loses data when it is killed. */
  isVolatile?: boolean;
}

const ORDERED_KV = ['lin-kv', 'seq-kv'];
const ANY_KV = [...ORDERED_KV, 'lww-kv'];
const ids = { workload: 'unique-ids', services: ['lin-tso'] };
const promiseCounter = { file: 'promises.mjs', workload: 'g-counter', services: ORDERED_KV };
const promiseKafka = { file: 'promises.mjs', workload: 'kafka', services: ['lin-kv'] };
const transactions = { file: 'machine-transactions.mjs', workload: 'txn-list-append' };
const timerCounter = { file: 'timer-counter.mjs', workload: 'g-counter', services: ANY_KV };

/** The first word of a name is the node's style. A plain node can't be simulated. */
const NODES: Record<string, ServiceNode> = {
  'promise counter': promiseCounter,
  'promise counter without await': { ...promiseCounter, bug: 'missing-await' },
  'promise kafka': promiseKafka,
  'promise kafka with private keys': { ...promiseKafka, services: ANY_KV, bug: 'private-keys' },
  'promise IDs': { ...ids, file: 'promises.mjs' },
  'machine transactions': { ...transactions, services: ORDERED_KV },
  'machine transactions with private keys': {
    ...transactions,
    services: ANY_KV,
    bug: 'private-keys',
  },
  'machine IDs that wrap around': { ...ids, file: 'machine-ids.mjs', bug: 'wraps-around' },
  'timer counter': { ...timerCounter, isVolatile: true },
  'timer counter with a negative total': { ...timerCounter, bug: 'negative-total' },
  'timer IDs': { ...ids, file: 'timer-ids.mjs' },
  'plain Python counter': { ...timerCounter, file: 'counter.py', isVolatile: true },
  'plain IDs': { ...ids, file: 'plain.mjs' },
  'plain kafka with a cache': {
    file: 'plain.mjs',
    workload: 'kafka',
    services: ANY_KV,
    bug: 'cache',
  },
};

const LATENCIES = ['0', '20', '20 --latency-dist exponential'];
const FAULTS = [
  'none',
  'partition',
  'kill',
  'pause',
  'service-pause,service-slow --service-delay 50',
];
const ENDINGS: Record<string, string> = {
  normal: '--time-limit 2',
  crash: '--time-limit 10',
  interrupt: '--time-limit 40 --log-stderr',
  repeat: '--time-limit 2 --test-count 2',
};

type Row = Record<'node' | 'service' | 'latency' | 'fault' | 'mode' | 'ending', string>;

function* listAllRows(): Generator<Row> {
  for (const [node, { services, isVolatile }] of Object.entries(NODES))
    for (const service of services)
      for (const latency of LATENCIES)
        for (const fault of FAULTS.filter((name) => !isVolatile || name !== 'kill'))
          for (const mode of node.startsWith('plain') ? ['real'] : ['simulated', 'real'])
            for (const ending of Object.keys(ENDINGS))
              yield { node, service, latency, fault, mode, ending };
}

/** Lists what a row covers: its pairs of values, and the combination that decides its verdict. */
function listGoals({ node, ...rest }: Row): string[] {
  const { mode, latency, ending } = rest;
  const values = [node.split(' ')[0], ...Object.values(rest)];
  const pairs = values.flatMap((a, i) => values.slice(i + 1).map((b) => `${a} ${b}`));
  if (ending === 'crash' || ending === 'interrupt') return pairs;
  return [...pairs, `${node} ${mode} ${mode === 'simulated' && latency === '0'}`];
}

/** Greedily selects rows until they cover every goal. */
function selectCoveringRows(): Row[] {
  const candidates = [...listAllRows()].map((row) => ({ row, goals: listGoals(row) }));
  const open = new Set(candidates.flatMap(({ goals }) => goals));
  const selected: Row[] = [];
  while (open.size > 0) {
    const gains = candidates.map(({ goals }) => goals.filter((goal) => open.has(goal)).length);
    const most = Math.max(...gains);
    const best = candidates.filter((_, i) => gains[i] === most);
    // A prime stride spreads the ties over all values.
    const { row, goals } = best[(selected.length * 7919) % best.length]!;
    selected.push(row);
    for (const goal of goals) open.delete(goal);
  }
  return selected;
}

const faultFree = { service: 'lin-kv', fault: 'none', ending: 'normal' };

/** Combinations of more than two values, which a pairwise selection can miss. */
const requiredRows: Row[] = [
  // With dense traffic and a latency that outlasts the shutdown, requests are in flight at the end.
  ...Object.keys(ENDINGS).map((ending) => ({
    ...faultFree,
    node: 'plain Python counter',
    latency: '100',
    mode: 'real',
    ending,
  })),
  // Without latency, a reply could overtake the promise that cancels its request.
  ...['simulated', 'real'].map((mode) => ({
    ...faultFree,
    node: 'promise counter without await',
    latency: '0',
    mode,
  })),
];

const rows = [...requiredRows, ...some(selectCoveringRows(), 4)].map((row, index) => ({
  ...row,
  seed: Number(process.env.SEED ?? 1) + index,
}));

const cli = createCliRunner(createDirectPythonEnv());

function runRow({ node, service, latency, fault, mode, ending, seed }: (typeof rows)[number]) {
  const { file, workload, bug } = NODES[node]!;
  const flags = [
    `-w ${workload} --node-count 2 --rate 40 --seed ${seed} --latency ${latency}`,
    ENDINGS[ending],
    /counter|kafka/.test(workload) && '--quiet-time 2',
    /txn|kafka/.test(workload) && '--key-count 2',
    fault !== 'none' && `--nemesis-interval 0.7 --nemesis ${fault}`,
    // On a busy host, restarting processes would leave too little time to serve requests.
    fault === 'kill' && mode === 'real' && '--nemesis-interval 3 --time-limit 10',
    mode === 'simulated' && (ending === 'interrupt' ? '--simulate --speed 1' : '--simulate'),
  ].flatMap((text) => (text ? text.split(' ') : []));
  const { child, end } = cli.start(
    ['test', '--bin', join(import.meta.dirname, '../nodes/services', file), ...flags],
    String(seed),
    { SERVICE: service, BUG: bug, ENDING: ending },
  );
  let interrupt: NodeJS.Timeout | undefined;
  for (const stream of ending === 'interrupt' ? [child.stdout!, child.stderr!] : []) {
    stream.on('data', (chunk) => {
      if (chunk.includes('first request'))
        interrupt ??= setTimeout(() => child.kill('SIGINT'), 1500);
    });
  }
  return end;
}

function getExpectedResult({ node, ending }: Row) {
  const crash = expect.stringContaining('planned crash');
  // A node with a bug must fail because of its history.
  const output = expect.not.stringMatching(/\b(crashed|exited)\b|^(maelstate|lab): /m);
  if (ending === 'crash') return { verdicts: ['INVALID'], status: 1, output: crash };
  if (ending === 'interrupt') return { verdicts: ['UNKNOWN'], status: 2, output };
  if (NODES[node]!.bug) return { verdicts: ['INVALID'], status: 1, output };
  return { verdicts: ending === 'repeat' ? ['VALID', 'VALID'] : ['VALID'], status: 0, output };
}

it.each(rows)(
  '$node on $service gets its verdict: $mode, latency $latency, fault $fault, ending $ending, seed $seed',
  async (row) => {
    const { status, stdout, stderr } = await runRow(row);
    const output = stdout + stderr;
    const verdicts = output.match(/^(VALID|INVALID|UNKNOWN)\b/gm);
    expect({ status, verdicts, output }).toEqual(getExpectedResult(row));
  },
);
