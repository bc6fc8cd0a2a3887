import { randomUUID } from 'node:crypto';
import { connect } from 'maelstate/client';
import { alternate, median, medianRatio, printTable } from '../../support/compare.mjs';
import {
  control,
  createDirectory,
  getCpuMicroseconds,
  startDatabase,
  startService,
  waitUntil,
} from './processes.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 5);
const SECONDS = Number(process.env.BENCH_SECONDS ?? 1);
const JOBS = Number(process.env.BENCH_JOBS ?? 200);
const SHARDS = Number(process.env.BENCH_SHARDS ?? 4);
const CLIENTS = 64;
const JOB_CLIENTS = 16;
const ACTORS_PER_CLIENT = 20;

const CLIENT_OPTIONS = { timeoutMs: 5000, totalTimeoutMs: 60_000 };

/**
 * Calls `send(id, client)` from concurrent clients while `shouldSend(count)` is true. Returns the
 * calls per second and the CPU time per call.
 */
async function measure({ services, database }, clientCount, send, shouldSend, finish) {
  const readCpu = () => [services, database ? [database] : []].map(getCpuMicroseconds);
  const [before, startedAt] = [readCpu(), performance.now()];
  let count = 0;
  const runClient = async (_, client) => {
    for (let turn = 0; shouldSend(count); turn++) {
      count++;
      await send(`s${client}-${turn % ACTORS_PER_CLIENT}`, client);
    }
  };
  await Promise.all(Array.from({ length: clientCount }, runClient));
  await finish?.();
  const rate = (count / (performance.now() - startedAt)) * 1000;
  const [node, postgres] = readCpu().map((cpu, index) => (cpu - before[index]) / count);
  return { rate, node, postgres };
}

function forSeconds(seconds) {
  const deadline = performance.now() + seconds * 1000;
  return () => performance.now() < deadline;
}

/** Alternates between the variants, and prints each one's medians and its ratios to the first. */
async function compare(title, variants, run, rounds = ROUNDS) {
  const runs = Object.entries(variants).map(([name, variant]) => [name, () => run(variant)]);
  const samples = await alternate(Object.fromEntries(runs), rounds, { warmUp: false });
  const [first] = Object.values(samples);
  const formatCells = (results, field) => {
    const [values, controls] = [results, first].map((list) => list.map((result) => result[field]));
    return [median(values).toFixed(0), medianRatio(values, controls).toFixed(2)];
  };
  printTable([
    [title, 'per second', 'ratio', 'Node.js CPU, µs', 'ratio', 'database CPU, µs', 'ratio'],
    ...Object.entries(samples).map(([name, results]) => [
      name,
      ...['rate', 'node', 'postgres'].flatMap((field) => formatCells(results, field)),
    ]),
  ]);
}

async function startOnPostgres(count, options = [], source = {}) {
  const database = await startDatabase();
  const services = [];
  while (services.length < count)
    services.push(await startService(['--postgres', database.getUrl(), ...options], source));
  return { database, services };
}

/** Compares cached and uncached actors with the control and with a data directory. */
export async function measureThroughput() {
  const variants = {
    ...(control && { control: await startOnPostgres(1, [], { checkout: control }) }),
    cached: await startOnPostgres(1),
    '--cache-size 0': await startOnPostgres(1, ['--cache-size', '0']),
  };
  const disk = { services: [await startService(['--data-dir', createDirectory()])] };
  const run = (variant, clientCount, hasKeys, seconds = SECONDS) => {
    const send = async (id) => {
      const status = await variant.services[0].send(
        id,
        hasKeys ? { 'idempotency-key': randomUUID() } : {},
      );
      if (status !== 200) throw new Error(`An event failed with HTTP status ${status}`);
    };
    return measure(variant, clientCount, send, forSeconds(seconds));
  };
  for (const variant of [...Object.values(variants), disk])
    await run(variant, CLIENTS, true, 3 * SECONDS);
  for (const clientCount of [CLIENTS, 1]) {
    const title = `Events from ${clientCount} ${clientCount === 1 ? 'client' : 'clients'}`;
    await compare(title, { ...variants, '--data-dir': disk }, (variant) =>
      run(variant, clientCount, false),
    );
    await compare(`${title}, with keys`, variants, (variant) => run(variant, clientCount, true));
  }
}

/** Starts one process without shards, and two that have divided the shards. */
async function startOneAndTwo(file) {
  const one = await startOnPostgres(1, [], { file });
  const two = await startOnPostgres(2, ['--shards', String(SHARDS)], { file });
  await waitUntil('each process owns half of the shards', async () => {
    const { shards = [null] } = await two.services[0].getStatus();
    const count = shards.filter((owner) => owner === shards[0]).length;
    return !shards.includes(null) && Math.abs(2 * count - SHARDS) <= 1;
  });
  return { one, two };
}

const connectTo = (machine, services) =>
  connect(machine, { ...CLIENT_OPTIONS, address: services.map(({ address }) => address) });

/** Compares two processes that share the shards with one process. */
export async function measureShards() {
  const addClient = async (machine, variant) => ({
    ...variant,
    clients: [await connectTo(machine, variant.services)],
  });
  const workers = await startOneAndTwo('postgres/job.mjs');
  const jobVariants = {
    '1 process': await addClient('job', workers.one),
    '2 processes': await addClient('job', workers.two),
  };
  const runJobs = (variant, jobs = JOBS) => {
    const unfinished = `SELECT FROM maelstate.actors WHERE status <> 'done' LIMIT 1`;
    return measure(
      variant,
      JOB_CLIENTS,
      () => variant.clients[0].send(randomUUID(), { type: 'start' }),
      (count) => count < jobs,
      () =>
        waitUntil(
          'the jobs finish',
          async () => (await variant.database.query(unfinished)).length === 0,
        ),
    );
  };
  for (const variant of Object.values(jobVariants)) await runJobs(variant, JOBS / 4);
  await compare('Jobs with 20 ms of CPU time', jobVariants, runJobs, Math.min(ROUNDS, 3));
  for (const service of [...workers.one.services, ...workers.two.services]) await service.stop();

  const { one, two } = await startOneAndTwo('sleeper.mjs');
  // Like a load balancer, clients with one address each reach the owner half of the time.
  const clients = await Promise.all(two.services.map((service) => connectTo('sleeper', [service])));
  const eventVariants = {
    '1 process': await addClient('sleeper', one),
    '2 processes, direct': await addClient('sleeper', two),
    '2 processes, half forwarded': { ...two, clients },
  };
  const runEvents = (variant, seconds = 2 * SECONDS) => {
    const send = (id, client) =>
      variant.clients[client % variant.clients.length].send(id, { type: 'up' });
    return measure(variant, CLIENTS, send, forSeconds(seconds));
  };
  for (const variant of Object.values(eventVariants)) await runEvents(variant, 4 * SECONDS);
  await compare(`Events from ${CLIENTS} clients`, eventVariants, runEvents);
}
