import type { AnyActor, AnyStateMachine } from 'xstate';
import { quote } from '../wire/quote.ts';
import { isStateMachine } from './internals.ts';
import { getImplementations, getInterpreterScope } from './interpreter-internals.ts';

/**
 * Makes an actor throw where XState would ignore an action: if `enqueue` names an action that has no
 * implementation, or if a custom action returns a built-in action. Call it before any action runs.
 */
export function refuseIgnoredActions(actor: AnyActor): void {
  const { logic } = actor;
  if (!isStateMachine(logic)) return;
  refuseUnknownDelays(actor);
  const scope = getInterpreterScope(actor);
  const { actionExecutor: execute } = scope;
  scope.actionExecutor = (action) => {
    const { exec, type } = action;
    if (!exec) throw createMissingActionError(type, logic);
    if (type?.startsWith('xstate.')) return execute(action);
    action.exec = (info, params) => {
      const check = (result: unknown) =>
        assertNoReturnedAction(result, () => {
          const { actions } = getImplementations(logic);
          const name = Object.keys(actions).find((key) => actions[key] === exec);
          const subject = name
            ? `Action ${quote(name)}`
            : `An inline action for ${quote(info.event.type)}`;
          return `${subject} in machine "${logic.id}"`;
        });
      const result: unknown = exec.call(action, info, params);
      // Nothing else holds the promise of an async function, so its rejection stays unhandled.
      if (exec.constructor.name === 'AsyncFunction') void (result as Promise<unknown>).then(check);
      else check(result);
    };
    execute(action);
  };
}

/** Marks the scope of an actor that refuses unknown delays. A built node has its own copy of this module. */
const REFUSES_DELAYS = Symbol.for('maelstate.refusesUnknownDelays');

const checkedMachines = new WeakSet<AnyStateMachine>();

/**
 * Makes a machine's actor throw where XState would send an event at once, because its delay has no
 * implementation. For ordinary actors of the same machine, such a delay still resolves to `undefined`.
 */
export function refuseUnknownDelays(actor: AnyActor): void {
  const machine: AnyStateMachine = actor.logic;
  Reflect.set(getInterpreterScope(actor), REFUSES_DELAYS, true);
  if (checkedMachines.has(machine)) return;
  checkedMachines.add(machine);
  const refuse = (name: string) => (args: { self: object }) => {
    if (!(REFUSES_DELAYS in getInterpreterScope(args.self))) return;
    throw new TypeError(
      `Delay ${quote(name)} in machine "${machine.id}" is not implemented. Correct the name, or define it in setup({ delays }).`,
    );
  };
  // Both interpreters resolve every named delay here, and nothing else reveals the name.
  const checked = new Proxy(machine.implementations.delays, {
    get: (delays, name) =>
      Reflect.get(delays, name) ?? (typeof name === 'string' ? refuse(name) : undefined),
  });
  Reflect.set(machine.implementations, 'delays', checked);
}

export const createMissingActionError = (name: string | undefined, { id }: AnyStateMachine) =>
  new TypeError(
    `Action ${quote(name)} in machine "${id}" is not implemented. Correct the name, or define it in setup({ actions }).`,
  );

/** @throws TypeError if the result of a custom action is a built-in action, or a list of them */
export function assertNoReturnedAction(result: unknown, describeAction: () => string): void {
  const creator = getCreatorName(Array.isArray(result) ? result[0] : result);
  if (creator === undefined) return;
  throw new TypeError(
    `${describeAction()} returns ${creator}(…), which never runs. Use ${creator}(…) itself as the action, or use enqueueActions.`,
  );
}

function getCreatorName(value: unknown): string | undefined {
  if (typeof value !== 'function' || !('resolve' in value)) return undefined;
  const { type, chartName } = value as { type?: string; chartName?: string };
  return chartName ?? type?.replace('xstate.', '');
}
