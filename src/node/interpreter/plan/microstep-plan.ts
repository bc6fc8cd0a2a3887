import { type AnyStateNode, spawnChild, stopChild } from 'xstate';
import {
  EntrySet,
  computeExitSet,
  HistoryReader,
  removeConflictingTransitions,
} from './exit-and-entry.ts';
import { getHistoryNodes, isAtomicStateNode, isDescendant, isInFinalState } from './tree.ts';
import type { Action, Snapshot, Transition } from '../../xstate/interpreter-internals.ts';

type HistoryValue = Snapshot['historyValue'];

/** The effects of entering one state. */
interface StateEntryPlan {
  actions: Action[];
  /** The IDs of the actors that the state invokes. */
  invokes: string[];
  completion: Completion | undefined;
}

/** The states that complete when a final state is entered. */
export interface Completion {
  state: AnyStateNode;
  /** The parent, if it is a compound state. Its done event carries the final state's output. */
  parent: AnyStateNode | undefined;
  /** The parallel ancestors whose regions are now all complete, innermost first. */
  parallels: AnyStateNode[];
  /** The outermost completed state. Only set if the whole machine is done. */
  root: AnyStateNode | undefined;
}

/** The effects of a microstep, in order. */
interface MicrostepPlan {
  /** The exit actions, followed by the transition actions. */
  actions: Action[];
  entries: StateEntryPlan[];
  /** The exit actions of the remaining active states, which run if the machine is done. */
  lastActions: Action[];
  /**
   * The resulting active states, and the new history value if it changed. `undefined` if neither
   * changed.
   */
  outcome: { nodes: AnyStateNode[]; historyValue: HistoryValue | undefined } | undefined;
  /** Whether the microstep reads or writes history, in which case it can't be cached. */
  dependsOnHistory: boolean;
}

/**
 * Computes the actions and resulting states of an SCXML microstep without executing anything.
 *
 * @param nodes The active state nodes.
 */
export function planMicrostep(
  transitions: readonly Transition[],
  nodes: readonly AnyStateNode[],
  historyValue: HistoryValue,
): MicrostepPlan {
  const historyReader = new HistoryReader(historyValue);
  const active = new Set(nodes);
  const taken = removeConflictingTransitions(transitions, active, historyReader);
  const exited = [...computeExitSet(taken, active, historyReader)].toSorted(
    (a, b) => b.order - a.order,
  );
  const historyEntries = computeHistoryEntries(exited, active);
  const exitActions = exited.flatMap((node) => [
    ...(node.exit as Action[]),
    ...node.invoke.map(({ id }) => stopChild(id) as Action),
  ]);
  for (const node of exited) active.delete(node);

  const historyAfter =
    historyEntries.length > 0
      ? { ...historyValue, ...Object.fromEntries(historyEntries) }
      : historyValue;
  const nextHistoryReader = new HistoryReader(historyAfter);
  const { entered, statesForDefaultEntry } = new EntrySet(taken, nextHistoryReader);
  const completed = new Set<AnyStateNode>();
  const entries = [...entered]
    .toSorted((a, b) => a.order - b.order)
    .map((node) => {
      active.add(node);
      return planStateEntry(node, statesForDefaultEntry.has(node), active, completed);
    });
  const nextNodes = [...active];
  const isMachineDone = entries.some(({ completion }) => completion?.root);
  if (isMachineDone) nextNodes.sort((a, b) => b.order - a.order);

  const isUnchanged =
    historyEntries.length === 0 &&
    nextNodes.length === nodes.length &&
    nodes.every((node) => active.has(node));
  return {
    actions: [...exitActions, ...taken.flatMap(({ actions }) => actions)],
    entries,
    lastActions: isMachineDone ? nextNodes.flatMap(({ exit }) => exit as Action[]) : [],
    outcome: isUnchanged
      ? undefined
      : { nodes: nextNodes, historyValue: historyEntries.length > 0 ? historyAfter : undefined },
    dependsOnHistory:
      historyReader.wasRead || nextHistoryReader.wasRead || historyEntries.length > 0,
  };
}

/**
 * Returns the history to record for the exited states, as pairs of history state ID and state
 * nodes.
 */
function computeHistoryEntries(
  exited: readonly AnyStateNode[],
  active: ReadonlySet<AnyStateNode>,
): [string, AnyStateNode[]][] {
  return exited.flatMap((node) =>
    getHistoryNodes(node).map(({ id, history }): [string, AnyStateNode[]] => {
      const isRecorded = (other: AnyStateNode) =>
        history === 'deep'
          ? isAtomicStateNode(other) && isDescendant(other, node)
          : other.parent === node;
      return [id, [...active].filter(isRecorded)];
    }),
  );
}

function planStateEntry(
  node: AnyStateNode,
  isDefaultEntry: boolean,
  active: ReadonlySet<AnyStateNode>,
  completed: Set<AnyStateNode>,
): StateEntryPlan {
  const spawns = node.invoke.map((invoke) => {
    const options = { ...invoke, syncSnapshot: Boolean(invoke.onSnapshot) };
    return (spawnChild as (src: unknown, options: object) => unknown)(
      invoke.src,
      options,
    ) as Action;
  });
  const initial = isDefaultEntry ? (node.initial.actions as Action[]) : [];
  return {
    actions: [...(node.entry as Action[]), ...spawns, ...initial],
    invokes: node.invoke.map(({ id }) => id),
    completion: node.type === 'final' ? computeCompletion(node, active, completed) : undefined,
  };
}

/**
 * Returns the ancestors that complete when a final state is entered.
 *
 * @param completed The parallel states already completed in this microstep. This function adds to
 *   the set.
 */
function computeCompletion(
  state: AnyStateNode,
  active: ReadonlySet<AnyStateNode>,
  completed: Set<AnyStateNode>,
): Completion {
  const { parent } = state;
  const parallels: AnyStateNode[] = [];
  let ancestor = parent?.type === 'parallel' ? parent : parent?.parent;
  let root = ancestor ?? state;
  while (
    ancestor?.type === 'parallel' &&
    !completed.has(ancestor) &&
    isInFinalState(ancestor, active)
  ) {
    completed.add(ancestor);
    parallels.push(ancestor);
    root = ancestor;
    ancestor = ancestor.parent;
  }
  return {
    state,
    parent: parent?.type === 'compound' ? parent : undefined,
    parallels,
    root: ancestor ? undefined : root,
  };
}
