import { setTimeout as delay } from 'node:timers/promises';
import { alternate, median, medianRatio, printTable } from '../../support/compare.mjs';
import { loadSource } from '../../support/load-source.mjs';
import { control, startDatabase, startService, waitUntil } from './processes.mjs';

const ROUNDS = Math.min(Number(process.env.BENCH_ROUNDS ?? 3), 3);
const FEW_ACTORS = 1000;
const MANY_ACTORS = Number(process.env.BENCH_STORED_ACTORS ?? 1_000_000);
/** The control loads them all into memory. */
const UPGRADED_ACTORS = Number(process.env.BENCH_FAILOVER_ACTORS ?? 100_000);

const { copyActors } = await loadSource('test/support/postgres/copy-actors.ts');

/** Starts a database with actors that each have a timer. No process owns them. */
async function seedDatabase(count, checkout) {
  const database = await startDatabase();
  const service = await startService(['--postgres', database.getUrl()], { checkout });
  await waitUntilServing(service, 'template');
  const indexed = `SELECT FROM maelstate.machines WHERE header LIKE '%"isIndexed":true%'`;
  if (!checkout)
    await waitUntil(
      'the actors are indexed',
      async () => (await database.query(indexed)).length > 0,
    );
  await service.stop('SIGTERM');
  await copyActors(database, 'maelstate', count - 1);
  await database.query('VACUUM ANALYZE');
  await database.query('CHECKPOINT');
  return database;
}

/** Waits until a process, as the owner, has acknowledged an event. */
async function waitUntilServing(service, id = 'copy1') {
  await waitUntil(
    'a process takes over',
    async () => (await service.getStatus())?.role === 'owner',
  );
  await waitUntil('an event is acknowledged', async () => (await service.send(id)) === 200);
}

/** Returns the seconds from signaling the owner until the standby serves. */
async function measureTakeover(owner, standby, signal) {
  await delay(500); // Lets the owner receive the standby's first heartbeat.
  await waitUntilServing(owner); // A commit renews the lease, which is the worst case.
  const startedAt = performance.now();
  const stopped = owner.stop(signal);
  await waitUntilServing(standby);
  const seconds = (performance.now() - startedAt) / 1000;
  await stopped;
  return seconds;
}

/** Prints the medians of two variants' samples. `rows` maps a field of the samples to its label. */
function printComparison(title, samples, rows) {
  printTable([
    [title, ...Object.keys(samples), 'ratio', 'difference'],
    ...Object.entries(rows).map(([field, label]) => {
      const [first, second] = Object.values(samples).map((list) =>
        list.map((sample) => sample[field]),
      );
      const numbers = [
        median(first),
        median(second),
        medianRatio(second, first),
        median(second) - median(first),
      ];
      return [label, ...numbers.map((number) => number.toFixed(2))];
    }),
  ]);
}

/** Compares the owner's heap and the failover time with few and with many stored actors. */
export async function measureScale() {
  const variants = {};
  for (const count of [FEW_ACTORS, MANY_ACTORS]) {
    const database = await seedDatabase(count);
    const start = () => startService(['--postgres', database.getUrl()]);
    variants[count.toLocaleString('en-US')] = async () => {
      const [first, second] = [await start(), await start()];
      const crash = await measureTakeover(first, second, 'SIGKILL');
      for (let id = 1; id <= 100; id++) await second.send(`copy${id}`);
      await (await fetch(`${second.address}/metrics`)).text(); // Waits for the owner to count the actors.
      const heap = (await second.getHeapBytes()) / 1e6;
      const last = await start();
      const shutdown = await measureTakeover(second, last, 'SIGTERM');
      await last.stop('SIGTERM');
      return { heap, crash, shutdown };
    };
  }
  printComparison('Stored actors', await alternate(variants, ROUNDS, { warmUp: false }), {
    heap: 'heap after garbage collection, MB',
    crash: 'failover after kill -9, s',
    shutdown: 'failover after SIGTERM, s',
  });
}

/** Compares this checkout's first start on the control's data with a start of the control. */
export async function measureUpgrade() {
  if (!control) return void process.stdout.write('  Skipped, because BENCH_CONTROL is not set.\n');
  const database = await seedDatabase(UPGRADED_ACTORS, control);
  /** Returns a function that starts a process on a new copy of the control's data. */
  const copyDatabase = async () => {
    await database.query('DROP DATABASE IF EXISTS copy WITH (FORCE)');
    await database.query('CREATE DATABASE copy TEMPLATE postgres OWNER app');
    const url = new URL('copy', database.getUrl()).href;
    return (checkout) => startService(['--postgres', url], { checkout });
  };
  const measure = async (checkout) => {
    let start = await copyDatabase();
    const startedAt = performance.now();
    const alone = await start(checkout);
    await waitUntilServing(alone);
    const restart = (performance.now() - startedAt) / 1000;
    let owner = alone;
    if (checkout !== control) {
      await alone.stop();
      start = await copyDatabase();
      owner = await start(control);
    }
    const standby = await start(checkout);
    const takeover = await measureTakeover(owner, standby, 'SIGTERM');
    await standby.stop();
    return { restart, takeover };
  };
  const variants = { control: () => measure(control), upgrade: () => measure(undefined) };
  const title = `First event with ${UPGRADED_ACTORS.toLocaleString('en-US')} actors`;
  printComparison(title, await alternate(variants, ROUNDS, { warmUp: false }), {
    restart: 'after starting the only process, s',
    takeover: 'after SIGTERM to the previous owner, s',
  });
}
