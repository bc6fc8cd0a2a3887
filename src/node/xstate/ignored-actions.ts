import type { AnyActor, AnyStateMachine, AnyStateNode } from 'xstate';
import { quote } from '../wire/quote.ts';
import { isStateMachine } from './internals.ts';
import {
  type BuiltinAction,
  ENQUEUE_ACTIONS,
  getImplementations,
  getInterpreterScope,
  IS_CHECKED,
  throwLateEnqueue,
} from './interpreter-internals.ts';

/**
 * Makes an actor throw where XState would ignore an action: if `enqueue` names an action that has no
 * implementation, or if a custom action returns a built-in action. Call it before any action runs.
 */
export function rejectIgnoredActions(actor: AnyActor): void {
  const { logic } = actor;
  if (!isStateMachine(logic)) return;
  checkEnqueueCalls(actor);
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

const checkedMachines = new WeakSet<AnyStateMachine>();

/**
 * Makes a machine's actor throw where XState would send an event immediately, because its delay has no
 * implementation, or would drop a late call of `enqueue`. Ordinary actors of the same machine are unaffected.
 */
export function checkEnqueueCalls(actor: AnyActor): void {
  const machine: AnyStateMachine = actor.logic;
  Reflect.set(getInterpreterScope(actor), IS_CHECKED, true);
  if (checkedMachines.has(machine)) return;
  checkedMachines.add(machine);
  [...Object.values(getImplementations(machine).actions), ...listActions(machine.root)].forEach(
    rejectLateEnqueue,
  );
  const reject = (name: string) => (args: { self: object }) => {
    if (!(IS_CHECKED in getInterpreterScope(args.self))) return;
    throw new TypeError(
      `Delay ${quote(name)} in machine "${machine.id}" is not implemented. Correct the name, or define it in setup({ delays }).`,
    );
  };
  // Both interpreters resolve every named delay here, and nothing else reveals the name.
  const checked = new Proxy(machine.implementations.delays, {
    get: (delays, name) =>
      Reflect.get(delays, name) ?? (typeof name === 'string' ? reject(name) : undefined),
  });
  Reflect.set(machine.implementations, 'delays', checked);
}

function listActions(state: AnyStateNode): unknown[] {
  const transitions = [
    ...state.transitions.values(),
    state.always ?? [],
    Object(state.config.initial),
  ];
  const lists = transitions.flat().map(({ actions }) => actions);
  return [
    state.entry,
    state.exit,
    ...lists,
    ...Object.values<AnyStateNode>(state.states).map(listActions),
  ].flat();
}

type Resolve = BuiltinAction['resolve'];

/** The replacement for the `resolve` function of `enqueueActions`, of which each copy of XState has one. */
const checkedResolvers = new WeakMap<Resolve, Resolve>();

/** XState's `enqueue` pushes to the list that `resolve` returns, which nothing reads after the step. */
function rejectLateEnqueue(action: unknown): void {
  const { type, resolve } = Object(action) as Partial<BuiltinAction>;
  if (type !== ENQUEUE_ACTIONS || !resolve) return;
  let checked = checkedResolvers.get(resolve);
  if (!checked) {
    checked = (scope, ...rest) => {
      const result = resolve(scope, ...rest);
      if (IS_CHECKED in scope)
        Object.assign(result[2] ?? [], { push: throwLateEnqueue }).forEach(rejectLateEnqueue);
      return result;
    };
    checkedResolvers.set(resolve, checked).set(checked, checked);
  }
  Reflect.set(action as object, 'resolve', checked);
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
