import { join, relative, sep } from 'node:path';
import TestRunner from 'jest-runner';

const sharedSandbox = {
  runtime: join(import.meta.dirname, 'shared-runtime.mjs'),
  testEnvironment: join(import.meta.dirname, 'shared-environment.mjs'),
};

/** The test files that replace a module or a global. */
const ISOLATED_FILES = new Set([
  'test/node/runtime/event-loop-stalls.test.ts',
  'test/actors/host/effect-runner.test.ts',
]);

/** Each of these directories is a group. All other files form one more group. */
const LARGE_DIRECTORIES = ['test/actors/', 'test/harness/', 'test/node/', 'test/service/'];

/** The slow files in each of these directories are a group. Other slow files run alone. */
const IN_PROCESS_DIRECTORIES = [
  'test/harness/checkers/',
  'test/harness/faults/',
  'test/harness/model-checker/',
  'test/harness/player/',
  'test/harness/report/tracing/',
  'test/harness/runner/monitors/',
  'test/replication/gossip/',
  'test/replication/raft/',
  'test/actors/host/',
  'test/actors/migration/',
];

/** Returns the name of a test file's group, which is its own path if it runs alone. */
function getGroupName({ path, context }) {
  const file = relative(context.config.rootDir, path).replaceAll(sep, '/');
  const containsFile = (directory) => file.startsWith(directory);
  if (ISOLATED_FILES.has(file)) return file;
  if (file.endsWith('.slow.test.ts')) return IN_PROCESS_DIRECTORIES.find(containsFile) ?? file;
  return LARGE_DIRECTORIES.find(containsFile) ?? 'other';
}

/** Splits test files into groups, and returns the group that is likely to take longest first. */
function groupTests(tests) {
  const groups = new Map();
  for (const test of tests.toSorted((a, b) => (a.path < b.path ? -1 : 1))) {
    const name = getGroupName(test);
    groups.set(name, [...(groups.get(name) ?? []), test]);
  }
  const estimateMs = (group) => group.reduce((sum, { duration = 1000 }) => sum + duration, 0);
  return [...groups.values()].toSorted((a, b) => estimateMs(b) - estimateMs(a));
}

/** Configures the files of a group to share one global object and one copy of each module. */
function shareSandbox(group) {
  const [{ context }] = group;
  const shared = { ...context, config: { ...context.config, ...sharedSandbox } };
  return group.map((test) => ({ ...test, context: shared }));
}

/**
 * A Jest runner that loads modules once per group of test files instead of once per file. Loading
 * and optimizing the same few hundred modules would otherwise take most of a typical file's time.
 *
 * Each group gets a new process and runs in alphabetical order, so the order of its files is
 * repeatable. With `--runInBand`, files share nothing.
 */
export default class GroupRunner extends TestRunner {
  #processCount;

  constructor(globalConfig, context) {
    super({ ...globalConfig, maxWorkers: 1 }, context);
    this.#processCount = globalConfig.maxWorkers;
  }

  async runTests(tests, watcher, options) {
    if (options.serial) return super.runTests(tests, watcher, options);
    // Each group adds listeners, and Jest doesn't remove them.
    for (const stream of [process.stdout, process.stderr]) stream.setMaxListeners(0);
    const queue = groupTests(tests).values();
    const runGroups = async () => {
      for (const group of queue) {
        if (!watcher.isInterrupted()) await super.runTests(shareSandbox(group), watcher, options);
      }
    };
    await Promise.all(Array.from({ length: this.#processCount }, runGroups));
  }
}
