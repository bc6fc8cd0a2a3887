// `npm run bench -- states [FILTER]` measures the CPU time of a write to an embedded Raft service in memory,
// for several kinds of state. Set BENCH_CONTROL to another built checkout to compare with it.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { alternate, formatRatio, median, printTable } from '../support/compare.mjs';

/** Each process compiles its code differently, so every round has new ones. */
const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 5);
const TURNS = 10;
const CLIENTS = 16;
/** Both are CPU times. */
const [TURN_MS, WARM_UP_MS] = [100, 2000];

const createRecord = (id, count = 0) => ({ name: `user ${id}`, count, tags: ['a', 'b'] });
const createRecords = (length) => Array.from({ length }, (_, id) => [`k${id}`, createRecord(id)]);

/** For each kind of state, its initial value and the result of the nth write. */
const states = {
  counter: () => [{ count: 0 }, ({ count }) => ({ count: count + 1 })],
  'VersionedMap of 100,000 records': ({ VersionedMap }) => [
    VersionedMap.of(createRecords(100_000)),
    (state, n) => state.set(`k${(n * 7919) % 100_000}`, createRecord(n, n)),
  ],
  'object of 1,000 records': () => [
    Object.fromEntries(createRecords(1000)),
    (state, n) => ({ ...state, [`k${(n * 7919) % 1000}`]: createRecord(n, n) }),
  ],
};

/** Writes for the time in each message, and responds with the CPU microseconds per write. */
async function runWriter(checkout, name) {
  const load = (id) => import(createRequire(join(checkout, 'package.json')).resolve(id));
  const [raft, { serve }] = await Promise.all([load('maelstate/raft'), load('maelstate/service')]);
  const [initial, write] = states[name](raft);
  const service = raft.defineService({
    requests: { write: raft.request({ n: raft.Type.Integer() }) },
    initial,
    apply: { write: (state, { n }) => ({ state: write(state, n), reply: {} }) },
  });
  const client = await serve(service, { log() {} });
  let n = 0;
  process.on('disconnect', () => process.exit());
  process.on('message', async (durationMs) => {
    const [first, before] = [n, process.cpuUsage()];
    let microseconds = 0;
    while (microseconds < 1000 * durationMs) {
      await Promise.all(Array.from({ length: CLIENTS }, () => client.write({ n: n++ })));
      const { user, system } = process.cpuUsage(before);
      microseconds = user + system;
    }
    process.send({ microseconds, writes: n - first });
  });
  process.send('ready');
}

/** Returns a process's next message. */
const receive = (child) =>
  Promise.race([
    once(child, 'message').then(([message]) => message),
    child.exited.then(() => Promise.reject(new Error('A writer exited. See its output above.'))),
  ]);

/** Returns the CPU microseconds per write of each checkout. They take turns. */
async function measure(checkouts, name) {
  const children = checkouts.map((checkout) => fork(import.meta.filename, [checkout, name]));
  for (const child of children) child.exited = once(child, 'exit');
  const write = (child, durationMs) => (child.send(durationMs), receive(child));
  try {
    await Promise.all(children.map((child) => receive(child).then(() => write(child, WARM_UP_MS))));
    const turns = await alternate(
      { ...children.map((child) => () => write(child, TURN_MS)) },
      TURNS,
    );
    const sum = (samples, field) => samples.reduce((total, sample) => total + sample[field], 0);
    return Object.values(turns).map((each) => sum(each, 'microseconds') / sum(each, 'writes'));
  } finally {
    for (const child of children) child.kill();
  }
}

if (process.send) await runWriter(...process.argv.slice(2));
else {
  const { BENCH_CONTROL: control } = process.env;
  const filter = new RegExp(process.argv[2] ?? '');
  const checkouts = [join(import.meta.dirname, '../../..'), ...(control ? [resolve(control)] : [])];
  const rows = [['state', 'CPU µs per write', ...(control ? ['control = 1'] : [])]];
  for (const name of Object.keys(states).filter((each) => filter.test(each))) {
    const rounds = [];
    for (let round = 0; round < ROUNDS; round++) rounds.push(await measure(checkouts, name));
    const [here, there] = checkouts.map((_, index) => rounds.map((round) => round[index]));
    rows.push([name, median(here).toFixed(0), ...(there ? [formatRatio(here, there)] : [])]);
  }
  printTable(rows);
}
