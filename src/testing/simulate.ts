import { fileURLToPath } from 'node:url';
import type { AnyStateMachine } from 'xstate';
import { loadNodeInTest } from '../bundler/load-node-in-test.ts';
import type { Level } from '../node/api/log.ts';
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
  testSchema,
} from '../harness/runner/test-options.ts';
import { runSimulation } from '../harness/runner/simulate.ts';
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
import { type NodeDefinition } from '../node/api/define-node.ts';

/**
 * Options for `simulate()`. They match the flags of `maelstate test`, and only `node` and
 * `workload` are required. Some defaults differ from the command: the test runs for 10 seconds at
 * 10 operations per second, faults change every 2 seconds, and the seed is 0 so that the test is
 * reproducible.
 */
export interface SimulatedTest extends GivenOptions, NodeUnderTest {
  /** Whether warnings, such as a duplicate in a read, also make the test invalid. Defaults to `false`. */
  strict?: boolean;
}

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
    test: Omit<SimulatedTest, 'node'> & { node: NodeDefinition | AnyStateMachine | URL },
  ): Promise<SimulatedOutcome>;
  /** Simulates a machine object. The nodes share its module, and no invariants are checked. */
  simulate(test: SimulatedTest): Promise<SimulatedOutcome>;
}['simulate'] = async ({
  node,
  options: nodeOptions,
  strict,
  ...overrides
}: Omit<SimulatedTest, 'node'> & {
  node: NodeDefinition | AnyStateMachine | URL;
}): Promise<SimulatedOutcome> => {
  rejectUnknownOptions(overrides);
  const options = completeOptions({ ...simulationDefaults, ...omitUndefined(overrides) });
  checkOptions(options, true);
  const rules = selectRules(strict, options);
  const history: HistoryEvent[] = [];
  const messages: SentMessage[] = [];
  const lines: JournalLine[] = [];
  const logs: SimulatedOutcome['logs'] = [];
  const warnings = new NodeWarnings();
  const outcome = await runSimulation({
    options,
    program: isUrl(node)
      ? applyOptions(await loadNodeInTest(fileURLToPath(node.href)), nodeOptions)
      : createProgram(node, nodeOptions),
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
  const transcript = { events: () => history, messages: () => lines };
  const { results, excerpt } =
    outcome.results['strictly-valid?'] === true
      ? { ...outcome, excerpt: [] }
      : explainRun({ ...outcome, options, schedule, ...transcript }, logs.map(toNodeLog), rules);
  return {
    valid: getRunVerdict(results, rules)['valid?'],
    summary: describeOutcome({ ...outcome, results }, options, {
      rules,
      causes: [...formatWarningRows(warnings.texts), ...excerpt],
    }),
    results,
    history,
    messages,
    logs,
    schedule,
    simulatedSeconds: outcome.simulatedSeconds,
  };
};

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
