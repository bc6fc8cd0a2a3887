import type { Results } from '../../checkers/checker.ts';
import { createUnknownFinding } from '../../checkers/finding.ts';
import { loadTwin, runWithTwin } from './invariant-twin.ts';
import { runOnce, type Simulation, type SimulationOutcome } from './single-run.ts';

/** The maximum numbers of nodes and of history events in a trial. */
const TRIAL_NODES = 3;
const TRIAL_EVENTS = 200;

interface TrialResult {
  /**
   * Whether sharing one module instance changed the history. `false` doesn't prove that sharing is
   * safe, because the trials are short and have no faults.
   */
  needsIsolation: boolean;
  /** Whether the same seed produces the same history. */
  isDeterministic: boolean;
  /** Whether the program has invariants, and a twin doesn't disturb it, as it would through a file. */
  allowsTwin?: boolean;
}

const resultsByMachine = new WeakMap<object, TrialResult>();

/**
 * Compares short runs of a program, the first time that it is tested. Call this before the test
 * itself, or the trials would overwrite what the test leaves in files and spies.
 */
export async function runTrials(simulation: Simulation): Promise<TrialResult> {
  const { machine } = simulation.program;
  const result = resultsByMachine.get(machine) ?? (await compareTrials(simulation));
  resultsByMachine.set(machine, result);
  return result;
}

async function compareTrials(simulation: Simulation): Promise<TrialResult> {
  const isolation = { areModulesIsolated: true };
  const runIsolated = () => runTrial(simulation, (trial) => runOnce(trial, isolation));
  const shared = await runTrial(simulation, (trial) => runOnce(trial, {}));
  const isolated = await runIsolated();
  if (!simulation.program.another)
    return { needsIsolation: false, isDeterministic: isolated === shared };

  const needsIsolation = isolated !== shared;
  const isDeterministic = !needsIsolation || (await runIsolated()) === isolated;
  const twin = isDeterministic && loadTwin(simulation);
  if (!twin) return { needsIsolation, isDeterministic };

  // Ignore the twin's checks, so that only its side effects can change the history.
  const besideTwin = await runTrial(simulation, (trial) =>
    runWithTwin(trial, { ...isolation, reviewCheck: (own) => own }, twin),
  );
  return { needsIsolation, isDeterministic, allowsTwin: besideTwin === isolated };
}

/** Returns the start of the history of a run without faults. */
async function runTrial(
  { program, options }: Simulation,
  run: (trial: Simulation) => Promise<unknown>,
): Promise<string> {
  const { operations: _, nodeCount, ...rest } = options;
  const events: string[] = [];
  const trial: Simulation = {
    program,
    options: { ...rest, nodeCount: Math.min(nodeCount, TRIAL_NODES), schedule: [] },
    journals: [{ add: (event) => events.push(JSON.stringify(event)) }],
    onStep(running) {
      if (events.length >= TRIAL_EVENTS) running.interrupt();
    },
  };
  await run(trial);
  return events.slice(0, TRIAL_EVENTS).join();
}

const NONDETERMINISM_MESSAGE =
  'The test is not deterministic: the same seed produced a different history. The nodes may share a ' +
  'module-level variable or depend on external state, such as a file. Move shared variables into ' +
  '`context: () => ({ … })`, or run `maelstate test`, which gives each node its own module instance';

const TRIAL_RUNS_MESSAGE =
  'Short trial runs preceded this test, and the same seed produced different histories. Data that ' +
  'they left in a file or a shared variable may have caused this result';

/** Changes a valid verdict to unknown, or adds a possible cause to an invalid one. */
export function markNondeterministic(outcome: SimulationOutcome): SimulationOutcome {
  const { results, end } = outcome;
  if (results['valid?'] === false) {
    const summary: Results['summary'] = [
      ...(results.summary ?? []),
      ['not repeatable', TRIAL_RUNS_MESSAGE],
    ];
    return { ...outcome, results: { ...results, summary } };
  }
  if (results['valid?'] !== true || end !== 'completed') return outcome;
  const findings = [
    createUnknownFinding('not repeatable', NONDETERMINISM_MESSAGE),
    ...results.findings,
  ];
  return {
    ...outcome,
    results: { ...results, 'valid?': 'unknown', 'strictly-valid?': 'unknown', findings },
  };
}
