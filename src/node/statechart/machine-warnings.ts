import type { AnyStateMachine, AnyStateNode } from 'xstate';
import { quote } from '../wire/quote.ts';
import {
  type ImplementationKind,
  listActions,
  listMachines,
  listParts,
  listStates,
  listTransitions,
} from './walk.ts';

/** What XState does with a name that has no implementation. */
const MISSING: Record<ImplementationKind, { noun: string; consequence: string }> = {
  actions: { noun: 'Action', consequence: 'it is ignored' },
  guards: { noun: 'Guard', consequence: 'evaluating it throws an error' },
  delays: { noun: 'Delay', consequence: 'its event is sent immediately' },
  actors: { noun: 'Actor', consequence: 'it cannot start' },
};

const warningsByMachine = new WeakMap<AnyStateMachine, readonly string[]>();

/** Describes the mistakes that XState accepts when it creates a machine or its child machines. */
export function getMachineWarnings(root: AnyStateMachine): readonly string[] {
  let warnings = warningsByMachine.get(root);
  if (!warnings) {
    const machines = listMachines(root);
    const checks = [findMissingNames, findUndefinedActions, findCond];
    warnings = [...new Set(checks.flatMap((check) => machines.flatMap(check)))];
    warningsByMachine.set(root, warnings);
  }
  return warnings;
}

/** Returns one warning for each name, with the first state that uses the name. */
function findMissingNames(machine: AnyStateMachine): string[] {
  const warnings = new Map<string, string>();
  for (const { kind, name, implementation, state } of listParts(machine)) {
    if (implementation !== undefined || warnings.has(`${kind} ${name}`)) continue;
    const { noun, consequence } = MISSING[kind];
    warnings.set(
      `${kind} ${name}`,
      `${noun} ${quote(name)} is not implemented, so ${consequence}. It is used in ${describeLocation(state)}. Correct the name, or define it in setup({ ${kind} }).`,
    );
  }
  return [...warnings.values()];
}

function findUndefinedActions({ root }: AnyStateMachine): string[] {
  return listStates(root)
    .filter((state) => listActions(state).includes(undefined))
    .map(
      (state) =>
        `A list of actions in ${describeLocation(state)} contains undefined, so running it throws an error. Check the spelling and the import of each action.`,
    );
}

function findCond({ root }: AnyStateMachine): string[] {
  return listStates(root)
    .filter((state) => listTransitions(state).some((transition) => Reflect.get(transition, 'cond')))
    .map(
      (state) =>
        `XState 5 ignores "cond", so a transition in ${describeLocation(state)} is taken without that condition. Rename "cond" to "guard".`,
    );
}

function describeLocation({ path, machine }: AnyStateNode): string {
  return `${path.length > 0 ? `state ${quote(path.join('.'))} of ` : ''}machine ${quote(machine.id)}`;
}
