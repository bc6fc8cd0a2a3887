import type { Finding } from '../checkers/finding.ts';
import { Stepper, type ScenarioTarget } from '../stepper/stepper.ts';
import { drainGenerator, type Turns } from '../stepper/turns.ts';

/**
 * Replays a scenario and returns the violations that occur in any step: of the view's invariants, of
 * the rules for replies, and unexpected node stops.
 */
export function* collectInvariantViolations(
  subject: ScenarioTarget,
  choices: readonly string[],
): Turns<Finding[]> {
  const stepper = new Stepper(subject);
  const byName = new Map<unknown, Finding>();
  for (const choice of choices) {
    const effects = yield* stepper.run(choice);
    const stops = effects.flatMap((effect) => (effect.type === 'stopped' ? effect.finding : []));
    for (const finding of [stepper.violation ?? [], stops].flat())
      byName.set(finding.name, finding);
  }
  return [...byName.values()];
}

/** Like `collectInvariantViolations`, for nodes that use no promises. */
export function findInvariantViolations(
  subject: ScenarioTarget,
  choices: readonly string[],
): Finding[] {
  return drainGenerator(collectInvariantViolations(subject, choices));
}
