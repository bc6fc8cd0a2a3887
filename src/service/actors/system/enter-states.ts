import {
  type AnyEventObject,
  type MachineContext,
  type ProvidedActor,
  type AnyMachineSnapshot,
  type AnyStateNode,
  raise,
  spawnChild,
} from 'xstate';
import { forceTransitions } from '../../../node/xstate/force-transitions.ts';
import { getActiveStateNodes } from '../../../node/xstate/internals.ts';
import type { SystemActor } from './system-actor.ts';

/**
 * The work that remains for one actor after its snapshot is migrated. States are identified by
 * dotted paths.
 */
export interface PendingStateEntry {
  /** The states that the actor has already entered. Their entry actions must not run again. */
  enteredStates: ReadonlySet<string>;
  /** The completed states whose done event has not been raised yet. */
  done: readonly string[];
}

/**
 * Enters the states that a migration added, which runs their entry actions and starts their
 * invocations and timers. Then takes any enabled eventless transitions.
 */
export function enterStates(actor: SystemActor, { enteredStates, done }: PendingStateEntry): void {
  const snapshot = actor.getSnapshot() as AnyMachineSnapshot;
  const nodes = getActiveStateNodes(snapshot).toSorted((a, b) => a.order - b.order);
  const isEntered = (node: AnyStateNode) => enteredStates.has(node.path.join('.'));
  const containsEnteredState = (node: AnyStateNode) =>
    nodes.some(
      (descendant) =>
        isEntered(descendant) && node.path.every((key, index) => descendant.path[index] === key),
    );
  // XState can enter a child of a compound state, but it cannot enter one parallel region alone or
  // an ancestor of active states. Those states are marked active, and their entry actions are run
  // explicitly.
  const entered = new Set<AnyStateNode>();
  const active = new Set<AnyStateNode>();
  for (const node of nodes) {
    const { parent } = node;
    if (parent && !active.has(parent)) continue;
    if (parent?.type === 'compound' && !containsEnteredState(node)) entered.add(node);
    else active.add(node);
  }
  const entryActions = [...active].filter((node) => !isEntered(node)).flatMap(getEntryActions);
  const doneActions = nodes
    .filter(({ path, parent }) => parent && done.includes(path.join('.')))
    .map((node) => raiseDoneEvent(node, nodes));
  const finalNode = done.includes('') ? nodes.findLast(({ type }) => type === 'final') : undefined;
  const transitions = [
    { source: snapshot.machine.root, actions: [...entryActions, ...doneActions] },
    ...Array.from(entered, (node) => {
      const parent = node.parent as AnyStateNode;
      return { source: parent, target: [node], actions: parent.initial.actions };
    }),
  ];
  forceTransitions(actor, [...active], transitions, finalNode);
}

/** Returns the entry actions of a state, plus actions that start its invocations. */
function getEntryActions({ entry, invoke, machine }: AnyStateNode) {
  const children = invoke.map(({ src, ...options }) =>
    spawnChild<MachineContext, AnyEventObject, undefined, AnyEventObject, ProvidedActor>(src, {
      ...options,
      syncSnapshot: !!options.onSnapshot,
    } as object),
  );
  // `sendTo` actions run last, because they may target the invoked children.
  const isSendTo = (action: unknown) => {
    const name = typeof action === 'string' ? action : (action as { type: string }).type;
    const { type } = (machine.implementations.actions[name] ?? action) as { type?: string };
    return type === 'xstate.sendTo';
  };
  return [...entry.filter((action) => !isSendTo(action)), ...children, ...entry.filter(isSendTo)];
}

/** Returns an action that raises the done event of a state. */
function raiseDoneEvent(node: AnyStateNode, active: readonly AnyStateNode[]) {
  const { output } = active.find(({ parent, type }) => parent === node && type === 'final') ?? {};
  return raise((args) => ({
    type: `xstate.done.state.${node.id}`,
    output: typeof output === 'function' ? (output as (args: object) => unknown)(args) : output,
  }));
}
