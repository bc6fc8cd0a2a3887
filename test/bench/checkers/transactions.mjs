// Measures the transaction checkers. Run this file directly, or run `npm run bench -- checkers` to
// include the linearizability checker.
import { median, printTable } from '../support/compare.mjs';
import { loadSource } from '../support/load-source.mjs';
import { timed } from '../support/process-time.mjs';
import { seeded } from '../support/seeded.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 3);
const SIZES = [10_000, 100_000];
const WORKLOADS = ['txn-list-append', 'txn-rw-register'];
const ISOLATIONS = ['serial', 'snapshot', 'snapshot without conflicts', 'none'];
const COMPONENTS = [1000, 10_000, 100_000];

const { runDatabase } = await loadSource('test/harness/checkers/transactions/support/database.ts');
const { TransactionChecker } = await loadSource(
  'src/harness/checkers/transactions/transaction-checker.ts',
);
const { TestChecker } = await loadSource('src/harness/checkers/test-checker.ts');
const { findCycles } = await loadSource('src/harness/checkers/transactions/graph/cycles.ts');
const { DependencyGraphBuilder } = await loadSource(
  'src/harness/checkers/transactions/graph/dependency-graph.ts',
);

/** Checks a history for strict serializability. */
function checkHistory(workload, events) {
  const checker = new TestChecker(new TransactionChecker(workload, ['strict-serializable']));
  for (const event of events) checker.add(event);
  return checker.conclude();
}

/** Builds a dependency graph that is one strongly connected component: a ring plus random edges. */
function buildRingGraph(size) {
  const random = seeded(size);
  const graph = new DependencyGraphBuilder(size);
  for (let vertex = 0; vertex < size; vertex++) {
    graph.link(vertex, (vertex + 1) % size, vertex % 2 ? 'rw' : 'wr');
    graph.link(vertex, Math.floor(random() * size), 'rw');
    graph.link(vertex, Math.min(size - 1, vertex + Math.floor(random() * 10)), 'ww');
  }
  return graph.build();
}

function measureComponent(size) {
  const graph = buildRingGraph(size);
  const { ms, value, heapMiB } = timed(() => findCycles(graph));
  const classes = value.cycles.map(({ kind }) => kind);
  const undecidedClasses = value.incompleteSearches.map(({ kind }) => kind);
  return [
    'one component',
    String(size),
    `${(ms / 1000).toFixed(2)} s`,
    [...new Set(classes)].join(' '),
    [...new Set(undecidedClasses)].join(' ') || 'none',
    `${heapMiB.toFixed(0)} MiB`,
  ];
}

const rows = [['workload, isolation', 'transactions', 'time', 'valid?', 'heap']];
const growth = [['10x the history size', 'time ratio']];
for (const workload of WORKLOADS) {
  for (const isolation of ISOLATIONS) {
    const medians = SIZES.map((size) => {
      const random = seeded(7);
      const events = runDatabase({
        workload,
        isolation,
        transactions: size,
        processes: 20,
        random,
      });
      const times = [];
      let verdict;
      let heap;
      for (let round = 0; round <= ROUNDS; round++) {
        const { ms, value, heapMiB } = timed(() => checkHistory(workload, events));
        if (round > 0) times.push(ms);
        verdict = value;
        heap = heapMiB;
      }
      rows.push([
        `${workload}, ${isolation}`,
        String(size),
        `${(median(times) / 1000).toFixed(2)} s`,
        String(verdict['valid?']),
        `${heap.toFixed(0)} MiB`,
      ]);
      return median(times);
    });
    const [small, large] = medians;
    growth.push([`${workload}, ${isolation}`, `${(large / small).toFixed(1)}x`]);
  }
}
printTable(rows);
process.stdout.write('\n');
printTable(growth);
process.stdout.write('\n');
printTable([
  ['cycles', 'transactions', 'time', 'found', 'undecided', 'heap'],
  ...COMPONENTS.map(measureComponent),
]);
