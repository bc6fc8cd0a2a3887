import { describe, expect, test } from '@jest/globals';
import { runs } from '../../../support/runs.ts';
import { Build, SMALL_BATCHES, WITHOUT_COPIES } from './sandbox.ts';
import { Scenario } from './scenario.ts';
import { SERVER_FAULTS } from './simulated-nats.ts';

// To follow one scenario: VERBOSE=1 SEED=7 npm run jest -- simulation/generated.slow -t 'seed 7$'
const firstSeed = Number(process.env['SEED'] ?? 1);
const range = Array.from({ length: runs(25, 500) }, (_, index) => firstSeed + index);
// With seed 191, a large copy clogs the incoming link of a stopping process.
// Seeds 37 and 40 purge the stream, which is a rare step.
const seeds = [...new Set([...range, 37, 40, 191])];

describe('gossip services under random faults, in simulated time', () => {
  const build = new Build(undefined, SMALL_BATCHES);
  const steps = new Set<string>();

  test.each(seeds)(
    'keep running, and are ready only with their data, with seed %i',
    async (seed) => {
      const scenario = await Scenario.run(build, seed);
      for (const step of scenario.steps) steps.add(step);
      expect(Object.fromEntries(scenario.oracle.problems)).toEqual({});
    },
  );

  test('had every kind of step', () => {
    const kinds = [
      'join',
      'restart',
      'stop',
      'kill',
      'pause',
      'cut',
      'freeze',
      'throttle',
      'state transfer',
      'early request',
      'failed stop',
      'kill a writer',
      'kill every process',
      'stop every process',
      'purge the stream',
      'remove the stream',
      ...['absent', 'denied', 'down', 'electing', 'full'].map((mode) => `JetStream ${mode}`),
    ];
    expect([...kinds, ...SERVER_FAULTS].filter((kind) => !steps.has(kind))).toEqual([]);
  });
});

test.each([
  [
    'NATS never stops a node',
    [
      ['ignoreAuthErrorAbort: true,\n', ''],
      [
        'services.add(service);',
        "this.wire.connection.closed().then((error) => error && send({ type: 'node.stopped', failure: error.message })); $&",
      ],
    ],
  ],
  ['ready means data', [['!await probe.hasPeer())', 'true)']]],
  [
    "answers have the stream's writes",
    [['this.context.isBehind() ? "This node', 'false ? "This node']],
  ],
])(
  'the generated test finds a bug that breaks "%s"',
  async (rule, edits) => {
    const build = new Build(undefined, [...SMALL_BATCHES, ...edits]);
    let isFound = false;
    for (let seed = 1; seed <= 25 && !isFound; seed++)
      isFound = (await Scenario.run(build, seed)).oracle.problems.has(rule);
    expect(isFound).toBe(true);
  },
  600_000,
);

test.each([
  ['one kill loses no write', WITHOUT_COPIES],
  [
    'the stream has every write',
    [/merge: this.#merge,(?=\s+beforeCreate)/, 'merge() {},'] as const,
  ],
])(
  'its steps without an excuse find a bug that breaks "%s"',
  async (rule, edit) => {
    const build = new Build(undefined, [...SMALL_BATCHES, edit]);
    let isFound = false;
    for (let seed = 1; seed <= 25 && !isFound; seed++)
      isFound = (await Scenario.run(build, seed, { onlyLosses: true })).oracle.problems.has(rule);
    expect(isFound).toBe(true);
  },
  600_000,
);
