import type { TestOptions } from '../test-options.ts';
import { runOnce, type Simulation, type SimulationOutcome } from './single-run.ts';

/** The maximum numbers of nodes and of history events in a trial. */
export const TRIAL_NODES = 3;
const TRIAL_EVENTS = 200;

/** The result of one short run before a test. */
export interface Trial {
  /** The start of the history. */
  history: string;
  /** How long the run took in simulated time. */
  seconds: number;
  failure: string | undefined;
}

export const runShared = (trial: Simulation) => runOnce(trial, { modules: 'shared' });
export const runIsolated = (trial: Simulation) => runOnce(trial, { modules: 'isolated' });

/** Runs a shortened version of a simulation, without the test's faults and scripted operations. */
export async function runTrial(
  { program, options }: Simulation,
  run: (trial: Simulation) => Promise<SimulationOutcome>,
  schedule: TestOptions['schedule'] = [],
): Promise<Trial> {
  const { operations: _, nodeCount, ...rest } = options;
  const events: string[] = [];
  const trial: Simulation = {
    program,
    isTrial: true,
    options: { ...rest, nodeCount: Math.min(nodeCount, TRIAL_NODES), schedule },
    journals: [{ add: (event) => events.push(JSON.stringify(event)) }],
    onStep(running) {
      if (events.length >= TRIAL_EVENTS) running.interrupt();
    },
  };
  const { simulatedSeconds, failure } = await run(trial);
  return {
    history: events.slice(0, TRIAL_EVENTS).join(),
    seconds: simulatedSeconds,
    failure: failure?.problem,
  };
}
