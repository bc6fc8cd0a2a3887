import { NANOSECONDS_PER_MS } from '../cluster/time/clock.ts';
import type { PausableTimer } from '../cluster/time/pausable-clock.ts';
import { DELIVER_ROUND } from '../stepper/step.ts';
import type { Stepper } from '../stepper/stepper.ts';
import type { Turns } from '../stepper/turns.ts';

/**
 * Runs one fault-free round: recovers from faults, fires the next timers, and delivers the
 * resulting messages.
 *
 * @returns whether a node has failed
 */
export function* runRound(stepper: Stepper): Turns<boolean> {
  yield* stepper.recover();
  yield* stepper.passTime(stepper.steps.roundMs);
  yield* stepper.deliverWaiting();
  return stepper.hasFailed;
}

/**
 * Runs part of a round: delivers the messages in flight but not their replies, or else fires the
 * next timers.
 *
 * @returns whether the round is over
 */
export function* runHop(stepper: Stepper): Turns<boolean> {
  if (stepper.waiting.length > 0) yield* stepper.run(DELIVER_ROUND);
  else yield* stepper.passTime(stepper.steps.roundMs);
  return stepper.waiting.length === 0;
}

/**
 * Runs a round that fires the oldest timer of each node however far away it is, as the model
 * checker does. Frequent timers then can't keep a slow one from firing.
 *
 * @returns whether a node has failed
 */
export function* runOldestTimerRound(stepper: Stepper): Turns<boolean> {
  for (const { id, isRunning, timers } of stepper.nodes) {
    const index = timers.findIndex((timer) => canFireFirst(timer, timers));
    if (isRunning && index !== -1) yield* stepper.run({ verb: 'fire', node: id, place: index + 1 });
  }
  yield* stepper.deliverWaiting();
  return stepper.hasFailed;
}

/** Timers that were set together always fire in the order of their delays. */
function canFireFirst(timer: PausableTimer, timers: readonly PausableTimer[]): boolean {
  return timers.every(
    (other) => getStartMs(other) !== getStartMs(timer) || other.delayMs >= timer.delayMs,
  );
}

function getStartMs({ dueAt, delayMs }: PausableTimer): number {
  return Math.round(dueAt / NANOSECONDS_PER_MS - delayMs);
}
