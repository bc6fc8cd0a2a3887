import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { simulate, type SimulatedTest } from 'maelstate/testing';
import { createCliRunner } from '../support/processes/cli-runner.ts';
import { runs } from '../support/runs.ts';
import {
  applyDiff,
  getFileName,
  prepareClone,
  type CommandExample,
  parseExamples,
} from '../support/markdown.ts';

const root = join(import.meta.dirname, '../..');
const { folder } = createCliRunner();
prepareClone(folder, []);

/** A snippet of a correct solution, and a common mistake that replaces it. */
type Mutation = [original: string, replacement: string];

const staleRead: Mutation = ['isRead', 'isStaleRead'];
const firesOnce: Mutation = ["{ target: 'waiting', reenter: true,", "{ target: 'waiting',"];
const omitChange = (field: string): Mutation => [`change: ${field}, `, ''];

/** For each chapter, one mutation per `VALID` output on the page, in page order. */
const mutationsByChapter: Record<string, Mutation[]> = {
  echo: [
    ['echo: event.body.echo', 'echo: event.body'],
    ['`${event.src}-${event.body.msg_id}`', 'String(event.body.msg_id)'],
  ],
  'unique-ids': [
    ['${nodeId}-${incarnation}-${count}', '${nodeId}-${count}'],
    ['return { random, count: value }', 'return { count: value }'],
  ],
  'simple-gossip': [firesOnce, firesOnce, omitChange('message')],
  'delta-gossip': [
    ['messages.slice(acknowledged[dest] ?? 0)', 'messages.slice(-1)'],
    ['upTo: 0', 'upTo: 9'],
  ],
  broadcast: [omitChange('message'), omitChange('message')],
  'g-set': [
    ['change: delta', 'change: 1'],
    ['Math.max(sum, sums[name] ?? 0)', 'sum'],
  ],
  'txn-rw-register': [
    ['{ txn: value.answer(txn) }', '{ txn }'],
    ['return { registers, results }', 'return { results }'],
  ],
  'lin-kv': [staleRead, staleRead],
  kafka: [['offset: log.length', 'offset: log.length + 1']],
  'txn-list-append': [staleRead, ['.append(value)', '.append(1)'], staleRead],
};

/** The nodes in machines/how-to, each with the options of a test that it passes. */
const howToNodes: [file: string, options: string, mutation: Mutation][] = [
  ['relay', '-w echo', ['value: clientRequest.body.echo', 'value: 1']],
  [
    'acked-broadcast',
    '-w broadcast --nemesis partition --seed 2',
    ["onError: 'backingOff'", "onError: 'acknowledged'"],
  ],
  [
    'awaited-requests',
    '-w g-counter --latency 5 --seed 1',
    ['await call(self, update', 'void call(self, update'],
  ],
  ['later', '-w echo', ['context.waiting[0]?.body.echo', 'context.waiting[1]?.body.echo']],
  ['promise', '-w echo', ['=> input)', '=> null)']],
  ['shared-counter', '-w g-counter --node-count 3 --seed 6', ['requestCount + 1', 'requestCount']],
  [
    'disk',
    '-w g-set --node-count 1 --nemesis kill --disk lose-unsynced',
    ['input.kept?.records ?? []', '[]'],
  ],
];

interface TestCase {
  trial: CommandExample;
  mutation: Mutation | undefined;
}

const testCases = [
  ...Object.entries(mutationsByChapter).flatMap(([chapter, mutations]) => {
    const text = readFileSync(join(root, 'machines', chapter, 'README.md'), 'utf8');
    const validTrials = parseExamples(text).filter(({ shown }) => shown.startsWith('VALID '));
    return validTrials.map((trial, index): [string, TestCase] => [
      `${chapter}-${index + 1}`,
      { trial, mutation: mutations[index] },
    ]);
  }),
  ...howToNodes.map(([name, options, mutation]): [string, TestCase] => {
    const command = `npx maelstate test ${options} --bin machines/how-to/${name}.ts --simulate --time-limit 20`;
    return [name, { trial: { command, shown: '' }, mutation }];
  }),
];

/** Returns the path and source of the node that a documented command tests. */
function getSolution({ command, file, change }: CommandExample): { path: string; source: string } {
  if (file) return { path: getFileName(file) as string, source: file.text };
  if (change) return applyDiff(change.text);
  const path = /--bin (\S+)/.exec(command)?.[1] as string;
  return { path, source: readFileSync(join(root, path), 'utf8') };
}

/** Converts the flags of a `maelstate test` command to options for `simulate`. */
function parseTestCommand(command: string): Omit<SimulatedTest, 'node'> {
  const listOptions = new Set(['nemesis', 'consistencyModels']);
  const [flags = '', nodeFlags = ''] = command.replace('-w ', '--workload ').split(' -- ');
  const parseFlags = (text: string) =>
    [...text.matchAll(/--([\w-]+)(?: ([^-\s]\S*))?/g)].map(([, flag = '', value]) => {
      const name = flag.replaceAll(/-(\w)/g, (_, letter) => letter.toUpperCase());
      if (value === undefined) return [name, true];
      if (listOptions.has(name)) return [name, value.split(',')];
      return [name, /^\d+$/.test(value) ? Number(value) : value];
    });
  const {
    bin: _,
    simulate: __,
    consistencyModels,
    ...test
  } = Object.fromEntries(parseFlags(flags));
  const settings = consistencyModels ? { consistencyModels } : {};
  return {
    nemesisInterval: 10,
    rate: 5,
    timeLimit: 60,
    ...test,
    settings,
    options: Object.fromEntries(parseFlags(nodeFlags)),
  };
}

/** Saves a variant of a node next to the original, so that its imports resolve, and imports it. */
async function loadNode(
  name: string,
  path: string,
  source: string,
): Promise<SimulatedTest['node']> {
  const file = join(folder, path.replace(/\.ts$/, `-${name}.ts`));
  writeFileSync(file, source);
  return (await import(file)).default;
}

/** Each mutation must be detected within this many seeds. */
const MAX_SEEDS = 10;

/** Returns the first seed that satisfies the predicate, or `MAX_SEEDS + 1` if there is none. */
async function findSeed(predicate: (seed: number) => Promise<boolean>): Promise<number> {
  let seed = 1;
  while (seed <= MAX_SEEDS && !(await predicate(seed))) seed++;
  return seed;
}

describe('course examples and solutions', () => {
  it('define a mutation for every VALID run', () => {
    expect(testCases.filter(([, { mutation }]) => !mutation).map(([name]) => name)).toEqual([]);
  });

  it.each(testCases)(
    '%s: the test detects a common mistake and accepts the correct solution',
    async (name, { trial, mutation: [original, replacement] = ['', ''] }) => {
      const test = parseTestCommand(trial.command);
      const { path, source } = getSolution(trial);
      expect(source).toContain(original);
      const mutant = await loadNode(`${name}-mutant`, path, source.replace(original, replacement));
      const isDetected = async (seed: number) =>
        !(await simulate({ ...test, node: mutant, seed })).valid;
      expect(await findSeed(isDetected)).toBeLessThanOrEqual(MAX_SEEDS);

      const node = await loadNode(name, path, source);
      // The chapter's fix for crashes is incomplete, so it passes only some seeds.
      const seedCount = name === 'delta-gossip-2' ? 1 : runs(1, 200);
      for (let seed = 1; seed <= seedCount; seed++) {
        const { valid, summary, results } = await simulate({ ...test, node, seed });
        const failing = results.findings.filter(
          (finding) => finding[test.strict ? 'strict' : 'maelstrom'] !== true,
        );
        // Some seeds are inconclusive because no fault has an effect or no `cas` succeeds.
        const isInconclusive =
          seed > 1 && failing.every(({ type }) => type === 'untested' || type === 'no success');
        expect([seed, valid === true || isInconclusive, summary]).toEqual([seed, true, summary]);
      }
    },
    600_000,
  );
});
