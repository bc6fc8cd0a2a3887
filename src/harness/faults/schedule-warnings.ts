import { formatWordList } from '../utils/format.ts';
import type { Fault } from './fault.ts';
import { type HealOptions, isLasting, lastingKinds } from './lasting-faults.ts';

/** A warning names at most this many faults. */
const MAX_NAMED_FAULTS = 3;

/** Returns warnings about the entries of an explicit schedule that don't run as written. */
export function listScheduleWarnings(schedule: readonly Fault[], options: HealOptions): string[] {
  return [...describeLateStarts(schedule, options), ...describeEarlyEnd(schedule, options)];
}

function describeLateStarts(schedule: readonly Fault[], { timeLimit }: HealOptions): string[] {
  const late = schedule.filter(({ from }) => from >= timeLimit);
  if (late.length === 0) return [];
  return [`${nameFaults(late)} never started, because the time limit is ${timeLimit} s`];
}

function describeEarlyEnd(schedule: readonly Fault[], options: HealOptions): string[] {
  const { timeLimit } = options;
  const fault = schedule.find(
    (item) => item.from < timeLimit && item.to > timeLimit && !isLasting(item, options),
  );
  if (!fault) return [];
  const hint = lastingKinds.includes(fault.kind)
    ? 'To keep it active until the test ends, add --no-heal'
    : `Even with --no-heal, only a ${formatWordList(lastingKinds, 'or')} fault can last`;
  return [`The ${fault.kind} fault ended early, at the time limit of ${timeLimit} s. ${hint}`];
}

/** Returns the subject of a sentence, such as `The kill fault at 2 s`. */
function nameFaults(faults: readonly Fault[]): string {
  const names = faults
    .slice(0, MAX_NAMED_FAULTS)
    .map(({ kind, from }) => `${kind} fault at ${from} s`);
  const omittedCount = faults.length - names.length;
  return `The ${formatWordList(omittedCount > 0 ? [...names, `${omittedCount} more`] : names)}`;
}
