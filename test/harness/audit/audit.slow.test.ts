import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { runs } from '../../support/runs.ts';
import type { Recipe } from './faulty-node.ts';
import { generateRun } from './generate-run.ts';
import { loadBuild } from './load-build.ts';
import { auditOutput, type Output } from './oracle/audit-output.ts';

/** To audit another commit, set `AUDIT_BUILD` to the path of a built checkout. */
const root = resolve(process.env.AUDIT_BUILD ?? join(import.meta.dirname, '../../..'));
const firstSeed = Number(process.env.SEED ?? 1);
const runCount = runs(30, 1000);

const [cwd, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'audit-'))];
let perform: Awaited<ReturnType<typeof loadBuild>>;
beforeAll(async () => {
  perform = await loadBuild(root);
  process.chdir(folder);
});
afterAll(() => {
  process.chdir(cwd);
  rmSync(folder, { recursive: true });
});

async function findProblems(output: Output): Promise<string[]> {
  const statements = await auditOutput(output);
  return statements.flatMap(({ verdict, label, text }) =>
    verdict === 'true' ? [] : `${verdict} (${label}): ${text}`,
  );
}

it(`every statement about ${runCount} runs of faulty nodes is true`, async () => {
  const problems: string[] = [];
  const verdicts = new Set<string>();
  const seeds = Array.from({ length: runCount }, (_, index) => firstSeed + index);
  // With 520, only some nodes miss a value. With 559, a node only announces the values of others.
  for (const seed of new Set([...seeds, 520, 559])) {
    const output = await perform(generateRun(seed));
    verdicts.add(output.summary.split(' ')[0]!);
    for (const problem of await findProblems(output)) problems.push(`seed ${seed}: ${problem}`);
  }
  expect(problems).toEqual([]);
  expect([...verdicts]).toEqual(expect.arrayContaining(['VALID', 'INVALID']));
}, 3_600_000);

describe('the audit of a node that never repairs a loss', () => {
  let output: Output;
  beforeAll(async () => {
    const schedule = [
      { kind: 'kill', nodes: ['n2'], from: 1, to: 1.01 },
      { kind: 'partition', shape: 'one', cuts: { n1: ['n0'], n2: ['n0'] }, from: 2, to: 3 },
    ];
    const workload = 'broadcast';
    output = await perform({
      recipe: { workload, route: 'all', relays: false, repair: 'none', isEncoded: false },
      options: { workload, seed: 1, nodeCount: 3, timeLimit: 3, quietTime: 1, rate: 30, schedule },
      strict: false,
    });
  });

  it('accepts the real summary', async () => {
    expect(await findProblems(output)).toEqual([]);
  });

  it.each([
    ['a location for all values', /read: ([\d, ]+)( at n2)/, 'read$2: $1', 'false'],
    [
      'a staleness that skips the lost values',
      /^( *)throughput/m,
      '$1 staleness  reads were stale for 0 ms (median), 0 ms (p95), 0 ms (max)\n$&',
      'false',
    ],
    [
      'a loss of a value that nodes return',
      /not restored after a restart/,
      'lost in a crash',
      'false',
    ],
    ['a wrong control run', /value \d+ is not missing.*/, 'this does not happen', 'false'],
    ['a message that was never sent', /n\d→n\d/, 'n1→n1', 'false'],
    ['a long sentence', /(?<=throughput +)\d/, `${'0'.repeat(160)}$&`, 'too long'],
    ['a new sentence', /availability/, '$&. The nodes are fast', 'unparsed'],
  ])('rejects %s', async (_, pattern, replacement, verdict) => {
    const summary = output.summary.replace(pattern, replacement);
    expect(await findProblems({ ...output, summary })).toEqual([expect.stringContaining(verdict)]);
  });
});

describe('the audit of a statement about a path, a log, a reply, or a command', () => {
  const partition = { kind: 'partition', shape: 'one', cuts: { n1: ['n0'] }, from: 0, to: 1 };
  const cuts = { n0: ['n1'], n1: ['n0', 'n2'], n2: ['n1', 'n3'], n3: ['n2'] };
  const isolation = { ...partition, cuts };
  const slow = { latency: 700, seed: 2 };
  const hurried = { flaw: 'hurries', repair: 'full state' } as const;

  it.each<[RegExp, Partial<Recipe>, object]>([
    [/(?<=got it at )\d/, { flaw: 'hoards' }, {}],
    [/(?<=from a client at )\d(?=.*, and sent it)/, { relays: false }, {}],
    [/(?<=once to n)\d/, { relays: false }, {}],
    [/(?<=value again after )\d/, {}, { schedule: [partition] }],
    [/(?<=later sent other values to n)\d/, {}, { schedule: [partition] }],
    [/\d(?= received it, and never)/, { relays: false }, {}],
    [/\d+(?= copies of the value)/, { flaw: 'repeats' }, {}],
    [
      /(?<=In that run: .* from a client at )\d/,
      { relays: false },
      { schedule: [isolation], nodeCount: 4 },
    ],
    [/(?<=The link healed at )\d/, {}, { schedule: [partition] }],
    [/(?<=In between, it received )\d+/, { flaw: 'replaces', repair: 'full state' }, {}],
    [/(?<=The last read from n)\d(?= returned)/, { flaw: 'nullifies' }, { nodeCount: 2 }],
    [/\d+(?= "push" messages between nodes had the same body)/, { flaw: 'empties' }, {}],
    [/(?<=received value \d+ in )\d+/, { flaw: 'repeats' }, {}],
    [/(?<=slowest value.* → n\d \()\d+/, {}, slow],
    [/\d+(?= ms of that time waiting)/, { repair: 'full state' }, slow],
    [/\d+(?= \(\S+ %\) delivered no value)/, { repair: 'full state' }, {}],
    [/(?<=Messages by type: )\d+/, { repair: 'full state' }, {}],
    [/\d+(?= messages with known values)/, { repair: 'full state' }, {}],
    [/\d+(?= replies)/, hurried, { latency: 300 }],
    [/\d+(?= requests were sent again)/, hurried, { latency: 300 }],
    [/(?<=the median wait was )\d+/, hurried, { latency: 300 }],
    [/\d+(?= messages? from a node to itself)/, { flaw: 'misroutes' }, {}],
    [/(?<=ignored )\d+(?=.* no guard passed)/, { flaw: 'filters' }, {}],
    [/(?<=ignored )\d+(?=.* in state napping)/, { flaw: 'naps' }, {}],
    [/(?<=handled )\d+/, { relays: false }, {}],
    [/\d(?= ended in state up)/, { relays: false }, {}],
    [/(?<=fired on n\d at )\d/, { flaw: 'tires', repair: 'full state' }, {}],
    [/\d+(?=\.\d %\) were sent after)/, { repair: 'full state' }, {}],
    [
      /(?<=Busiest senders: n\d with )\d+/,
      { repair: 'full state' },
      { topology: 'tree4', nodeCount: 5 },
    ],
    [/(?<=maximum latency: )\d+/, {}, slow],
    [/\d+(?= ms until every read)/, {}, slow],
    [/\d(?=\.\d s later, but)/, { flaw: 'dawdles' }, { quietTime: 7 }],
    [/\d(?= was still replying)/, { flaw: 'lags' }, { timeLimit: 8, concurrency: '4n' }],
    [/(?<=last lines from n)\d/, { relays: false }, {}],
  ])(
    'accepts the real output, and rejects another number at %s',
    async (number, recipe, options) => {
      const workload = 'broadcast';
      const size = { nodeCount: 3, timeLimit: 2, quietTime: 2, rate: 20 };
      const output = await perform({
        recipe: {
          workload,
          route: 'neighbors',
          relays: true,
          repair: 'none',
          isEncoded: false,
          ...recipe,
        },
        options: { workload, seed: 1, topology: 'line', ...size, ...options },
        strict: recipe.flaw === 'dawdles',
      });
      const falsify = (text: string) => text.replace(number, (digits) => `${Number(digits) + 2}`);
      const falsified = {
        ...output,
        summary: falsify(output.summary),
        challenge: output.challenge.map(falsify),
        exploration: output.exploration.map(falsify),
      };
      expect(await findProblems(output)).toEqual([]);
      expect(await findProblems(falsified)).toContainEqual(expect.stringMatching(/^false/));
    },
  );
});
