import type { FindingType } from '../checkers/finding-types.ts';
import type { ClientNodeNames } from '../checkers/checker.ts';
import { type Finding, Suspicion } from '../checkers/finding.ts';
import type { HistoryEvent } from '../history/history.ts';
import { createOperationSource } from '../stepper/operation-text.ts';
import { Stepper, type ScenarioTarget } from '../stepper/stepper.ts';
import type { Turns } from '../stepper/turns.ts';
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
  /** The node that each client sent its requests to. */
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
 * @param choices The steps to replay.
 * @param prefixLength The number of leading steps to omit from the returned steps.
 * @param wait The wait that prevented the cluster from becoming stable, if any.
 */
export function* runFinalOperations(
  subject: ScenarioTarget,
  choices: readonly string[],
  prefixLength: number,
  wait: EndlessWait | undefined,
): Turns<ScenarioEnding> {
  const stepper = new Stepper(subject);
  yield* stepper.runAll(choices);
  const { deadlock } = stepper; // Read it before the final operations add waiting clients.
  yield* performFinalOperations(stepper);
  const { nodes, clients } = stepper;
  const asked = {
    nameOf: (process: number) => clients.getNodeForProcess(process),
    count: nodes.length,
  };
  const clusterFindings = [findUnexpectedStops(stepper), findStall(deadlock, wait)].filter(
    (finding) => finding !== undefined,
  );
  const replyFindings =
    clients.violations.length > 0
      ? clients.violations
      : checkClientHistory(subject.workload, clients.history, asked);
  return {
    choices: stepper.choices.slice(prefixLength),
    findings: clusterFindings.length > 0 ? clusterFindings : replyFindings,
    replyFindings,
    history: clients.history,
    wait,
    asked,
    readsClock: nodes.some(({ clockReads }) => clockReads),
  };
}

/** Sends the final operations to one node after another, until a node fails. */
function* performFinalOperations(stepper: Stepper): Turns {
  const { subject, nodes, clients, random, gone } = stepper;
  const source = createOperationSource(subject.workload, nodes.length, random);
  // The source bases its final operations on the acknowledged results.
  for (const event of clients.history) source.observe?.(event);
  let observedCount = clients.history.length;
  for (const [worker, { id }] of nodes.entries()) {
    if (gone.has(id)) continue;
    for (let count = 0; count < MAX_FINAL_OPERATIONS && !stepper.hasFailed; count++) {
      // The source identifies clients by worker number.
      for (const event of clients.history.slice(observedCount))
        source.observe?.({ ...event, process: worker });
      observedCount = clients.history.length;
      const operation = source.nextFinal?.(worker);
      if (!operation) break;
      yield* stepper.performFinal(id, operation);
    }
  }
}

function findUnexpectedStops({ nodes, gone, stops }: Stepper): Finding | undefined {
  const stopped = nodes.filter(({ id, isRunning }) => !isRunning && !gone.has(id));
  if (stopped.length === 0) return undefined;
  const finding = new Suspicion('stopped', 'A node stopped unexpectedly.');
  for (const { id } of stopped) finding.add({ value: id, why: [stops.get(id)?.name ?? id] });
  return finding;
}

/** Returns the finding for a deadlock, or else for an endless wait. */
function findStall(
  deadlock: string | undefined,
  wait: EndlessWait | undefined,
): Finding | undefined {
  if (deadlock !== undefined)
    return createNamedFinding('deadlock', 'The cluster is deadlocked.', deadlock);
  if (!wait) return undefined;
  const duration = wait.isRepeating
    ? 'forever'
    : `for at least ${Math.floor(wait.elapsedMs / 1000)} s`;
  const name = `${wait.description} ${duration}, even without further faults`;
  return createNamedFinding('endless wait', 'A client or node waits forever.', name);
}

function createNamedFinding(type: FindingType, problem: string, name: string): Finding {
  const finding = new Suspicion(type, problem);
  finding.add({});
  return { ...finding, name };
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
