// `npm run bench -- contexts [FILTER]` measures the CPU time per event of an embedded durable actor
// for several sizes and shapes of context, and for several kinds of work. FILTER is a regular
// expression for the rows. Set BENCH_CONTROL to another built checkout to compare with it.
import { execFile } from 'node:child_process';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { alternate, formatRatio, median, printTable } from '../support/compare.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 5);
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
const checkouts = { here: join(import.meta.dirname, '../../..'), ...(control && { control }) };

const ratioHeader = control ? ['control = 1'] : [];
const rows = [['context and work', 'CPU µs per event', ...ratioHeader, 'peak MiB', ...ratioHeader]];
for (const [size, bytes] of Object.entries(SIZES)) {
  for (const load of LOADS) {
    const name = [size, ...load].join(' ');
    if (!filter.test(name)) continue;
    const measurements = Object.entries(checkouts).map(([label, checkout]) => {
      const args = [script, resolve(checkout), String(bytes), ...load];
      return [
        label,
        async () => JSON.parse((await promisify(execFile)(process.execPath, args)).stdout),
      ];
    });
    // Each sample has its own process, which warms itself up.
    const costs = await alternate(Object.fromEntries(measurements), ROUNDS, { warmUp: false });
    const cells = (metric) => {
      const [here, there] = Object.values(costs).map((samples) =>
        samples.map((cost) => cost[metric]),
      );
      return [median(here).toFixed(0), ...(there ? [formatRatio(here, there)] : [])];
    };
    rows.push([name, ...cells('microseconds'), ...cells('peakMiB')]);
  }
}
printTable(rows);
