import type { HostMode } from '../../../cluster/hosts/machine-host.ts';
import { drainNodeMicrotasks } from '../../../cluster/sandbox/async-sandbox.ts';
import { getTestNodeIds, resolveFaultSchedule } from '../../test-options.ts';
import type { TrialResults } from '../choose-mode.ts';
import { runShared, runTrial, type Trial, TRIAL_NODES } from '../run-trial.ts';
import { runOnce, type Simulation } from '../single-run.ts';
import { loadInstance, runWithTwin } from './invariant-twin.ts';
import { PrivateFiles } from './private-files.ts';

/**
 * Finds out whether a twin can use private files, and whether it disturbs the nodes. Runs nothing
 * unless `mayUseTwin` is set.
 *
 * @param shared The trial in which the nodes shared their module.
 * @param isolated The trial in which each node had its own instance.
 */
export async function runTwinTrials(
  simulation: Simulation,
  mayUseTwin: boolean,
  shared: Trial,
  isolated: Trial,
): Promise<Pick<TrialResults, 'needsRealFiles' | 'realFilesReason' | 'isDisturbedByTwin'>> {
  // Only `fs` sees private files, and a node may first bypass it long after the trials.
  const { canBypassFs = false } = simulation.program;
  const twinFailure =
    mayUseTwin && !canBypassFs ? await findPrivateFilesFailure(simulation) : undefined;
  const needsRealFiles =
    canBypassFs || (twinFailure !== undefined && twinFailure !== shared.failure);
  // If both runs fail, they may describe one bug with different paths, so don't blame the files.
  const realFilesReason = shared.failure ? undefined : twinFailure;
  // Ignore the twin's checks, so that only its side effects can change the history.
  const runBesideTwin = (trial: Simulation) =>
    runWithTwin(trial, { modules: 'isolated', reviewCheck: (own) => own }, { needsRealFiles });
  const isDisturbedByTwin =
    mayUseTwin &&
    ((await runTrial(simulation, runBesideTwin)).history !== isolated.history ||
      (await twinChangesRecovery(simulation, isolated.seconds, needsRealFiles)));
  return { needsRealFiles, realFilesReason, isDisturbedByTwin };
}

/** Runs a twin alone with private files, and returns the reason if it fails. */
async function findPrivateFilesFailure(simulation: Simulation): Promise<string | undefined> {
  const files = new PrivateFiles();
  const runTwinAlone = async () => {
    let loadFailure: string | undefined;
    const program = loadInstance(simulation, (reason) => (loadFailure = reason));
    // An instance has no `another`, so `runOnce` wouldn't wait for the promises that it started.
    await drainNodeMicrotasks();
    if (!program) return loadFailure;
    return (await runTrial({ ...simulation, program }, runShared)).failure;
  };
  return files
    .run(runTwinAlone)
    .catch(String)
    .finally(() => files.close());
}

/** Restarts the nodes halfway through a trial, because they may read their files only then. */
async function twinChangesRecovery(
  simulation: Simulation,
  trialSeconds: number,
  needsRealFiles: boolean,
): Promise<boolean> {
  const { options } = simulation;
  const hasKills = resolveFaultSchedule(options).some(({ kind }) => kind === 'kill');
  if (!hasKills) return false;
  const nodes = getTestNodeIds(options).slice(0, TRIAL_NODES);
  const from = Math.min(trialSeconds, options.timeLimit) / 2;
  const schedule = [{ kind: 'kill' as const, nodes, from, to: from + 0.001 }];
  // Ignore the invariants, which can assume that the test never stops every node.
  const mode: HostMode = { modules: 'isolated', reviewCheck: ({ views }) => ({ views }) };
  const alone = await runTrial(simulation, (trial) => runOnce(trial, mode), schedule);
  const besideTwin = await runTrial(
    simulation,
    (trial) => runWithTwin(trial, mode, { needsRealFiles }),
    schedule,
  );
  return besideTwin.history !== alone.history;
}
