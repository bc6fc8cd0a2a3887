import type { AnyActor, AnyMachineSnapshot, AnyStateMachine, AnyStateNode } from 'xstate';
import { deliverEvent, toInternals } from './actor-internals.ts';

/** A synthetic transition that isn't defined in the machine. */
export interface ForcedTransition {
  source: AnyStateNode;
  target?: readonly AnyStateNode[];
}

const FORCED_EVENT_TYPE = 'maelstate.enter';

/** The parent of all temporary states. It is outside every machine, so entering its children exits nothing. */
const TEMPORARY_PARENT = { states: {}, tags: [] } as unknown as AnyStateNode;

/**
 * Returns a transition into a temporary state, which belongs to no machine and lasts for one step.
 *
 * XState can't enter one region of an active state, or an ancestor of active states. It can enter a
 * temporary state with the same actions and invocations, which it sorts among the real states by
 * `order`. A temporary state whose type is `final` completes the machine.
 */
export function enterTemporaryState(
  fields: Pick<AnyStateNode, 'order'> &
    Partial<Record<'entry' | 'invoke' | 'initial' | 'type' | 'id' | 'output', unknown>>,
): ForcedTransition {
  const empty = { ...TEMPORARY_PARENT, entry: [], exit: [], invoke: [], initial: { actions: [] } };
  const state = { ...empty, ...fields, parent: TEMPORARY_PARENT } as unknown as AnyStateNode;
  return { source: TEMPORARY_PARENT, target: [state] };
}

/**
 * Forces a running machine to take synthetic transitions, followed by any enabled eventless
 * transitions. The machine, which other actors share, isn't modified.
 *
 * @param activeNodes The states that count as active before the transitions.
 */
export function forceTransitions(
  actor: AnyActor,
  activeNodes: readonly AnyStateNode[],
  transitions: readonly ForcedTransition[],
): void {
  const internals = toInternals(actor);
  const { machine }: AnyMachineSnapshot = internals._snapshot;
  const forced = transitions.map((transition) => ({
    ...transition,
    actions: [],
    reenter: false,
    eventType: FORCED_EVENT_TYPE,
  }));
  // XState gets transitions from the snapshot's machine, and the fast interpreter leaves a snapshot
  // of another machine to XState.
  const getTransitionData: (
    ...args: Parameters<AnyStateMachine['getTransitionData']>
  ) => unknown = (current, event) =>
    event.type === FORCED_EVENT_TYPE ? forced : machine.getTransitionData(current, event);
  internals._snapshot = {
    ...internals._snapshot,
    machine: Object.create(machine, { getTransitionData: { value: getTransitionData } }),
    _nodes: activeNodes,
  };
  deliverEvent(actor, { type: FORCED_EVENT_TYPE });
  const snapshot: AnyMachineSnapshot = internals._snapshot;
  snapshot.machine = machine;
  snapshot._nodes = snapshot._nodes.filter(({ parent }) => parent !== TEMPORARY_PARENT);
}
