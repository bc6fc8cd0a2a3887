import { hash } from 'node:crypto';
import type { AnyStateMachine, AnyStateNode } from 'xstate';
import { getStateNodesById } from '../../../node/xstate/internals.ts';
import { collectSourceCode } from './machine-outline.ts';

/**
 * Returns a digest of the code that can determine the events that actors exchange.
 *
 * It omits `migrate` and `renamed`, so that adding them for a rollback does not make an old
 * definition look new. It also omits the values that often differ between processes of one
 * deployment: delays, a literal context, literal inputs, and the literal parameters of custom actions.
 *
 * @param machines the root machine and all child machines
 */
export function getDefinitionDigest(machines: Iterable<AnyStateMachine>): string {
  const parts = Array.from(machines, (machine) => {
    const { actions, actors, guards } = machine.implementations;
    return [
      machine.version,
      collectSourceCode([keepFunction(machine.config.context), actions, actors, guards]),
      Array.from(getStateNodesById(machine).values(), (state) => describeState(state, actions)),
    ];
  });
  return hash('sha256', JSON.stringify(parts), 'base64url');
}

const keepFunction = (value: unknown) => (typeof value === 'function' ? value : undefined);

function describeState(
  state: AnyStateNode,
  namedActions: Record<string, object | undefined>,
): unknown[] {
  const describeAction = (action: any) => {
    if (typeof action !== 'object') return action;
    const isBuiltIn = 'resolve' in (namedActions[action.type] ?? {});
    return [action.type, isBuiltIn ? action.params : keepFunction(action.params)];
  };
  const describeActions = (actions: unknown) =>
    collectSourceCode([actions ?? []].flat().map(describeAction));
  const transitions = [...state.transitions.values(), state.always ?? []].flat();
  const { entry, exit, invoke } = state.config;
  return [
    state.id,
    state.type,
    state.type === 'compound' && state.initial.target[0]?.key,
    describeActions(entry),
    describeActions(exit),
    [invoke ?? []].flat().map(({ src, input }) => collectSourceCode([src, keepFunction(input)])),
    transitions.map(({ eventType, target, guard, actions }) => [
      eventType?.startsWith('xstate.after.') ? 'after' : eventType,
      target?.map(({ id }) => id),
      collectSourceCode(guard),
      describeActions(actions),
    ]),
  ];
}
