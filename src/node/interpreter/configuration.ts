import type { AnyEventObject, AnyStateNode, StateValue } from 'xstate';
import { matchesDescriptor } from '../statechart/events.ts';
import { isTransitionEnabled } from './steps/guards.ts';
import type { Completion } from './plan/microstep-plan.ts';
import { getProperAncestors, isAtomicStateNode } from './plan/tree.ts';
import type { PreparedAction } from './steps/step.ts';
import type {
  Snapshot,
  Transition,
  StateNodeTransitions,
} from '../xstate/interpreter-internals.ts';

/**
 * Bounds the per-event cache. Event types such as `xstate.done.actor.<id>` contain actor IDs, so
 * their number is unbounded.
 */
const MAX_CACHED_EVENT_TYPES = 1000;

/**
 * The candidate transitions for one event type, as a tree of the active states that have
 * candidates.
 */
interface CandidateTree {
  children: readonly CandidateTree[];
  candidates: readonly Transition[];
}

/**
 * An SCXML configuration: a set of simultaneously active states. Caches the candidate transitions
 * for each event type.
 */
export class Configuration {
  readonly nodes: AnyStateNode[];
  readonly value: StateValue;
  readonly tags: Set<string>;
  readonly #emptySelection = new TransitionSelection([]);
  /** For each active atomic state, the `always` transitions of the state and its ancestors. */
  readonly #eventless: readonly (readonly Transition[])[];
  readonly #root: AnyStateNode;
  readonly #candidateTrees = new Map<string, CandidateTree | null>();

  constructor(
    nodes: AnyStateNode[],
    root: AnyStateNode,
    { value, tags }: Pick<Snapshot, 'value' | 'tags'>,
  ) {
    this.nodes = nodes;
    this.value = value as StateValue;
    this.tags = tags as Set<string>;
    this.#root = root;
    this.#eventless = nodes
      .filter(isAtomicStateNode)
      .map((node) => [node, ...getProperAncestors(node, undefined)].flatMap(getAlwaysTransitions))
      .filter((candidates) => candidates.length > 0);
  }

  /** Returns the enabled transitions for an event. */
  select(event: AnyEventObject, snapshot: Snapshot): TransitionSelection {
    let tree = this.#candidateTrees.get(event.type);
    if (tree === undefined) {
      tree = buildCandidateTree(this.#root, this.value, event.type);
      if (this.#candidateTrees.size === MAX_CACHED_EVENT_TYPES) this.#candidateTrees.clear();
      this.#candidateTrees.set(event.type, tree);
    }
    return tree
      ? selectTransitions(tree, this.#emptySelection, event, snapshot)
      : this.#emptySelection;
  }

  /**
   * Returns the enabled eventless (`always`) transitions. `event` is the most recent event, which
   * guards receive.
   */
  selectEventless(event: AnyEventObject, snapshot: Snapshot): TransitionSelection {
    let selection = this.#emptySelection;
    for (let state = 0; state < this.#eventless.length; state++) {
      const candidates = this.#eventless[state]!;
      for (let index = 0; index < candidates.length; index++) {
        const candidate = candidates[index]!;
        if (!isTransitionEnabled(candidate, event, snapshot)) continue;
        if (!selection.transitions.includes(candidate)) selection = selection.append(candidate);
        break;
      }
    }
    return selection;
  }
}

/**
 * An ordered list of enabled transitions. Lists are interned per configuration, so each list can
 * cache its microstep.
 */
export class TransitionSelection {
  readonly transitions: readonly Transition[];
  /**
   * Whether any transition has a target or actions. It is `false` for forbidden transitions such as
   * `on: { event: {} }`.
   */
  readonly hasEffect: boolean;
  /** The cached microstep. Not set if the microstep depends on history states. */
  microstep: Microstep | undefined;
  readonly #extensions = new Map<Transition, TransitionSelection>();

  constructor(transitions: readonly Transition[]) {
    this.transitions = transitions;
    this.hasEffect = transitions.some(({ target, actions }) => target || actions.length > 0);
  }

  /** Returns the interned selection that consists of this selection plus `transition`. */
  append(transition: Transition): TransitionSelection {
    let extended = this.#extensions.get(transition);
    if (!extended) {
      extended = new TransitionSelection([...this.transitions, transition]);
      this.#extensions.set(transition, extended);
    }
    return extended;
  }
}

/** A planned microstep whose actions have been resolved. See `MicrostepPlan` for the fields. */
export interface Microstep {
  steps: readonly PreparedAction[];
  entries: readonly {
    steps: readonly PreparedAction[];
    invokes: readonly string[];
    completion: Completion | undefined;
  }[];
  lastSteps: readonly PreparedAction[];
  outcome:
    | {
        configuration: Configuration;
        historyValue: Snapshot['historyValue'] | undefined;
      }
    | undefined;
}

/**
 * Appends the enabled transitions for an event to a selection. A state's own transitions are
 * considered only if none of its descendants has an enabled transition.
 */
function selectTransitions(
  { children, candidates }: CandidateTree,
  before: TransitionSelection,
  event: AnyEventObject,
  snapshot: Snapshot,
): TransitionSelection {
  let selection = before;
  for (let index = 0; index < children.length; index++)
    selection = selectTransitions(children[index]!, selection, event, snapshot);
  if (selection !== before) return selection;
  for (let index = 0; index < candidates.length; index++) {
    const candidate = candidates[index]!;
    if (isTransitionEnabled(candidate, event, snapshot)) return selection.append(candidate);
  }
  return selection;
}

/**
 * Builds the candidate tree for an event type. Returns `null` if no active state under `node` has a
 * candidate.
 */
function buildCandidateTree(
  node: AnyStateNode,
  value: StateValue,
  eventType: string,
): CandidateTree | null {
  const childValues: [string, StateValue | undefined][] =
    typeof value === 'string' ? [[value, {}]] : Object.entries(value);
  const children = childValues.flatMap(([key, childValue]) => {
    const child = node.states[key] as AnyStateNode;
    return buildCandidateTree(child, childValue ?? {}, eventType) ?? [];
  });
  const candidates = getCandidates(node, eventType);
  return children.length > 0 || candidates.length > 0 ? { children, candidates } : null;
}

/**
 * Returns a state node's candidate transitions for an event type, in priority order: exact matches
 * first, then wildcard matches from longest to shortest.
 */
function getCandidates(node: AnyStateNode, eventType: string): readonly Transition[] {
  const { transitions } = node as unknown as StateNodeTransitions;
  const wildcards = [...transitions.keys()]
    .filter((descriptor) => descriptor !== eventType && matchesDescriptor(descriptor, eventType))
    .toSorted((a, b) => b.length - a.length);
  const exact = transitions.get(eventType) ?? [];
  return [...exact, ...wildcards.flatMap((descriptor) => transitions.get(descriptor) ?? [])];
}

function getAlwaysTransitions(node: AnyStateNode): readonly Transition[] {
  return (node as unknown as StateNodeTransitions).always ?? [];
}
