// `npm run bench -- verify` measures the model checker's states per second on two-phase commit,
// against a handwritten search for that protocol. It then runs the models from Stateright's tests
// and compares the state counts.
import { alternate, median, medianRatio, printTable } from '../support/compare.mjs';
import { loadSource } from '../support/load-source.mjs';
import { collectGarbage, timed } from '../support/process-time.mjs';

if (process.argv.length > 2) process.exit(); // A name selects searches of `cluster-sizes.mjs`.

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 5);
const MANAGERS = 7;

const { searchTwoPhaseCommit } = await loadSource(
  'test/harness/model-checker/models/search-all.ts',
);

/** Searches the same state space with plain objects and a set of serialized visited states. */
function searchWithPlainObjects(managers) {
  const start = { manager: 'open', known: [], nodes: Array(managers).fill('working'), sent: [] };
  const seen = new Set([JSON.stringify(start)]);
  const frontier = [start];
  const visit = (state) => {
    const text = JSON.stringify(state);
    if (seen.has(text)) return;
    seen.add(text);
    frontier.push(state);
  };
  const addSorted = (list, item) => [...new Set([...list, item])].toSorted();
  for (let state = frontier.pop(); state; state = frontier.pop()) {
    const { manager, known, nodes, sent } = state;
    const decide = (outcome) =>
      visit({ ...state, manager: outcome, sent: addSorted(sent, outcome) });
    if (manager === 'open') decide('aborted');
    if (manager === 'open' && known.length === managers) decide('committed');
    for (let node = 0; node < managers; node++) {
      const withNodeState = (outcome) => ({ ...state, nodes: nodes.with(node, outcome) });
      if (manager === 'open' && sent.includes(node))
        visit({ ...state, known: addSorted(known, node) });
      if (nodes[node] === 'working') {
        visit({ ...withNodeState('prepared'), sent: addSorted(sent, node) });
        visit(withNodeState('aborted'));
      }
      for (const outcome of ['committed', 'aborted'])
        if (sent.includes(outcome)) visit(withNodeState(outcome));
    }
  }
  return { count: seen.size };
}

const searches = {
  'search engine': searchTwoPhaseCommit,
  'control: plain': searchWithPlainObjects,
};
const runs = await alternate(
  Object.fromEntries(
    Object.entries(searches).map(([name, search]) => [
      name,
      async () => timed(() => search(MANAGERS)),
    ]),
  ),
  ROUNDS,
);
const speeds = Object.fromEntries(
  Object.entries(runs).map(([name, rounds]) => [
    name,
    rounds.map(({ ms, value }) => (1000 * value.count) / ms),
  ]),
);
/** Returns the search's memory per state, in bytes. The search stores its states in typed arrays. */
function measureBytesPerState() {
  const getArrayBufferBytes = () => {
    collectGarbage();
    return process.memoryUsage().arrayBuffers;
  };
  const before = getArrayBufferBytes();
  const search = searchTwoPhaseCommit(MANAGERS);
  return (getArrayBufferBytes() - before) / search.count;
}

process.stdout.write(`two-phase commit with ${MANAGERS} resource managers, one core\n`);
printTable([
  ['search', 'states', 'states per CPU second', 'control = 1', 'bytes per state'],
  ...Object.keys(searches).map((name) => {
    const { count } = runs[name][0].value;
    const perState = name === 'search engine' ? measureBytesPerState().toFixed(0) : '';
    const ratio = medianRatio(speeds[name], speeds['control: plain']).toFixed(2);
    return [name, String(count), median(speeds[name]).toFixed(0), ratio, perState];
  }),
]);

const { searchRegister } = await loadSource('test/harness/model-checker/models/search-register.ts');
const { symmetricView } = await loadSource('test/harness/model-checker/models/two-phase-commit.ts');
const { paxos } = await loadSource('test/harness/model-checker/models/paxos.ts');

/**
 * Searches with the bounds of Stateright's tests, and the state counts that those tests expect.
 * Stateright publishes no times.
 */
const published = [
  ['two-phase commit, 3 resource managers', 288, () => searchTwoPhaseCommit(3)],
  ['two-phase commit, 5 resource managers', 8832, () => searchTwoPhaseCommit(5)],
  // Stateright sorts resource managers only by their state, so it counts some symmetric states
  // separately.
  [
    'two-phase commit, 5 resource managers, symmetry',
    665,
    () => searchTwoPhaseCommit(5, symmetricView),
  ],
  ['Paxos, 3 servers, 2 clients', 16_668, () => searchRegister(paxos(3), 3).search],
  // The default in maelstate verify: a message that a node ignores is still consumed.
  ['Paxos, ignored messages consumed', '', () => searchRegister(paxos(3), 3, 'unordered').search],
];
process.stdout.write("\nmodels from Stateright's tests, one core\n");
const rows = [];
for (const [name, expected, search] of published) {
  const { ms, value } = await timed(search);
  rows.push([name, String(value.count), String(expected), (ms / 1000).toFixed(1)]);
}
printTable([['search', 'states', 'Stateright', 'CPU seconds'], ...rows]);
