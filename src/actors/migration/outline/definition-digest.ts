import { hash } from 'node:crypto';
import type { AnyStateMachine, AnyStateNode } from 'xstate';
import { listTransitions } from '../../../node/statechart/walk.ts';
import { getStateNodesById, isStateMachine } from '../../../node/xstate/internals.ts';

/**
 * Returns a digest of the code that can determine the events that actors exchange: the structure of
 * a machine and its child machines, the source of their functions, and the shape of literal events.
 *
 * It omits all other values, because a value can come from the environment, and processes that run
 * the same file must get the same digest. It also omits `migrate` and `renamed`, so that adding them
 * for a rollback does not make an old definition look new.
 *
 * Stored format: digests are compared across builds, so the text that is hashed must never change.
 */
export function getDefinitionDigest(root: AnyStateMachine): string {
  const machines = [root];
  const describeChild = (machine: AnyStateMachine) =>
    machines.includes(machine) ? machines.indexOf(machine) : machines.push(machine) - 1;
  const parts: unknown[] = [];
  // The loop also visits the child machines that it adds.
  for (const machine of machines) parts.push(describeMachine(machine, describeChild));
  return hash('sha256', JSON.stringify(parts), 'base64url');
}

type ChildDescriber = (machine: AnyStateMachine) => number;

/** The events that XState names after a delay or an actor ID. The group excludes that value. */
const GENERATED_EVENT_TYPE = /^(xstate\.(?:after|done\.actor|error\.actor|snapshot))\..*/s;

const getSource = (value: unknown) => (typeof value === 'function' ? String(value) : null);

function describeMachine(machine: AnyStateMachine, describeChild: ChildDescriber): unknown[] {
  const { actions, actors, guards } = machine.implementations;
  return [
    machine.version,
    getSource(machine.config.context),
    [actions, actors, guards].map((implementations) =>
      Object.entries(implementations).map(([name, code]) => [
        name,
        describeCode(code, describeChild),
      ]),
    ),
    Array.from(getStateNodesById(machine).values(), (state) => describeState(state, describeChild)),
  ];
}

function describeState(state: AnyStateNode, describeChild: ChildDescriber): unknown[] {
  const describeAll = (code: unknown) =>
    [code ?? []].flat().map((part) => describeCode(part, describeChild));
  const { entry, exit, invoke, output } = state.config;
  const transitions = listTransitions(state).map(({ eventType = '', target, guard, actions }) => ({
    type: eventType.replace(GENERATED_EVENT_TYPE, '$1'),
    code: JSON.stringify([target?.map(({ id }) => id), describeAll(guard), describeAll(actions)]),
  }));
  const delayed = transitions.filter(({ type }) => type === 'xstate.after');
  return [
    state.id,
    state.type,
    state.type === 'compound' && state.initial.target[0]?.key,
    describeAll(entry),
    describeAll(exit),
    getSource(output),
    [invoke ?? []].flat().map(({ src, input }) => [describeAll(src), getSource(input)]),
    transitions.filter((transition) => !delayed.includes(transition)),
    delayed.map(({ code }) => code).toSorted(), // Their order depends on the delays.
  ];
}

/** Describes an action, a guard, or actor logic, or a reference to one by name. */
function describeCode(code: any, describeChild: ChildDescriber): unknown {
  if (Object(code) !== code) return code;
  if (isStateMachine(code)) return describeChild(code);
  if ('transition' in code) return getSource(code.config ?? code.transition);
  if (typeof code === 'object') return [code.type, getSource(code.params)];
  if (!('resolve' in code || 'check' in code)) return String(code);
  // A built-in action or guard holds its arguments in properties.
  const { type = code.name, event, assignment, src, guards = [], stateValue } = code;
  return [
    type,
    getSource(event) ?? (event && [event.type, Object.keys(event)]),
    getSource(assignment) ??
      Object.entries(assignment ?? {}).map(([name, value]) => [name, getSource(value)]),
    [src, ...guards].map((part) => describeCode(part, describeChild)),
    stateValue,
    [code.to, code.collect, code.input, code.id, code.systemId, code.sendId, code.actorRef].map(
      getSource,
    ),
  ];
}
