import type { AnyStateMachine, AnyStateNode, AnyTransitionDefinition } from 'xstate';
import { toEscapedName } from './paths.ts';
import {
  type BuiltinActionFields,
  type CompositeGuardFields,
  isStateMachine,
} from '../xstate/internals.ts';

/** A section of `setup()`. */
export type ImplementationKind = 'actions' | 'guards' | 'delays' | 'actors';

/** One use of an action, a guard, a delay, or actor logic in a machine. */
export interface MachinePart {
  kind: ImplementationKind;
  state: AnyStateNode;
  /** The name in `setup()`, or `undefined` for inline code. */
  name: string | undefined;
  /** `undefined` if `setup()` doesn't define the name. */
  implementation: unknown;
}

/** Returns a state and its descendants in document order. */
export function listStates(state: AnyStateNode): AnyStateNode[] {
  return [state, ...Object.values<AnyStateNode>(state.states).flatMap(listStates)];
}

/** Resolves an `#id`, or a path relative to a state, as XState resolves a history state's `target`. */
export function getStateNodeByPath({ id, machine }: AnyStateNode, path: string): AnyStateNode {
  return machine.getStateNodeById(path.startsWith('#') ? path : `#${toEscapedName([id])}.${path}`);
}

/**
 * Returns a state's `on`, `onDone`, `invoke`, `after`, and `always` transitions. The root also has
 * every `route`. Stored digests and history entries depend on the contents and order of this list.
 */
export function listTransitions({ transitions, always }: AnyStateNode): AnyTransitionDefinition[] {
  return [...transitions.values(), always ?? []].flat();
}

/**
 * Returns every action, guard, delay, and actor that a machine's states use, including the arguments
 * of built-in actions and guards. It can't see inside a function, such as an `enqueueActions` callback.
 */
export function listParts(machine: AnyStateMachine): MachinePart[] {
  const parts: MachinePart[] = [];
  for (const state of listStates(machine.root)) {
    for (const action of listActions(state)) addPart(parts, 'actions', action, state);
    for (const { guard } of listTransitions(state)) addPart(parts, 'guards', guard, state);
    for (const { src } of [state.config.invoke ?? []].flat()) addPart(parts, 'actors', src, state);
  }
  return parts;
}

/** Returns the items in all action lists of a state and its transitions. */
export function listActions(state: AnyStateNode): unknown[] {
  return [
    state.entry, // Includes a delayed `raise` for each `after`.
    // `state.initial` would throw for an invalid target, which XState reports only on entry.
    Object(state.config.initial).actions ?? [],
    ...listTransitions(state).map(({ actions }) => actions),
    state.exit,
  ].flat();
}

/** @param outer the implementations that enclose the reference, because a guard can name itself */
function addPart(
  parts: MachinePart[],
  kind: ImplementationKind,
  reference: unknown,
  state: AnyStateNode,
  outer: readonly unknown[] = [],
): void {
  if (!reference) return;
  const hasParams = typeof reference === 'object' && kind !== 'actors';
  const type = hasParams ? (reference as { type?: unknown }).type : reference;
  const name = typeof type === 'string' ? type : undefined;
  const named = state.machine.implementations[kind];
  // Once a machine has run, reading an unknown delay returns a stand-in. See `checkEnqueueCalls`.
  const implementation = name === undefined ? reference : name in named ? named[name] : undefined;
  if (outer.includes(implementation)) return;
  parts.push({ kind, state, name, implementation });
  for (const [argumentKind, argument] of listArguments(kind, implementation))
    addPart(parts, argumentKind, argument, state, [...outer, implementation]);
}

function listArguments(kind: ImplementationKind, code: unknown): [ImplementationKind, unknown][] {
  if (kind === 'guards') {
    // A guard in `setup()` can be a reference to another guard.
    const operands = typeof code === 'function' ? (code as CompositeGuardFields).guards : [code];
    return (operands ?? []).map((operand) => ['guards', operand]);
  }
  if (kind !== 'actions' || !('resolve' in Object(code))) return [];
  const { delay, src } = code as BuiltinActionFields;
  return [
    ['delays', delay],
    ['actors', src],
  ];
}

/** Returns a machine and every machine that it declares in `setup()`, invokes, or spawns, recursively. */
export function listMachines(root: AnyStateMachine, getParts = listParts): AnyStateMachine[] {
  const found = new Set<AnyStateMachine>();
  const visit = (logic: unknown) => {
    if (!isStateMachine(logic) || found.has(logic)) return;
    found.add(logic);
    Object.values(logic.implementations.actors).forEach(visit);
    for (const { implementation } of getParts(logic)) visit(implementation);
  };
  visit(root);
  return [...found];
}
