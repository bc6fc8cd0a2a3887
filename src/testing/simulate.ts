import { fileURLToPath } from 'node:url';
import type { AnyStateMachine } from 'xstate';
import { loadNodeInTest } from '../bundler/load-node-in-test.ts';
import type { Level } from '../node/api/log.ts';
import { addChallengeFinding } from '../harness/challenges/assess.ts';
import { type Challenge, findChallenge } from '../harness/challenges/challenges.ts';
import { type Figures, measureFigures } from '../harness/challenges/figures.ts';
import { listChallengeOptions } from '../harness/challenges/generate-challenge-options.ts';
import { checkCoverageSupport } from '../harness/coverage/coverage-recorder.ts';
import { type Coverage, summarizeCoverage } from '../harness/coverage/coverage.ts';
import type { RecordedRun } from '../harness/report/recording/record-run.ts';
import { selectRules, type Validity } from '../harness/checkers/finding.ts';
import type { Results } from '../harness/checkers/checker.ts';
import { NodeWarnings } from '../harness/cluster/node-warnings.ts';
import type { Fault } from '../harness/faults/fault.ts';
import type { HistoryEvent } from '../harness/history/history.ts';
import { checkOptions } from '../harness/runner/check-options.ts';
import {
  completeOptions,
  type GivenOptions,
  resolveFaultSchedule,
  type TestOptions,
  testSchema,
} from '../harness/runner/test-options.ts';
import { runSimulation, type Simulation } from '../harness/runner/simulate.ts';
import type { NodeLog } from '../harness/report/report-data.ts';
import { explainRun } from '../harness/report/explain-run.ts';
import type { JournalLine } from '../harness/results/read-journal.ts';
import { describeOutcome } from '../harness/results/summary/describe-outcome.ts';
import { formatWarningRows } from '../harness/results/summary/format-rows.ts';
import { getRunVerdict } from '../harness/results/summary/run-verdict.ts';
import type { Body, EndpointId } from '../node/wire/message.ts';
import { UsageError } from '../node/wire/usage-error.ts';
import {
  applyOptions,
  createProgram,
  isUrl,
  type NodeUnderTest,
  omitUndefined,
} from './node-under-test.ts';
import { type NodeDefinition, toNodeDefinition } from '../node/api/define-node.ts';

/**
 * Options for `simulate()`. They match the flags of `maelstate test`, and only `node` and
 * `workload` are required. Some defaults differ from the command: the test runs for 10 seconds at
 * 10 operations per second, faults change every 2 seconds, and the seed is 0 so that the test is
 * reproducible.
 */
export interface SimulatedTest extends GivenOptions, NodeUnderTest {
  /** Whether warnings, such as a duplicate in a read, also make the test invalid. Defaults to `false`. */
  strict?: boolean;
  /** Whether to report the states and transitions that no node reached. Defaults to `false`. */
  coverage?: boolean;
}

/**
 * Options for `simulate()` that run a Gossip Glomers challenge, as `maelstate challenge` does. The
 * challenge sets the workload and the defaults of the other options.
 */
export interface SimulatedChallenge extends Omit<SimulatedTest, 'workload'> {
  /** The challenge's ID, such as `3d`. The test is valid only if it meets the challenge's targets. */
  challenge: string;
  /** The challenge sets the workload. */
  workload?: never;
}

/** Options whose `node` can also be the URL of the node's file. */
type WithAnyNode<T> = Omit<T, 'node'> & { node: NodeDefinition | AnyStateMachine | URL };

const simulationDefaults = { timeLimit: 10, rate: 10, nemesisInterval: 2, seed: 0 };

/** A message and its send time, in seconds since the nodes started. */
export interface SentMessage {
  seconds: number;
  src: EndpointId;
  dest: EndpointId;
  body: Body;
}

/** The result of `simulate()`. */
export interface SimulatedOutcome {
  /**
   * The verdict, or `unknown` if the test is inconclusive. Lost or invented data fails the test even
   * if Maelstrom accepts it, unless `maelstromRules` is set. With `strict`, warnings also fail it.
   */
  valid: Validity;
  /** A human-readable summary, suitable as an assertion message. */
  summary: string;
  /** Findings and statistics, with Maelstrom's field names. */
  results: Results;
  /** The messages per operation and the latencies, which challenges set targets for. */
  figures: Figures;
  /** The states and transitions that no node reached. Set if the `coverage` option is. */
  coverage?: Coverage;
  /** The history of client operations and injected faults. */
  history: HistoryEvent[];
  /** All messages that nodes and clients sent, in order. */
  messages: SentMessage[];
  /** The nodes' log lines, in order. */
  logs: { node: EndpointId; text: string }[];
  /** The injected faults. Pass them as the `schedule` option to replay them. */
  schedule: readonly Fault[];
  /** The duration of the test in simulated time. */
  simulatedSeconds: number;
}

// As methods, the overloads are bivariant, so a wrapper of either one has the type `typeof simulate`.
// With `const`, it would be a read-only property of a mock of this module.
/** Runs a cluster in simulated time and checks the resulting history. */
export let simulate: {
  /**
   * Runs a cluster in simulated time and checks the resulting history. The simulation is
   * deterministic: the same options produce the same messages and the same result.
   *
   * If `node` is a file URL, the file loads as in `maelstate test --simulate`: each node gets its own
   * module variables, and invariants are checked. A test runner's module mocks don't apply to it.
   *
   * @throws Error if the workload is unknown, or the test options or node options are invalid.
   * @example
   * const file = new URL('./echo.ts', import.meta.url);
   * const { valid, summary } = await simulate({ node: file, workload: 'echo', seed: 7 });
   * assert.equal(valid, true, summary);
   */
  simulate(
    test: WithAnyNode<SimulatedTest> | WithAnyNode<SimulatedChallenge>,
  ): Promise<SimulatedOutcome>;
  /** Simulates a machine object. The nodes share its module, and no invariants are checked. */
  simulate(test: SimulatedTest): Promise<SimulatedOutcome>;
}['simulate'] = async (
  test: WithAnyNode<SimulatedTest> | WithAnyNode<SimulatedChallenge>,
): Promise<SimulatedOutcome> => {
  if (isUrl(test) || toNodeDefinition(test))
    throw new UsageError("simulate() takes one object, as in simulate({ node, challenge: '3d' }).");
  const given: WithAnyNode<Partial<SimulatedTest> & { challenge?: string }> = test;
  const { node, options: nodeOptions, strict, coverage, challenge: id, ...overrides } = given;
  rejectUnknownOptions(overrides);
  const challenge = id === undefined ? undefined : findChallenge(id);
  const tests = listTestOptions(omitUndefined(overrides), challenge);
  for (const options of tests) checkOptions(options, true);
  const program = isUrl(node)
    ? applyOptions(await loadNodeInTest(fileURLToPath(node.href)), nodeOptions)
    : createProgram(node, nodeOptions);
  if (coverage) checkCoverageSupport(program);
  for (let index = 0; ; index++) {
    const simulation = { options: tests[index]!, program, recordsCoverage: coverage };
    const outcome = await simulateOne(simulation, strict, challenge);
    if (outcome.valid !== true || index === tests.length - 1) return outcome;
  }
};

/** Returns the options of each test to run. Only a challenge can have more than one test. */
function listTestOptions(given: Partial<GivenOptions>, challenge?: Challenge): TestOptions[] {
  if (!challenge) return [completeOptions({ ...simulationDefaults, ...given } as GivenOptions)];
  if (given.workload !== undefined)
    throw new UsageError(
      `Challenge ${challenge.id} sets the workload. Remove the workload option.`,
    );
  return listChallengeOptions(challenge, given, (attempt) => simulationDefaults.seed + attempt);
}

async function simulateOne(
  simulation: Simulation,
  strict: boolean | undefined,
  challenge: Challenge | undefined,
): Promise<SimulatedOutcome> {
  const { options } = simulation;
  const rules = selectRules(strict, options);
  const history: HistoryEvent[] = [];
  const messages: SentMessage[] = [];
  const lines: JournalLine[] = [];
  const logs: SimulatedOutcome['logs'] = [];
  const warnings = new NodeWarnings();
  const outcome = await runSimulation({
    ...simulation,
    onLog: (name, text, level?: Level) => {
      logs.push({ node: name, text });
      warnings.log(text, level);
    },
    journals: [
      {
        add: (event) => history.push(event),
        sent: ({ id, src, dest, body }, time) => {
          messages.push({ seconds: time / 1e9, src, dest, body });
          lines.push({ type: 'send', time, id, src, dest, body });
        },
        received: ({ id }, time) => lines.push({ type: 'recv', time, id }),
      },
    ],
  });
  const schedule = resolveFaultSchedule(options);
  const run = { ...outcome, options, schedule, events: () => history, messages: () => lines };
  const addTargets = (checked: Results, recording?: RecordedRun) => {
    const test = { verdict: getRunVerdict(checked, rules), results: checked, run, recording };
    return challenge ? addChallengeFinding(challenge, test, rules) : checked;
  };
  const hasPassed = addTargets(outcome.results)['strictly-valid?'] === true;
  const explained = hasPassed ? undefined : explainRun(run, logs.map(toNodeLog), rules);
  const results = explained ? addTargets(explained.results, explained.recording) : outcome.results;
  return {
    valid: getRunVerdict(results, rules)['valid?'],
    summary: describeOutcome({ ...outcome, results }, options, {
      rules,
      causes: [...formatWarningRows(warnings.texts), ...(explained?.excerpt ?? [])],
    }),
    results,
    figures: measureFigures([results]),
    ...(outcome.coverage && { coverage: summarizeCoverage(outcome.coverage) }),
    history,
    messages,
    logs,
    schedule,
    simulatedSeconds: outcome.simulatedSeconds,
  };
}

/** A misspelled option would run an easier test. */
function rejectUnknownOptions(options: object): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || Object.hasOwn(testSchema.properties, name)) continue;
    const advice =
      name === 'view'
        ? "To check the module's invariants, remove the option, and pass the module's file URL as the node."
        : `Check its spelling. A node's options belong in "options", and a workload's in "settings".`;
    throw new UsageError(`simulate() has no ${name} option. ${advice}`);
  }
}

function toNodeLog({ node, text }: SimulatedOutcome['logs'][number]): NodeLog {
  return { node, text, before: 0 };
}
