import type { ClientNodeNames } from '../checkers/checker.ts';
import { type Finding, Suspicion } from '../checkers/finding.ts';
import type { HistoryEvent } from '../history/history.ts';
import { createOperationSource } from '../stepper/operation-text.ts';
import { Stepper, type ScenarioTarget } from '../stepper/stepper.ts';
import { checkClientHistory, findWeakerModel } from './findings.ts';

/** Maximum number of final operations per client. */
const MAX_FINAL_OPERATIONS = 50;

/** The outcome of continuing a scenario without further faults. */
export interface ScenarioEnding {
  /** The steps that were appended to the scenario. */
  choices: readonly string[];
  /** The violations found at the end. */
  findings: readonly Finding[];
  /** The violations in the replies to clients. `findings` omits them if the cluster is stuck. */
  replyFindings: readonly Finding[];
  history: readonly HistoryEvent[];
  /** Set if the cluster never became stable. */
  wait: EndlessWait | undefined;
  asked: ClientNodeNames;
  /** Whether a node read its clock, including during the final operations. */
  readsClock: boolean;
  /** Whether the final operations fail within a cycle, although they pass at its start. */
  isIntermittent?: boolean;
}

/** A wait that didn't end while the cluster ran without faults. */
export interface EndlessWait {
  /** Describes who waits, such as `clients wait for n0`. */
  description: string;
  /** Whether the cluster repeated a state, so that the same schedule never ends the wait. */
  isRepeating: boolean;
  /** Whether a client has waited for longer than its timeout. */
  hasTimedOut: boolean;
  elapsedMs: number;
}

/**
 * Replays a scenario, runs the workload's final operations, and checks the result.
 *
 * @param run The steps to replay.
 * @param prefixLength The number of leading steps to omit from the returned steps.
 * @param wait The wait that kept the cluster from becoming stable, if any.
 */
export function* runFinalOperations(
  subject: ScenarioTarget,
  run: readonly string[],
  prefixLength: number,
  wait: EndlessWait | undefined,
): Generator<void, ScenarioEnding> {
  const stepper = new Stepper(subject);
  yield* stepper.runAll(run);
  const { nodes, clients, random, gone, deadlock } = stepper;
  const { workload } = subject;
  const source = createOperationSource(workload, nodes.length, random);
  let observed = 0;
  /**
   * Passes new history events to the operation source, which bases its final operations on
   * acknowledged results. The source identifies clients by worker number.
   */
  const observeAs = (process?: number) => {
    for (const event of clients.history.slice(observed)) {
      source.observe?.(process === undefined ? event : { ...event, process });
    }
    observed = clients.history.length;
  };
  observeAs();
  for (const [worker, { id }] of nodes.entries()) {
    const isReachable = () => !gone.has(id) && !stepper.hasFailed;
    for (let count = 0; count < MAX_FINAL_OPERATIONS && isReachable(); count++) {
      observeAs(worker);
      const operation = source.nextFinal?.(worker);
      if (!operation) break;
      yield* stepper.performFinal(id, operation);
    }
  }
  const asked = {
    nameOf: (process: number) => clients.getNodeForProcess(process),
    count: nodes.length,
  };
  const stopped = nodes.filter(({ id, isRunning }) => !isRunning && !gone.has(id));
  const stops = new Suspicion('stopped', 'A node stopped unexpectedly.');
  for (const { id } of stopped) stops.add({ value: id, why: [stepper.stops.get(id)?.name ?? id] });
  const found = [stops, createStallFinding(deadlock, wait)].filter(({ count }) => count > 0);
  const replyFindings =
    clients.violations.length > 0
      ? clients.violations
      : checkClientHistory(workload, clients.history, asked);
  return {
    choices: stepper.choices.slice(prefixLength),
    findings: found.length > 0 ? found : replyFindings,
    replyFindings,
    history: clients.history,
    wait,
    asked,
    readsClock: nodes.some(({ clockReads }) => clockReads),
  };
}

/** Returns a hint that helps to interpret one of an ending's violations, if there is one. */
export function getHint(
  { workload }: ScenarioTarget,
  ending: ScenarioEnding,
  finding: Finding,
): string | undefined {
  if (!ending.replyFindings.includes(finding)) return undefined;
  if (ending.isIntermittent)
    return 'The final reads pass at other times, but the cluster keeps returning to this state, even without faults.';
  const model = finding.name === undefined && findWeakerModel(workload, ending.history);
  if (!model) return undefined;
  return `The weaker model ${model} allows this history. If the node guarantees no more than that, pass --consistency-models ${model}, or set settings.consistencyModels in a test.`;
}

/** Builds the finding for a deadlock or for an endless wait. Its count is 0 if there is neither. */
function createStallFinding(deadlock: string | undefined, wait: EndlessWait | undefined): Finding {
  const isStuck = deadlock !== undefined;
  const finding = isStuck
    ? new Suspicion('deadlock', 'The cluster is deadlocked.')
    : new Suspicion('endless wait', 'A client or node waits forever.');
  if (isStuck || wait) finding.add({});
  const duration =
    !wait || wait.isRepeating ? 'forever' : `for at least ${Math.floor(wait.elapsedMs / 1000)} s`;
  const name = deadlock ?? `${wait?.description} ${duration}, even without further faults`;
  return { ...finding, name };
}
