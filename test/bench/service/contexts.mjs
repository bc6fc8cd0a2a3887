// `npm run bench -- contexts [FILTER]` measures the CPU time per event of an embedded durable actor
// for several sizes and shapes of context, and for several kinds of work. FILTER is a regular
// expression for the rows. Set BENCH_CONTROL to another built checkout to compare with it.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { alternate, formatRatio, median, printTable } from '../support/compare.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 3);
/** How many times the checkouts take turns in one round. */
const TURNS = 80;
const SIZES = { '400 B': 400, '100 KB': 100_000, '1 MB': 1_000_000 };
/** The shapes and the kinds of work are defined in `large-context.mjs`. */
const LOADS = [
  ...['assign', 'append', 'action', 'promise', 'callback'].map((work) => ['list', work]),
  ...['dates', 'nested', 'record', 'map', 'numbers', 'text', 'frozen'].flatMap((shape) => [
    [shape, 'assign'],
    [shape, 'action'],
  ]),
];

const { BENCH_CONTROL: control } = process.env;
const filter = new RegExp(process.argv[2] ?? '');
const script = join(import.meta.dirname, 'large-context.mjs');
const checkouts = [join(import.meta.dirname, '../../..'), ...(control ? [control] : [])];

async function startActor(checkout, bytes, load) {
  const child = fork(script, [resolve(checkout), String(bytes), ...load]);
  const exited = once(child, 'exit');
  child.once('exit', (code) => code === 0 || child.emit('error', new Error(`${script} failed`)));
  await once(child, 'message');
  return {
    send: async (count) => (child.send(count), (await once(child, 'message'))[0]),
    stop: () => (child.disconnect(), exited),
  };
}

/**
 * Returns the cost in each checkout. Their processes take short turns, so that a change in the host's
 * speed affects all of them. The warm-up is as long as the measurement, because compiling takes over
 * a third of the CPU time of the first 2,500 small events.
 */
async function measureRound(bytes, load) {
  const count = Math.ceil(1_000_000 / (15_000 + bytes));
  const actors = await Promise.all(checkouts.map((path) => startActor(path, bytes, load)));
  const before = await Promise.all(actors.map(({ send }) => send(count * TURNS)));
  const turns = {
    ...actors.map(
      ({ send }) =>
        () =>
          send(count),
    ),
  };
  const reports = await alternate(turns, TURNS, { warmUp: false });
  await Promise.all(actors.map(({ stop }) => stop()));
  return before.map((start, index) => {
    const { microseconds, peakMiB } = reports[index].at(-1);
    return { microseconds: (microseconds - start.microseconds) / (count * TURNS), peakMiB };
  });
}

const ratioHeader = control ? ['control = 1'] : [];
const rows = [['context and work', 'CPU µs per event', ...ratioHeader, 'peak MiB', ...ratioHeader]];
for (const [size, bytes] of Object.entries(SIZES)) {
  for (const load of LOADS) {
    const name = [size, ...load].join(' ');
    if (!filter.test(name)) continue;
    const rounds = [];
    while (rounds.length < ROUNDS) rounds.push(await measureRound(bytes, load));
    const cells = (metric) => {
      const [here, there] = checkouts.map((_, index) =>
        rounds.map((costs) => costs[index][metric]),
      );
      return [median(here).toFixed(0), ...(there ? [formatRatio(here, there)] : [])];
    };
    rows.push([name, ...cells('microseconds'), ...cells('peakMiB')]);
  }
}
printTable(rows);
