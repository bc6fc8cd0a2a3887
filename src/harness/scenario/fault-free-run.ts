import { getReplyTimeoutMs } from '../runner/worker.ts';
import { MessageLoopError } from '../stepper/step-runner.ts';
import { Stepper, type ScenarioTarget } from '../stepper/stepper.ts';
import { drainGenerator, type Turns } from '../stepper/turns.ts';
import { type EndlessWait, runFinalOperations, type ScenarioEnding } from './final-operations.ts';
import { runHop, runOldestTimerRound, runRound } from './rounds.ts';
import { type CompletableCluster, runToCompletion } from './run-to-completion.ts';

/** The simulator's default time between the last fault and the final reads. */
const QUIET_TIME_MS = 10_000;

/** How a phase advances the cluster. */
type RoundSchedule = Pick<CompletableCluster<ScenarioEnding>, 'runRound' | 'runHop'>;

/**
 * Continues a scenario without faults and runs the final operations. See `runToCompletion`.
 *
 * @throws MessageLoopError if nodes keep replying to each other, unless a timer ends the exchange
 *   and the run is then correct
 */
export function* completeScenario(
  subject: ScenarioTarget,
  choices: readonly string[],
): Turns<ScenarioEnding> {
  try {
    return yield* new FaultFreeRun(subject, choices).run();
  } catch (error) {
    if (!(error instanceof MessageLoopError)) throw error;
    const interrupting = { ...subject, interruptsExchanges: true };
    const ending = yield* new FaultFreeRun(interrupting, choices).run();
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

/**
 * Continues a scenario on live nodes. It starts with ordinary rounds. If the final operations then
 * fail, two more phases give a slow but correct cluster the chance to converge.
 */
class FaultFreeRun {
  readonly #subject: ScenarioTarget;
  readonly #choices: readonly string[];
  readonly #stepper: Stepper;
  /** The total length of the ordinary rounds. */
  #elapsedMs = 0;
  /** Whether any ordinary round ended with no client or node waiting. */
  #hasSettled = false;
  /** Whether the cluster was in a repeated state at the last check. */
  #isRepeating = false;
  /** The ending of the first check that passed. Later checks visit the rest of its cycle. */
  #acceptedEnding: ScenarioEnding | undefined;

  constructor(subject: ScenarioTarget, choices: readonly string[]) {
    this.#subject = subject;
    this.#choices = choices;
    this.#stepper = new Stepper(subject);
  }

  *run(): Turns<ScenarioEnding> {
    yield* this.#stepper.runAll(this.#choices);
    const first = yield* this.#runOrdinaryRounds();
    if (first.isIntermittent) return first;

    let last = first;
    if (this.#mayConverge(last) && last.readsClock && this.#elapsedMs < QUIET_TIME_MS)
      last = yield* this.#runQuietTime();
    if (this.#mayConverge(last) && !this.#isRepeating && hasUnequalTimers(this.#stepper))
      last = yield* this.#runOldestTimers();
    if (last.findings.length === 0) return last;

    // Report the shortest failure. If the values arrived later, only its wait is a violation.
    const hasConverged = last.replyFindings.length === 0 && !this.#stepper.hasFailed;
    return first.wait && hasConverged ? { ...first, replyFindings: [] } : first;
  }

  /** Phase 1 fires each timer when it is due. */
  *#runOrdinaryRounds(): Turns<ScenarioEnding> {
    const { hasFinalOperations } = this.#subject.workload;
    const rejected = yield* this.#runSchedule({
      runRound: () => this.#runOrdinaryRound(),
      runHop: hasFinalOperations ? () => runHop(this.#stepper) : undefined,
    });
    if (!rejected) return this.#acceptedEnding!;
    if (this.#acceptedEnding) return { ...rejected, isIntermittent: true };
    if (this.#isExchanging) throw new MessageLoopError();
    return rejected;
  }

  /** Phase 2 lets time pass, because a read can depend on the clock even if no state changes. */
  *#runQuietTime(): Turns<ScenarioEnding> {
    while (this.#elapsedMs < QUIET_TIME_MS && !this.#stepper.hasFailed)
      yield* this.#runOrdinaryRound();
    return yield* this.#runFinalOperations();
  }

  /**
   * Phase 3 fires slow timers, such as periodic repair, that the rounds may not have reached. It
   * only shows that the values can still arrive, so it doesn't check cycles.
   */
  *#runOldestTimers(): Turns<ScenarioEnding> {
    const rejected = yield* this.#runSchedule({
      runRound: () => runOldestTimerRound(this.#stepper),
    });
    return rejected ?? this.#acceptedEnding!;
  }

  /** Runs rounds to completion. Returns the last ending if `#check` rejected it. */
  #runSchedule(schedule: RoundSchedule): Turns<ScenarioEnding | undefined> {
    const stepper = this.#stepper;
    return runToCompletion({
      ...schedule,
      get state() {
        return getStateKey(stepper);
      },
      ask: (isRepeating) => this.#check(isRepeating),
    });
  }

  *#runOrdinaryRound(): Turns<boolean> {
    const stepper = this.#stepper;
    yield* stepper.recover(); // Recovery can set timers, which determine the length of the round.
    this.#elapsedMs += stepper.steps.roundMs;
    const hasFailed = yield* runRound(stepper);
    this.#hasSettled ||= stepper.unsettled === undefined;
    return hasFailed;
  }

  /** Returns the current ending as rejected if running longer could improve it, or else accepts it. */
  *#check(isRepeating: boolean): Turns<ScenarioEnding | undefined> {
    this.#isRepeating = isRepeating;
    const ending = yield* this.#runFinalOperations();
    // Without final operations, running longer can only help if a client or node is still waiting.
    const canImprove = this.#subject.workload.hasFinalOperations || ending.wait !== undefined;
    if (this.#isExchanging || (canImprove && ending.findings.length > 0)) return ending;
    this.#acceptedEnding ??= ending;
    return undefined;
  }

  #runFinalOperations(): Turns<ScenarioEnding> {
    const wait = this.#findEndlessWait();
    return runFinalOperations(this.#subject, this.#stepper.choices, this.#choices.length, wait);
  }

  #findEndlessWait(): EndlessWait | undefined {
    if (this.#hasSettled) return undefined;
    const { unsettled, clients } = this.#stepper;
    if (!unsettled) return undefined;
    const elapsedMs = this.#elapsedMs;
    const hasTimedOut =
      clients.waiting > 0 && elapsedMs > getReplyTimeoutMs(this.#subject.workload);
    return { description: unsettled, isRepeating: this.#isRepeating, hasTimedOut, elapsedMs };
  }

  /** Whether the last round ended while nodes were still replying to each other. */
  get #isExchanging(): boolean {
    if (this.#acceptedEnding) return false; // The hops of a cycle leave messages in flight on purpose.
    return this.#subject.interruptsExchanges === true && this.#stepper.waiting.length > 0;
  }

  /** Returns whether an ending has wrong replies that more time could correct. */
  #mayConverge({ replyFindings }: ScenarioEnding): boolean {
    if (!this.#subject.workload.hasFinalOperations || replyFindings.length === 0) return false;
    return !this.#stepper.hasFailed && this.#stepper.clients.violations.length === 0;
  }
}

/**
 * Returns a key that repeats only in a cycle. Equal fingerprints don't prove one if a node has
 * hidden state or has read its clock.
 */
function getStateKey(stepper: Stepper): string | number {
  if (stepper.subject.hasHiddenState?.()) return stepper.choices.length;
  return `${stepper.nodes.map(({ clockReads }) => clockReads).join()} ${stepper.fingerprint}`;
}

function hasUnequalTimers({ nodes }: Stepper): boolean {
  return new Set(nodes.flatMap(({ timers }) => timers.map(({ delayMs }) => delayMs))).size > 1;
}
