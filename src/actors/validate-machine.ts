import type { AnyStateMachine } from 'xstate';
import { findMachineMistakes } from '../node/statechart/machine-warnings.ts';
import { listMachines, listStates } from '../node/statechart/walk.ts';
import { MAX_TIMER_DELAY_MS } from '../node/wire/timer-limit.ts';
import { InvalidExportError } from '../node/wire/usage-error.ts';
import { findExportProblem, type MachineModule } from './api/machine-module.ts';
import { getMachineOutline } from './migration/outline/machine-outline.ts';
import { listInlineSites, listSites } from './migration/snapshot/inline-code.ts';
import { validateTwins } from './migration/snapshot/twins.ts';
import { validateSteps } from './migration/steps/step-table.ts';
import { validateRenamed } from './migration/versions/renames.ts';
import { checkXState } from './system/check-xstate.ts';

/** @throws Error if the machine, a child machine, or a named export of its module is invalid. */
export function validateMachine(machine: AnyStateMachine, module: MachineModule): void {
  checkXState(machine);
  // XState ignores these mistakes, and reports an invalid `initial` only when an actor enters its state.
  const { errors } = findMachineMistakes(machine);
  if (errors.length > 0) throw new InvalidExportError(errors.join('\n'));
  for (const { root } of listMachines(machine))
    for (const state of listStates(root)) void state.initial;
  const problem = findExportProblem(module) ?? findLimitProblem(machine, module);
  if (problem) throw new InvalidExportError(problem);
  validateSteps(machine, module);
  validateTwins(machine, listInlineSites(machine));
  if (module.renamed !== undefined)
    validateRenamed(getMachineOutline(machine), module.renamed, listSites(machine));
}

/** Describes the first unknown actor, unknown option, or invalid value in the `limits` export. */
function findLimitProblem(
  machine: AnyStateMachine,
  { limits = {} }: MachineModule,
): string | undefined {
  const names = listMachines(machine).flatMap(({ implementations }) =>
    Object.keys(implementations.actors),
  );
  for (const [name, limit] of Object.entries(limits)) {
    const { concurrency = 1, timeoutMs = 1, ...unknownOptions } = limit;
    const [unknownOption] = Object.keys(unknownOptions);
    if (!names.includes(name))
      return `Unknown actor "${name}" in the limits export. Actors in setup({ actors }): ${names.join(', ') || 'none'}.`;
    if (unknownOption !== undefined)
      return `Unknown option "${unknownOption}" in limits.${name}. Valid options: concurrency, timeoutMs.`;
    if (!Number.isInteger(concurrency) || concurrency < 1)
      return `Invalid limits.${name}.concurrency: ${concurrency}. Use a positive integer.`;
    if (!(timeoutMs > 0 && timeoutMs <= MAX_TIMER_DELAY_MS))
      return `Invalid limits.${name}.timeoutMs: ${timeoutMs}. Use a positive number of milliseconds, at most ${MAX_TIMER_DELAY_MS}.`;
  }
  return undefined;
}
