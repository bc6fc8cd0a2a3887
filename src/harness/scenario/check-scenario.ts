import {
  consumeNodeMicrotaskFlag,
  drainNodeMicrotasks,
  enableAsyncSandboxes,
  hasNodeMicrotasks,
} from '../cluster/sandbox/async-sandbox.ts';
import { hasType } from '../checkers/finding-types.ts';
import { MissingTargetError } from '../stepper/step-runner.ts';
import { type ScenarioStep, withNewClients } from '../stepper/step.ts';
import { type ScenarioTarget, Stepper } from '../stepper/stepper.ts';
import { awaitTurns, type Turns } from '../stepper/turns.ts';
import { collectInvariantViolations } from './invariant-violations.ts';
import { completeScenario } from './fault-free-run.ts';
import { getHint } from './final-operations.ts';
import { appendHint, summarizeFinding } from './findings.ts';

const MUST_AWAIT = 'the node uses promises, so the result must be awaited: await play(…)';

/**
 * Runs turns in Node.js, and lets the nodes' promises settle after each one.
 *
 * @param onTurn Called after each turn. It can throw to abandon the work.
 */
export function runWithPromises<T>(turns: Turns<T>, onTurn?: () => void): Promise<T> {
  enableAsyncSandboxes();
  return awaitTurns(turns, () =>
    hasNodeMicrotasks() ? drainNodeMicrotasks().then(onTurn) : void onTurn?.(),
  );
}

/**
 * Replays a scenario, continues it without faults, and describes the violations.
 *
 * The result is an array, because released tests use it without `await`. If a node creates a
 * promise, the array only reports that, and awaiting it replays the scenario with promises.
 *
 * @param skipMissing Whether to skip the steps whose message or timer doesn't exist.
 * @param canSettle Returns whether another fault-free schedule ends a wait that follows the steps.
 */
export function checkScenario(
  subject: ScenarioTarget,
  steps: readonly string[],
  skipMissing = false,
  canSettle?: (choices: readonly string[]) => boolean,
): string[] & PromiseLike<string[]> {
  function* findViolations(): Turns<string[]> {
    const choices = skipMissing ? yield* selectPossibleSteps(subject, steps) : steps;
    const violations = yield* collectInvariantViolations(subject, choices);
    const ending = yield* completeScenario(subject, choices);
    const { findings, replyFindings } = ending;
    const isExcused =
      findings[0] &&
      hasType(findings[0], 'endless wait') &&
      canSettle?.(choices) &&
      (yield* waitsWithNewClients(subject, choices));
    const all = [...violations, ...(isExcused ? replyFindings : findings)];
    const texts = all.map((finding) =>
      appendHint(summarizeFinding(finding), getHint(subject, ending, finding)),
    );
    return [...new Set(texts)];
  }
  const found = runUntilPromise(findViolations());
  let awaited: Promise<string[]> | undefined;
  const then: PromiseLike<string[]>['then'] = (resolve, reject) => {
    awaited ??= found ? Promise.resolve(found) : runWithPromises(findViolations());
    return awaited.then(resolve, reject);
  };
  const result = [...(found ?? [MUST_AWAIT])];
  // oxlint-disable-next-line unicorn/no-thenable -- the result is meant to be awaited
  return Object.defineProperty(result, 'then', { value: then }) as never;
}

/** The model checker has only new clients, so it can't excuse a wait that a returning one causes. */
function* waitsWithNewClients(subject: ScenarioTarget, choices: readonly string[]): Turns<boolean> {
  const steps = yield* selectPossibleSteps(subject, withNewClients(choices));
  return (yield* completeScenario(subject, steps)).wait !== undefined;
}

/** Runs each step, and returns the steps that don't fail with a `Skipped` error. */
export function* selectPossibleSteps(
  subject: ScenarioTarget,
  steps: readonly (ScenarioStep | string)[],
  Skipped = MissingTargetError,
): Turns<string[]> {
  const stepper = new Stepper(subject);
  for (const step of steps) {
    try {
      yield* stepper.run(step);
    } catch (error) {
      if (!(error instanceof Skipped)) throw error;
    }
  }
  return stepper.choices;
}

/** Runs turns synchronously. Returns `undefined` as soon as node code uses a promise. */
function runUntilPromise<T>(turns: Turns<T>): T | undefined {
  enableAsyncSandboxes();
  consumeNodeMicrotaskFlag(); // Ignore the promises of earlier runs.
  for (;;) {
    const { done, value } = turns.next();
    if (hasNodeMicrotasks()) return undefined;
    if (done) return value;
  }
}
