import type { AnyActor } from 'xstate';
import { isStateMachine } from './internals.ts';
import { getImplementations, getInterpreterScope } from './interpreter-internals.ts';

/** A built-in action that a custom action returned. XState ignores the results of actions. */
export interface ReturnedAction {
  machineId: string;
  /** The name of the custom action, or `undefined` if it is inline. */
  name: string | undefined;
  eventType: string;
  /** The function that created the built-in action, such as `assign`. */
  creator: string;
}

/** Reports the built-in actions that an actor's custom actions return. Call it before any action. */
export function watchReturnedActions(
  actor: AnyActor,
  onReturned: (returned: ReturnedAction) => void,
): void {
  const { logic } = actor;
  if (!isStateMachine(logic)) return;
  const scope = getInterpreterScope(actor);
  const { actionExecutor: execute } = scope;
  scope.actionExecutor = (action) => {
    const { exec, type } = action as typeof action & { type?: string };
    if (!exec || type?.startsWith('xstate.')) return execute(action);
    action.exec = (info, params) => {
      const result: unknown = exec.call(action, info, params);
      const creator = getCreatorName(Array.isArray(result) ? result[0] : result);
      if (creator === undefined) return;
      const { actions } = getImplementations(logic);
      const name = Object.keys(actions).find((key) => actions[key] === exec);
      onReturned({ machineId: logic.id, name, eventType: info.event.type, creator });
    };
    execute(action);
  };
}

function getCreatorName(value: unknown): string | undefined {
  if (typeof value !== 'function' || !('resolve' in value)) return undefined;
  const { type, chartName } = value as { type?: string; chartName?: string };
  return chartName ?? type?.replace('xstate.', '');
}
