// `npm run bench -- prefixes` measures whether the cost of a prefix of `sharedMap` depends on the rest
// of the map: on the watchers of other prefixes, on other keys, and on deleted keys.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { alternate, formatRatio, median, printTable } from '../support/compare.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 15);
const MANY_KEYS = Number(process.env.BENCH_KEYS ?? 1_000_000);
const WATCHERS = 5000;
const OPERATIONS = 5000;

/** Starts a map with ten keys under `room/`, and passes it to `prepare` for each index below `count`. */
async function startMap(count, prepare) {
  const map = await serve(sharedMap(), { log() {} });
  for (let index = 0; index < 10; index++) await map.set(`room/${index}`, 0);
  for (let index = 0; index < count; index++) await prepare(map, index);
  await nextTurn();
  return map;
}

/** Prints the CPU time of an operation on each map, and its ratio to that on the first map. */
async function compare(title, maps, operate) {
  let count = 0;
  async function measure(map) {
    const start = process.cpuUsage();
    for (let index = 0; index < OPERATIONS; index++) await operate(map, count++);
    await nextTurn();
    const { user, system } = process.cpuUsage(start);
    return (user + system) / OPERATIONS;
  }
  const measurements = Object.entries(maps).map(([name, map]) => [name, () => measure(map)]);
  const results = await alternate(Object.fromEntries(measurements), ROUNDS);
  const [control] = Object.values(results);
  process.stdout.write(`\n${title}, median of ${ROUNDS} rounds\n`);
  printTable([
    ['', 'CPU time', 'ratio'],
    ...Object.entries(results).map(([name, times]) => [
      name,
      `${median(times).toFixed(1)} µs`,
      times === control ? '' : formatRatio(times, control),
    ]),
  ]);
  await Promise.all(Object.values(maps).map((map) => map.close()));
}

const addKey = (map, index) => map.set(`${index % 2 ? 'a' : 'z'}${index}/ann`, 0);

async function addWatchedKey(map, index) {
  await addKey(map, index);
  const watcher = map.watch(`${index % 2 ? 'a' : 'z'}${index}/`);
  await watcher.next();
  void watcher.next();
}

async function addDeletedKey(map, index) {
  await map.set(`room/gone${index}`, 0);
  await map.delete(`room/gone${index}`);
}

await compare(
  'write',
  {
    'no watchers': await startMap(WATCHERS, addKey),
    [`${WATCHERS} watchers of other prefixes`]: await startMap(WATCHERS, addWatchedKey),
  },
  (map, count) => map.set(`room/${count % 10}`, count),
);
await compare(
  'listing ten keys',
  {
    '1000 other keys': await startMap(1000, addKey),
    [`${MANY_KEYS} other keys`]: await startMap(MANY_KEYS, addKey),
    [`${MANY_KEYS / 10} deleted keys`]: await startMap(MANY_KEYS / 10, addDeletedKey),
  },
  (map) => map.entries('room/'),
);
