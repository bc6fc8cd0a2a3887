import type { AnyStateNode } from 'xstate';
import { getStateNodeByPath } from '../../statechart/walk.ts';
import type { Transition } from '../../xstate/interpreter-internals.ts';
import { getProperAncestors, getChildStateNodes, isDescendant, isHistoryNode } from './tree.ts';

/**
 * Wraps a snapshot's history value and records whether it was read. A microstep that reads history
 * can't be cached.
 */
export class HistoryReader {
  wasRead = false;
  readonly #value: Readonly<Record<string, readonly AnyStateNode[]>>;

  constructor(value: Readonly<Record<string, readonly AnyStateNode[]>>) {
    this.#value = value;
  }

  /** Returns the states recorded for a history state, or `undefined` if there are none yet. */
  get({ id }: AnyStateNode): readonly AnyStateNode[] | undefined {
    this.wasRead = true;
    return this.#value[id];
  }
}

type Targets = Pick<Transition, 'target'>;

/** Returns the targets of a history state that has no recorded history yet. */
function resolveHistoryDefaultTransition(history: AnyStateNode): Targets {
  const parent = history.parent as AnyStateNode;
  const configured = history.config.target as string | string[] | undefined;
  if (configured === undefined || configured === '') {
    return parent.type === 'parallel' ? { target: [parent] } : (parent.initial as Targets);
  }
  const targets = Array.isArray(configured) ? configured : [configured];
  return { target: targets.map((target) => getStateNodeByPath(parent, target)) };
}

/**
 * Returns a transition's targets with history states resolved (`getEffectiveTargetStates` in
 * SCXML).
 */
function getEffectiveTargetStates(
  { target }: Targets,
  historyReader: HistoryReader,
): AnyStateNode[] {
  const targets = new Set<AnyStateNode>();
  for (const node of target ?? []) {
    const resolved = isHistoryNode(node)
      ? (historyReader.get(node) ??
        getEffectiveTargetStates(resolveHistoryDefaultTransition(node), historyReader))
      : [node];
    for (const state of resolved) targets.add(state);
  }
  return [...targets];
}

/**
 * Returns the state that contains all states that a transition exits or enters
 * (`getTransitionDomain` in SCXML), or `undefined` if the transition reenters the root.
 */
function getTransitionDomain(
  transition: Transition,
  historyReader: HistoryReader,
): AnyStateNode | undefined {
  const { source, reenter } = transition;
  const targets = getEffectiveTargetStates(transition, historyReader);
  const isInside = (target: AnyStateNode) => target === source || isDescendant(target, source);
  if (!reenter && targets.every(isInside)) return source;
  const nodes = [...targets, source];
  const common = getProperAncestors(nodes[0] as AnyStateNode, undefined).find((ancestor) =>
    nodes.slice(1).every((node) => isDescendant(node, ancestor)),
  );
  if (common) return common;
  return reenter ? undefined : source.machine.root;
}

/** Returns the states that the transitions exit (`computeExitSet` in SCXML). */
export function computeExitSet(
  transitions: readonly Transition[],
  active: ReadonlySet<AnyStateNode>,
  historyReader: HistoryReader,
): Set<AnyStateNode> {
  const exited = new Set<AnyStateNode>();
  for (const transition of transitions) {
    if (!transition.target?.length) continue;
    const domain = getTransitionDomain(transition, historyReader);
    if (domain && transition.reenter && transition.source === domain) exited.add(domain);
    for (const node of active) if (isDescendant(node, domain)) exited.add(node);
  }
  return exited;
}

/**
 * Removes conflicting transitions, as in SCXML. Two transitions conflict if their exit sets
 * overlap. A descendant's transition takes priority over an ancestor's. Otherwise, the earlier
 * transition wins.
 */
export function removeConflictingTransitions(
  enabled: readonly Transition[],
  active: ReadonlySet<AnyStateNode>,
  historyReader: HistoryReader,
): Transition[] {
  const filtered = new Set<Transition>();
  for (const candidate of enabled) {
    const exited = computeExitSet([candidate], active, historyReader);
    const conflicts = [...filtered].filter((other) =>
      [...computeExitSet([other], active, historyReader)].some((node) => exited.has(node)),
    );
    const preemptingIndex = conflicts.findIndex(
      (conflict) => !isDescendant(candidate.source, conflict.source),
    );
    if (preemptingIndex !== -1) continue;
    for (const conflict of conflicts) filtered.delete(conflict);
    filtered.add(candidate);
  }
  return [...filtered];
}

/**
 * Computes the states that transitions enter (`computeEntrySet` in
 * https://www.w3.org/TR/scxml/#AlgorithmforSCXMLInterpretation). Where XState deviates from SCXML,
 * this class follows XState.
 */
export class EntrySet {
  readonly entered = new Set<AnyStateNode>();
  /** The states whose `initial` transition actions must run. */
  readonly statesForDefaultEntry = new Set<AnyStateNode>();
  readonly #historyReader: HistoryReader;

  constructor(transitions: readonly Transition[], historyReader: HistoryReader) {
    this.#historyReader = historyReader;
    for (const transition of transitions) this.#addTargets(transition);
  }

  #addTargets(transition: Transition): void {
    const { source, reenter } = transition;
    const domain = getTransitionDomain(transition, this.#historyReader);
    for (const target of transition.target ?? []) {
      const isEntered = source !== target || source !== domain || reenter;
      if (!isHistoryNode(target) && isEntered) this.#addDefaultEntry(target);
      this.#addDescendants(target);
    }
    const limit = !source.parent && reenter ? undefined : domain;
    for (const target of getEffectiveTargetStates(transition, this.#historyReader)) {
      const ancestors = getProperAncestors(target, domain);
      if (domain?.type === 'parallel') ancestors.push(domain);
      this.#addAncestors(ancestors, limit);
    }
  }

  #addDefaultEntry(node: AnyStateNode): void {
    this.entered.add(node);
    this.statesForDefaultEntry.add(node);
  }

  #addDescendants(node: AnyStateNode): void {
    if (isHistoryNode(node)) this.#addHistoryStates(node);
    else if (node.type === 'compound') this.#addInitial(node);
    else if (node.type === 'parallel') this.#addRegions(node, true);
  }

  #addHistoryStates(history: AnyStateNode): void {
    const parent = history.parent as AnyStateNode;
    const historyStates = this.#historyReader.get(history);
    const historyTransition = historyStates
      ? { target: historyStates }
      : resolveHistoryDefaultTransition(history);
    if (historyTransition === parent.initial) this.statesForDefaultEntry.add(parent);
    for (const node of historyTransition.target ?? []) {
      this.entered.add(node);
      this.#addDescendants(node);
    }
    for (const node of historyTransition.target ?? [])
      this.#addAncestors(getProperAncestors(node, parent));
  }

  #addInitial(node: AnyStateNode): void {
    const [initial] = node.initial.target as unknown as [AnyStateNode];
    if (!isHistoryNode(initial)) this.#addDefaultEntry(initial);
    this.#addDescendants(initial);
    this.#addAncestors(getProperAncestors(initial, node));
  }

  #addRegions(node: AnyStateNode, byDefault: boolean): void {
    for (const child of getChildStateNodes(node)) {
      if ([...this.entered].some((other) => isDescendant(other, child))) continue;
      this.entered.add(child);
      if (byDefault) this.statesForDefaultEntry.add(child);
      this.#addDescendants(child);
    }
  }

  #addAncestors(ancestors: readonly AnyStateNode[], limit?: AnyStateNode): void {
    for (const ancestor of ancestors) {
      if (!limit || isDescendant(ancestor, limit)) this.entered.add(ancestor);
      if (ancestor.type === 'parallel') this.#addRegions(ancestor, false);
    }
  }
}
