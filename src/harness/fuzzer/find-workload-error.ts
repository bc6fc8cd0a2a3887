import { runWithPromises } from '../scenario/check-scenario.ts';
import { completeScenario } from '../scenario/fault-free-run.ts';
import { suggestOperations } from '../stepper/operation-text.ts';
import type { ScenarioTarget } from '../stepper/stepper.ts';
import { WorkloadError } from '../workloads/guard-workload.ts';
import { Budget } from './budget.ts';

const TIME_LIMIT_SECONDS = 3;

/**
 * Tries a scenario, by default one operation of each type, and returns the workload's error, if any.
 * The player page has no source map, so only this process can name the error's line.
 */
export async function findWorkloadError(
  createTarget: () => ScenarioTarget,
  choices?: readonly string[],
): Promise<WorkloadError | undefined> {
  const { checkDeadline } = new Budget({ runs: 1, seconds: TIME_LIMIT_SECONDS });
  try {
    const target = createTarget();
    const requests = suggestOperations(target.workload, 3, new Set()).map(
      (text) => `ask n0 ${text}`,
    );
    await runWithPromises(
      completeScenario(target, choices ?? ['start 3', ...requests]),
      checkDeadline,
    );
  } catch (error) {
    // The page reports other errors at the step that causes them.
    if (error instanceof WorkloadError) return error;
  }
  return undefined;
}
