import { type AnyStateNode, raise, type StateValue } from 'xstate';
import { toEscapedName } from '../../node/statechart/paths.ts';
import { listStates } from '../../node/statechart/walk.ts';
import {
  enterTemporaryState,
  type ForcedTransition,
  forceTransitions,
} from '../../node/xstate/force-transitions.ts';
import { getActiveStateNodes } from '../../node/xstate/internals.ts';
import type { SystemActor } from '../state/system-actor.ts';

/** The work that remains for one actor after its snapshot is migrated. `target` is a step's `value`. */
export type PendingStateEntry = AddedStates | { target: StateValue };

/** States are identified by their escaped names. */
interface AddedStates {
  /** The states that the actor has already entered. Their entry actions must not run again. */
  enteredStates: ReadonlySet<string>;
  /** The completed states whose done event has not been raised yet. */
  done: readonly string[];
}

/**
 * Enters the states that a migration added, which runs their entry actions and starts their
 * invocations and timers. Then takes any enabled eventless transitions.
 */
export function enterStates(actor: SystemActor, pending: PendingStateEntry): void {
  if ('target' in pending) return enterFromOutside(actor, pending.target);
  const { enteredStates, done } = pending;
  const snapshot = actor.getSnapshot();
  const nodes = getActiveStateNodes(snapshot).toSorted((a, b) => a.order - b.order);
  const isEntered = ({ path }: AnyStateNode) => enteredStates.has(toEscapedName(path));
  const active: AnyStateNode[] = [];
  const transitions: ForcedTransition[] = [];

  const visit = (node: AnyStateNode) => {
    const { order, entry, invoke, initial, path } = node;
    const children = nodes.filter(({ parent }) => parent === node);
    const hasNewChildren = children.length > 0 && !children.flatMap(listStates).some(isEntered);
    active.push(node);
    transitions.push(
      enterTemporaryState({
        order,
        ...(!isEntered(node) && { entry, invoke }),
        ...(hasNewChildren && { initial }),
      }),
    );
    // A transition from a state to itself enters its initial descendants.
    if (hasNewChildren) transitions.push({ source: node, target: [node] });
    else children.forEach(visit);
    if (done.includes(toEscapedName(path))) transitions.push(complete(node, children));
  };
  visit(snapshot.machine.root);
  forceTransitions(actor, active, transitions);
}

/** Enters the root and a state, as if the machine started there. No state is exited. */
function enterFromOutside(actor: SystemActor, value: StateValue): void {
  const root: AnyStateNode = actor.getSnapshot().machine.root;
  const { order, entry, invoke } = root;
  const transition = { source: root, target: listTargets(root, value) };
  forceTransitions(actor, [root], [enterTemporaryState({ order, entry, invoke }), transition]);
}

/** Returns the deepest states that a value names. */
function listTargets(node: AnyStateNode, value: StateValue = {}): AnyStateNode[] {
  const entries = Object.entries(typeof value === 'string' ? { [value]: {} } : value);
  if (entries.length === 0) return [node];
  return entries.flatMap(([key, inner]) => listTargets(node.states[key] as AnyStateNode, inner));
}

/** Returns a transition that completes a state after all of its descendants have been entered. */
function complete(node: AnyStateNode, activeChildren: readonly AnyStateNode[]): ForcedTransition {
  // Between the state's last descendant and the next state in document order.
  const order = node.order + listStates(node).length - 0.5;
  const final = node.type === 'compound' ? activeChildren[0] : undefined;
  const { id = node.id, output } = final ?? {};
  if (!node.parent) return enterTemporaryState({ order, type: 'final', id, output });
  const raiseDone = raise((args) => ({
    type: `xstate.done.state.${node.id}`,
    output: typeof output === 'function' ? (output as (args: object) => unknown)(args) : output,
  }));
  return enterTemporaryState({ order, entry: [raiseDone] });
}
