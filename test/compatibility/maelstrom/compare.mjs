// Runs the example nodes and a faulty node under the real Maelstrom, checks the same histories with
// `maelstate check`, and compares the verdicts. To select tests by test name, node, or workload:
//
//   npm run test:maelstrom -- echo "wrong kafka"
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { printTable } from '../../bench/support/compare.mjs';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const maelstate = join(root, 'bin/maelstate');
const wrongNode = fileURLToPath(new URL('wrong-node.mjs', import.meta.url));

const TIME_LIMIT_SECONDS = 5;
/**
 * Maelstrom fails a test in which no `cas` succeeds. A `cas` needs a leader and a matching value, which
 * is rare under partitions on a busy host.
 */
const PARTITIONED_LIN_KV_SECONDS = 20;
/** The number of lines to print from the start and from the end of a failed program's output. */
const EXCERPT_LINES = 15;

const INSTALL_INSTRUCTIONS = `Maelstrom not found. Add it to the PATH, or set MAELSTROM to its path. To install it:
  1. Install Java 17 or later, Graphviz, and gnuplot.
  2. Download maelstrom.tar.bz2 from https://github.com/jepsen-io/maelstrom/releases/latest and unpack it.
  3. Run: MAELSTROM=maelstrom/maelstrom npm run test:maelstrom`;

const LOAD_OPTIONS = ['--node-count', '3', '--rate', '30'];
const PARTITION_OPTIONS = ['--nemesis', 'partition', '--nemesis-interval', '1'];
const WORKLOAD_OPTIONS = { 'lin-kv': ['--concurrency', '2n'] };
/** Options that both `maelstrom test` and `maelstate check` need. */
const CHECKER_OPTIONS = { 'txn-rw-register': ['--consistency-models', 'read-committed'] };

/** The workload of each example node. */
const NODES = {
  echo: 'echo',
  'unique-ids': 'unique-ids',
  'simple-gossip': 'broadcast',
  'delta-gossip': 'broadcast',
  broadcast: 'broadcast',
  'g-set': 'g-set',
  'g-counter': 'g-counter',
  'pn-counter': 'pn-counter',
  kafka: 'kafka',
  'lin-kv': 'lin-kv',
  'txn-list-append': 'txn-list-append',
  'txn-rw-register': 'txn-rw-register',
};

const healthyTests = Object.entries(NODES).map(([node, workload]) => ({
  name: node,
  node,
  workload,
  args: ['--bin', join(root, 'bin', node)],
  expected: 'valid',
}));
const partitionTests = healthyTests
  .filter(({ workload }) => workload !== 'echo')
  .map((test) => ({
    ...test,
    name: `partitioned ${test.node}`,
    args: [...test.args, ...PARTITION_OPTIONS],
    ...(test.workload === 'lin-kv' && { seconds: PARTITIONED_LIN_KV_SECONDS }),
  }));
const faultyTests = [...new Set(Object.values(NODES))].map((workload) => ({
  name: `wrong ${workload}`,
  workload,
  args: ['--bin', wrongNode, '--', workload],
  expected: 'invalid',
}));
const tests = [...healthyTests, ...partitionTests, ...faultyTests];

const VERDICT_BY_STATUS = { 0: 'valid', 1: 'invalid', 2: 'unknown' };
const VERDICT_BY_VALIDITY = { true: 'valid', false: 'invalid', ':unknown': 'unknown' };

function findMaelstrom() {
  if (process.env.MAELSTROM) return resolve(process.env.MAELSTROM);
  const directories = (process.env.PATH ?? '').split(delimiter);
  return directories.map((path) => resolve(path, 'maelstrom')).find((file) => existsSync(file));
}

/** Returns the top-level verdict in a run's `results.edn`, or `undefined` if there is none. */
function readMaelstromVerdict(directory) {
  const file = join(directory, 'store/latest/results.edn');
  if (!existsSync(file)) return undefined;
  const [, validity] =
    /^[ {]:valid\? (true|false|:unknown)/m.exec(readFileSync(file, 'utf8')) ?? [];
  return VERDICT_BY_VALIDITY[validity];
}

/**
 * Runs a program, saves its output as `logName` in `directory`, and returns its verdict or `error`.
 *
 * Java and Node.js also exit with status 1 when they fail to start, so the exit status counts as
 * a verdict only if `readVerdict` confirms it.
 */
function runForVerdict([file, ...args], directory, logName, readVerdict) {
  const result = spawnSync(file, args, { cwd: directory, encoding: 'utf8', maxBuffer: 2 ** 30 });
  const output = `${result.stdout ?? ''}${result.stderr ?? ''}${result.error?.message ?? ''}`;
  writeFileSync(join(directory, logName), output);

  const verdict = VERDICT_BY_STATUS[result.status];
  if (verdict && verdict === readVerdict(output)) return verdict;

  const lines = output.trim().split('\n');
  const omitted = lines.length - 2 * EXCERPT_LINES;
  if (omitted > 1) lines.splice(EXCERPT_LINES, omitted, `(${omitted} more lines in ${logName})`);
  printError(`Command failed without a verdict (exit status ${result.status ?? result.signal}):`);
  printError(`${[file, ...args].join(' ')}\n  ${lines.join('\n  ')}`);
  return 'error';
}

function runTest(maelstrom, { name, workload, args, expected, seconds = TIME_LIMIT_SECONDS }) {
  printError(`Running ${name}`);
  const directory = mkdtempSync(join(tmpdir(), 'maelstrom-'));
  const checkerArgs = ['-w', workload, ...(CHECKER_OPTIONS[workload] ?? [])];
  const timeLimit = ['--time-limit', process.env.TIME_LIMIT ?? String(seconds)];
  const loadArgs = [...LOAD_OPTIONS, ...timeLimit, ...(WORKLOAD_OPTIONS[workload] ?? [])];

  const theirs = runForVerdict(
    [maelstrom, 'test', ...checkerArgs, ...loadArgs, ...args],
    directory,
    'maelstrom.log',
    () => readMaelstromVerdict(directory),
  );
  const ours =
    theirs === 'error'
      ? 'not run'
      : runForVerdict(
          [
            process.execPath,
            maelstate,
            'check',
            'store/latest',
            '--maelstrom-rules',
            ...checkerArgs,
          ],
          directory,
          'check.log',
          (output) => /^(VALID|INVALID|UNKNOWN)\b/m.exec(output)?.[1].toLowerCase(),
        );

  const passed = theirs === expected && ours === expected;
  if (passed) rmSync(directory, { recursive: true, force: true });
  const remark = passed ? '' : `expected ${expected}, see ${directory}`;
  return { passed, cells: [name, theirs, ours, remark] };
}

function printError(text) {
  process.stderr.write(`${text}\n`);
}

/** Runs the tests that match any of `selectors`, or all tests, and returns the exit status. */
function main(selectors) {
  const matches = ({ name, node, workload }, selector) => [name, node, workload].includes(selector);
  const unknown = selectors.find((selector) => !tests.some((test) => matches(test, selector)));
  if (unknown !== undefined) {
    printError(
      `Unknown test "${unknown}". Valid tests: ${tests.map(({ name }) => name).join(', ')}.`,
    );
    return 1;
  }

  const maelstrom = findMaelstrom();
  if (!maelstrom || !existsSync(maelstrom)) {
    printError(maelstrom ? `File not found: MAELSTROM=${maelstrom}` : INSTALL_INSTRUCTIONS);
    return 1;
  }

  const results = tests
    .filter((test) => selectors.length === 0 || selectors.some((one) => matches(test, one)))
    .map((test) => runTest(maelstrom, test));
  printTable([['test', 'Maelstrom', 'maelstate', ''], ...results.map(({ cells }) => cells)]);
  const failed = results.filter(({ passed }) => !passed).length;
  process.stdout.write(`${results.length} tests, ${failed} failed\n`);
  return failed > 0 ? 1 : 0;
}

process.exitCode = main(process.argv.slice(2));
