import { getReplyTimeoutMs } from '../runner/worker.ts';
import { MessageLoopError } from '../stepper/base-stepper.ts';
import { DELIVER_ROUND } from '../stepper/step.ts';
import { Stepper, type ScenarioTarget } from '../stepper/stepper.ts';
import { drainGenerator, type Turns } from '../stepper/turns.ts';
import { runFinalOperations, type ScenarioEnding } from './final-operations.ts';
import { summarizeFinding } from './findings.ts';
import { collectInvariantViolations } from './invariant-violations.ts';
import { type CompletableCluster, MAX_ROUNDS, runToCompletion } from './run-to-completion.ts';

/** The simulator's default time between the last fault and the final reads. */
const QUIET_TIME_MS = 10_000;

/**
 * Continues a scenario without faults and runs the final operations. See `runToCompletion`.
 *
 * @throws MessageLoopError if nodes keep replying to each other, unless a timer ends the exchange
 *   and the run is then correct
 */
export function* completeScenario(
  subject: ScenarioTarget,
  choices: readonly string[],
): Generator<void, ScenarioEnding> {
  try {
    return yield* runWithoutFaults(subject, choices);
  } catch (error) {
    if (!(error instanceof MessageLoopError)) throw error;
    const ending = yield* runWithoutFaults({ ...subject, interruptsExchanges: true }, choices);
    if (ending.findings.length > 0) throw error;
    return ending;
  }
}

/** Like `completeScenario`, for nodes that use no promises. */
export function getScenarioEnding(
  subject: ScenarioTarget,
  choices: readonly string[],
): ScenarioEnding {
  return drainGenerator(completeScenario(subject, choices));
}

function* runWithoutFaults(
  subject: ScenarioTarget,
  choices: readonly string[],
): Turns<ScenarioEnding> {
  const stepper = new Stepper(subject);
  yield* stepper.runAll(choices);
  let ending!: ScenarioEnding;
  let endingBeforeCycle: ScenarioEnding | undefined;
  let hasSettled = false;
  let hasRepeated = false;
  let firesOldestTimers = false;
  let elapsedMs = 0;
  const isExchanging = () =>
    subject.interruptsExchanges && !endingBeforeCycle && stepper.waiting.length > 0;
  function* runRound(): Turns<boolean> {
    if (firesOldestTimers) return yield* stepper.runOldestTimers();
    yield* stepper.runAll(stepper.generateRecoverySteps());
    elapsedMs += stepper.roundMs;
    const hasFailed = yield* stepper.runRound();
    hasSettled ||= stepper.unsettled === undefined;
    return hasFailed;
  }
  function* runHop(): Turns<boolean> {
    endingBeforeCycle ??= ending;
    yield* stepper.run(
      stepper.waiting.length > 0 ? DELIVER_ROUND : { verb: 'pass', ms: stepper.roundMs },
    );
    return stepper.waiting.length === 0;
  }
  const cluster: CompletableCluster<true> = {
    get state() {
      // Equal fingerprints don't prove a cycle if a node has hidden state or has read its clock.
      if (subject.hasHiddenState?.()) return stepper.choices.length;
      return `${stepper.nodes.map(({ clockReads }) => clockReads).join()} ${stepper.fingerprint}`;
    },
    runRound,
    runHop: subject.workload.hasFinalOperations ? runHop : undefined,
    *ask(isRepeating) {
      hasRepeated = isRepeating;
      const description = hasSettled ? undefined : stepper.unsettled;
      const hasTimedOut =
        stepper.clients.waiting > 0 && elapsedMs > getReplyTimeoutMs(subject.workload);
      const wait = description ? { description, isRepeating, hasTimedOut, elapsedMs } : undefined;
      ending = yield* runFinalOperations(subject, stepper.choices, choices.length, wait);
      // Without final operations, running longer can only help if a client or node is still
      // waiting.
      const canImprove = subject.workload.hasFinalOperations || wait !== undefined;
      return isExchanging() || (canImprove && ending.findings.length > 0) || undefined;
    },
  };
  yield* runToCompletion(cluster);
  if (endingBeforeCycle)
    return ending.findings.length > 0 ? { ...ending, isIntermittent: true } : endingBeforeCycle;
  if (isExchanging()) throw new MessageLoopError();
  const firstEnding = ending;
  const mayConverge = () =>
    subject.workload.hasFinalOperations &&
    ending.replyFindings.length > 0 &&
    !stepper.hasFailed &&
    stepper.clients.violations.length === 0;
  // The result of a read can depend on the clock even if the state no longer changes.
  const isEarly = () => elapsedMs < QUIET_TIME_MS;
  if (mayConverge() && ending.readsClock && isEarly()) {
    while (isEarly() && !stepper.hasFailed) yield* runRound();
    yield* cluster.ask(hasRepeated);
  }
  // The rounds may have ended before a slow timer, such as periodic repair, had its turn.
  if (mayConverge() && !hasRepeated && hasUnequalTimers(stepper)) {
    firesOldestTimers = true;
    cluster.runHop = undefined; // This schedule only shows that the values can still arrive.
    yield* runToCompletion(cluster);
  }
  if (ending.findings.length === 0) return ending;
  // A wait may remain although the values have arrived.
  const hasConverged = firstEnding.wait && ending.replyFindings.length === 0 && !stepper.hasFailed;
  return hasConverged ? { ...firstEnding, replyFindings: [] } : firstEnding;
}

function hasUnequalTimers({ nodes }: Stepper): boolean {
  return new Set(nodes.flatMap(({ timers }) => timers.map(({ delayMs }) => delayMs))).size > 1;
}

/**
 * Returns the steps to append to a scenario so that the final operations expose its violation,
 * using as few rounds as possible. The list is empty if there is no violation, or if the scenario
 * already violates an invariant.
 */
export function* findStepsToViolation(
  subject: ScenarioTarget,
  choices: readonly string[],
): Turns<readonly string[]> {
  if ((yield* collectInvariantViolations(subject, choices)).length > 0) return [];
  const summarize = ({ findings, wait }: ScenarioEnding) =>
    findings
      .map((finding) =>
        finding.type === 'endless wait' ? wait?.description : summarizeFinding(finding),
      )
      .join('\n');
  const completeEnding = yield* completeScenario(subject, choices);
  const violationSummary = summarize(completeEnding);
  if (violationSummary === '') return [];
  if (completeEnding.isIntermittent) return completeEnding.choices;
  const stepper = new Stepper(subject);
  yield* stepper.runAll(choices);
  yield* stepper.runAll(stepper.generateRecoverySteps());
  const timers = new Set(stepper.nodes.flatMap((node) => node.timers));
  const hasOriginalTimer = () =>
    stepper.nodes.some((node) => node.timers.some((timer) => timers.has(timer)));
  for (let round = 0, isOver = false; ; round++) {
    if (isOver || !hasOriginalTimer()) {
      const { choices: run, unsettled } = stepper;
      const wait = unsettled === completeEnding.wait?.description ? completeEnding.wait : undefined;
      const ending = yield* runFinalOperations(subject, run, choices.length, wait);
      if (isOver || summarize(ending) === violationSummary) return ending.choices;
    }
    isOver = (yield* stepper.runRound()) || round === MAX_ROUNDS;
  }
}
