// `npm run bench -- postgres` measures durable actors on temporary PostgreSQL servers on loopback,
// which flush to the disk that BENCH_DIR names. BENCH_SECTIONS selects sections, as in
// `throughput,scale`. BENCH_CONTROL names the built checkout of an earlier release.
import { measureScale, measureUpgrade } from './postgres/failover.mjs';
import { isPostgresInstalled, stopAll } from './postgres/processes.mjs';
import { measureShards, measureThroughput } from './postgres/throughput.mjs';

const sections = {
  throughput: measureThroughput,
  scale: measureScale,
  upgrade: measureUpgrade,
  shards: measureShards,
};

const names = process.env.BENCH_SECTIONS?.split(',') ?? Object.keys(sections);
const unknown = names.find((name) => !Object.hasOwn(sections, name));
if (unknown !== undefined) {
  const valid = Object.keys(sections).join(', ');
  process.stderr.write(
    `Unknown section "${unknown}" in BENCH_SECTIONS. Valid sections: ${valid}.\n`,
  );
  process.exit(2);
}
if (!isPostgresInstalled) {
  process.stdout.write('PostgreSQL is not installed, so its benchmark is skipped.\n');
  process.exit();
}
for (const name of names) {
  process.stdout.write(`PostgreSQL: ${name}\n`);
  await sections[name]().finally(stopAll);
}
process.exit();
