// `npm run bench -- first-values` measures the maximum stable latency in the first seconds of challenge
// 3d, on real processes, whose code is still cold. If BENCH_CONTROL names another built checkout, the
// runs alternate between its node and ours.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { alternate, formatRatio, median, printTable } from '../support/compare.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 10);
const CONTROL = process.env.BENCH_CONTROL;
const TEST =
  'test -w broadcast --node-count 25 --time-limit 3 --quiet-time 1 --rate 100 --latency 100';

function measure(checkout) {
  const cwd = mkdtempSync(join(tmpdir(), 'first-values-'));
  const args = [...TEST.split(' '), '--bin', resolve(checkout, 'bin/broadcast')];
  execFileSync(resolve('bin/maelstate'), args, { cwd, stdio: 'pipe' });
  const { workload } = JSON.parse(readFileSync(join(cwd, 'store/latest/results.json'), 'utf8'));
  rmSync(cwd, { recursive: true });
  return workload['stable-latencies']['1'];
}

const nodes = {
  'bin/broadcast': () => measure('.'),
  ...(CONTROL && { control: () => measure(CONTROL) }),
};
const runs = await alternate(nodes, ROUNDS, { warmUp: false });
printTable([
  [
    `maximum latency of ${ROUNDS} runs`,
    'best',
    'median',
    'worst',
    ...(CONTROL ? ['control = 1'] : []),
  ],
  ...Object.entries(runs).map(([name, maxima]) => [
    name,
    ...[Math.min(...maxima), median(maxima), Math.max(...maxima)].map((ms) => `${ms} ms`),
    ...(CONTROL ? [formatRatio(maxima, runs.control)] : []),
  ]),
]);
