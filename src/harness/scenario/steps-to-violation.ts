import { hasType } from '../checkers/finding-types.ts';
import { Stepper, type ScenarioTarget } from '../stepper/stepper.ts';
import type { Turns } from '../stepper/turns.ts';
import { completeScenario } from './fault-free-run.ts';
import { runFinalOperations, type ScenarioEnding } from './final-operations.ts';
import { summarizeFinding } from './findings.ts';
import { collectInvariantViolations } from './invariant-violations.ts';
import { runRound } from './rounds.ts';
import { MAX_ROUNDS } from './run-to-completion.ts';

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
  const fullEnding = yield* completeScenario(subject, choices);
  const violations = summarizeViolations(fullEnding);
  if (violations === '') return [];
  if (fullEnding.isIntermittent) return fullEnding.choices;

  const stepper = new Stepper(subject);
  yield* stepper.runAll(choices);
  yield* stepper.recover();
  const getTimers = () => stepper.nodes.flatMap((node) => node.timers);
  const originalTimers = new Set(getTimers());
  const endHere = () => {
    const wait = stepper.unsettled === fullEnding.wait?.description ? fullEnding.wait : undefined;
    return runFinalOperations(subject, stepper.choices, choices.length, wait);
  };
  for (let round = 0; round <= MAX_ROUNDS; round++) {
    // The steps should show that the pending timers, such as retries, don't repair the violation.
    if (!getTimers().some((timer) => originalTimers.has(timer))) {
      const ending = yield* endHere();
      if (summarizeViolations(ending) === violations) return ending.choices;
    }
    const hasFailed = yield* runRound(stepper);
    if (hasFailed) break;
  }
  return (yield* endHere()).choices;
}

/** Describes an ending's violations for comparison, without the duration of a wait. */
function summarizeViolations({ findings, wait }: ScenarioEnding): string {
  return findings
    .map((finding) =>
      hasType(finding, 'endless wait') ? wait?.description : summarizeFinding(finding),
    )
    .join('\n');
}
