import type { AnyActor, AnyMachineSnapshot, AnyStateMachine, AnyStateNode } from 'xstate';
import { deliverEvent, toInternals } from './actor-internals.ts';
import { getStateNodesById } from './internals.ts';

/** A synthetic transition that isn't defined in the machine. */
export interface ForcedTransition {
  source: AnyStateNode;
  target?: readonly AnyStateNode[];
  actions: readonly unknown[];
}

const FORCED_EVENT_TYPE = 'maelstate.enter';

/**
 * Forces a running machine to take synthetic transitions, followed by any enabled eventless
 * transitions. The machine, which other actors share, isn't modified.
 *
 * @param activeNodes The states that count as active before the transitions.
 * @param finalNode A final state that completes the machine. It is reentered without running its
 *   entry and exit actions.
 */
export function forceTransitions(
  actor: AnyActor,
  activeNodes: readonly AnyStateNode[],
  transitions: readonly ForcedTransition[],
  finalNode?: AnyStateNode,
): void {
  const internals = toInternals(actor);
  const snapshot: AnyMachineSnapshot = internals._snapshot;
  // Removing the actions of a state takes a copy of all states. The actor ends on that copy.
  const machine: AnyStateMachine = finalNode ? snapshot.machine.provide({}) : snapshot.machine;
  const toOwnNode = ({ id }: AnyStateNode) => getStateNodesById(machine).get(id) as AnyStateNode;
  const completion: ForcedTransition[] = [];
  if (finalNode) {
    Object.assign(toOwnNode(finalNode), { entry: [], exit: [] });
    completion.push({ source: finalNode.parent as AnyStateNode, target: [finalNode], actions: [] });
  }
  const forced = [...transitions, ...completion].map(({ source, target, actions }) => ({
    source: toOwnNode(source),
    target: target?.map(toOwnNode),
    actions,
    reenter: false,
    eventType: FORCED_EVENT_TYPE,
  }));
  // XState gets transitions from the snapshot's machine, and the fast interpreter leaves a snapshot
  // of another machine to XState.
  const getTransitionData: (
    ...args: Parameters<AnyStateMachine['getTransitionData']>
  ) => unknown = (current, event) =>
    event.type === FORCED_EVENT_TYPE ? forced : machine.getTransitionData(current, event);
  const history = Object.entries(snapshot.historyValue);
  internals._snapshot = {
    ...snapshot,
    machine: Object.create(machine, { getTransitionData: { value: getTransitionData } }),
    _nodes: activeNodes.map(toOwnNode),
    historyValue: Object.fromEntries(history.map(([id, nodes]) => [id, nodes.map(toOwnNode)])),
  };
  deliverEvent(actor, { type: FORCED_EVENT_TYPE });
  internals._snapshot.machine = machine;
}
