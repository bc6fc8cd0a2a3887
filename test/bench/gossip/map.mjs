// `npm run bench -- map` overwrites ten keys of `bin/flags`, and measures its file, its memory, and a
// restart. If BENCH_CONTROL names another built checkout, the million writes alternate between them.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { alternate, formatRatio, median, printTable } from '../support/compare.mjs';
import { measureFiles } from '../support/measure-files.mjs';
import { startNodeProcess } from '../support/node-process.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 3);
const CONTROL = process.env.BENCH_CONTROL;
const BATCH_SIZE = 1000;

async function measure(checkout, writes) {
  const dataDir = mkdtempSync(join(tmpdir(), 'maelstate-bench-'));
  const start = () => startNodeProcess(join(checkout, 'bin/flags'), ['--data-dir', dataDir]);
  const batch = Array.from({ length: BATCH_SIZE }, (_, index) => {
    return { type: 'turn', flag: `flag-${index % 10}`, on: index % 3 === 0 };
  });
  const node = await start();
  let fileBytes = 0;
  for (let count = 0; count < writes; count += BATCH_SIZE) {
    await node.send(batch);
    fileBytes = Math.max(fileBytes, measureFiles(join(dataDir, 'n0')));
  }
  const { ms, peakBytes } = node.getUsage();
  await node.stop();

  const startedAt = performance.now();
  const restarted = await start();
  const restartMs = performance.now() - startedAt;
  await restarted.stop();
  rmSync(dataDir, { recursive: true });
  return { fileBytes, peakBytes, restartMs, writeUs: (1000 * ms) / writes };
}

const formats = {
  fileBytes: (bytes) => `${(bytes / 1e6).toFixed(1)} MB`,
  peakBytes: (bytes) => `${(bytes / 2 ** 20).toFixed(0)} MiB`,
  restartMs: (ms) => `${ms.toFixed(0)} ms`,
  writeUs: (us) => `${us.toFixed(1)} µs`,
};
const list = (samples, field) => samples.map((sample) => sample[field]);
const summarize = (samples) =>
  Object.entries(formats).map(([field, format]) => format(median(list(samples, field))));

const { own, control } = await alternate(
  { own: () => measure('.', 1e6), ...(CONTROL && { control: () => measure(CONTROL, 1e6) }) },
  ROUNDS,
  { warmUp: false },
);
const compare = (field) => formatRatio(list(own, field), list(control, field));
printTable([
  ['writes', 'largest file', 'peak memory', 'restart', 'CPU time per write'],
  ['1,000,000', ...summarize(own)],
  ...(control
    ? [
        ['control', ...summarize(control)],
        ['control = 1', ...Object.keys(formats).map(compare)],
      ]
    : []),
  ['10,000,000', ...summarize([await measure('.', 1e7)])],
]);
