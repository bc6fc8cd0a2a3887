// `npm run bench -- verify [NAME]` finds the largest cluster that the model checker finishes in one
// minute of CPU time, with and without the obsolete-message reduction. NAME selects the searches
// whose name contains it, and BENCH_SECONDS changes the limit.
import { printTable } from '../support/compare.mjs';
import { loadSource } from '../support/load-source.mjs';
import { collectGarbage } from '../support/process-time.mjs';

const LIMIT_SECONDS = Number(process.env.BENCH_SECONDS ?? 60);
const MAX_NODES = 9;
const [filter = ''] = process.argv.slice(2);

const { searches } = await loadSource('test/bench/verify/searches.ts');

function getCpuSeconds() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Returns the result and the CPU time of a search, or `undefined` if it exceeds the limit. */
function measure(createChecker) {
  collectGarbage();
  const startedAt = getCpuSeconds();
  const steps = createChecker().run();
  for (let count = 0; count % 100 !== 0 || getCpuSeconds() - startedAt < LIMIT_SECONDS; count++) {
    const { done, value } = steps.next();
    if (!done) continue;
    if (value.end !== 'complete')
      throw new Error(`The search failed: ${value.problem ?? value.end}`);
    return { ...value, seconds: getCpuSeconds() - startedAt };
  }
  return undefined;
}

function findLargestCluster(name, isReduced) {
  let largest;
  for (let nodeCount = 2; nodeCount <= MAX_NODES; nodeCount++) {
    const result = measure(() => searches[name](nodeCount, isReduced));
    const cells = formatCells(result).slice(1).join(' states, ');
    process.stderr.write(`${name}, ${nodeCount} nodes: ${result ? `${cells} s` : 'unfinished'}\n`);
    if (!result) break;
    largest = result;
  }
  return largest;
}

const formatCells = (result) =>
  result
    ? [String(result.nodeCount), String(result.states), result.seconds.toFixed(1)]
    : ['none', '', ''];

const rows = [];
for (const name of Object.keys(searches).filter((key) => key.includes(filter))) {
  const reduced = findLargestCluster(name, true);
  const hasNoEffect = reduced?.reductions.every((line) => !line.startsWith('Obsolete'));
  const full = hasNoEffect ? reduced : findLargestCluster(name, false);
  rows.push([name, ...formatCells(reduced), ...formatCells(full)]);
}
process.stdout.write(`\nlargest cluster that finishes in ${LIMIT_SECONDS} CPU seconds\n`);
printTable([
  ['search', 'nodes', 'states', 'CPU seconds', 'nodes, unreduced', 'states', 'CPU seconds'],
  ...rows,
]);
