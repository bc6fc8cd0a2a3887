import { type EventId, NO_MESSAGES } from '../model/ids.ts';
import { changesNothing, type TraceStep } from '../model/node-transition.ts';
import type { TransitionFunction } from '../model/transition-function.ts';
import { type ClusterState, getNetwork, getNodeStates, setNetwork } from './cluster-state.ts';
import type { NetworkModel } from './network-model.ts';

/** A delivery that isn't a step of the search, because its only effect is its replies. */
interface AutomaticDelivery {
  event: EventId;
  replies: EventId[];
}

/**
 * The reduction for stubborn links, which retransmit a message until it has an effect. If a
 * delivery leaves the receiver unchanged, the receiver's replies are added to the network
 * automatically, without a separate step. For two Raft elections, this reduces the number of states
 * by a factor of about 100.
 */
export class StubbornLinks {
  readonly #transitions: TransitionFunction;
  readonly #networks: NetworkModel;

  constructor(transitions: TransitionFunction, networks: NetworkModel) {
    this.#transitions = transitions;
    this.#networks = networks;
  }

  /** Adds all automatic replies to a state, in place. */
  addAutomaticReplies(cluster: ClusterState): void {
    const waiting = this.#networks.copyMessages(getNetwork(cluster));
    const hasReplies = this.#appendReplies(waiting, cluster).length > 0;
    if (hasReplies) setNetwork(cluster, this.#networks.intern(waiting));
  }

  /** Completes a trace by inserting the deliveries whose automatic replies the trace uses. */
  completeTrace(steps: readonly TraceStep[], start: ClusterState): TraceStep[] {
    const states = getNodeStates(start).slice();
    const waiting = this.#networks.copyMessages(getNetwork(start));
    const candidates: (TraceStep | AutomaticDelivery)[] = [];
    for (const step of steps) {
      candidates.push(...this.#appendReplies(waiting, states), step);
      this.#applyStep(states, waiting, step);
    }
    return this.#markDuplicates(selectNeededEvents(candidates), start);
  }

  /**
   * Converts events to trace steps. If a message is delivered more often than it was sent, marks an
   * earlier delivery as duplicated.
   */
  #markDuplicates(events: readonly EventId[], start: ClusterState): TraceStep[] {
    const states = getNodeStates(start).slice();
    const waiting = this.#networks.copyMessages(getNetwork(start));
    const steps: TraceStep[] = [];
    for (const event of events) {
      if (this.#transitions.events.isFromNode(event) && !waiting.includes(event)) {
        const earlier = steps.findLast((step) => step.event === event);
        if (earlier) earlier.kind = 'duplicate';
      }
      const step: TraceStep = { event, kind: 'normal' };
      steps.push(step);
      this.#applyStep(states, waiting, step);
    }
    return steps;
  }

  /** Updates the node states and the messages in flight, in place. */
  #applyStep(states: Int32Array, waiting: EventId[], { event, kind }: TraceStep): void {
    const { events } = this.#transitions;
    const position = waiting.indexOf(event);
    if (position !== -1 && kind !== 'duplicate') waiting.splice(position, 1);
    const node = events.getTargetNode(event);
    const { next, sent } = this.#transitions.getTransition(states[node]!, event);
    states[node] = next;
    events.messageLists.appendTo(waiting, sent);
  }

  /**
   * Appends to `waiting` every reply that a node sends without changing its state.
   *
   * @returns the deliveries that triggered new replies
   */
  #appendReplies(waiting: EventId[], states: Int32Array): AutomaticDelivery[] {
    const { events, equivalence } = this.#transitions;
    const deliveries: AutomaticDelivery[] = [];
    const inFlightClasses = new Set(waiting.map((message) => equivalence.getMessageClass(message)));
    // The loop also visits appended replies, because they can trigger further replies.
    for (const event of waiting) {
      const state = states[events.getTargetNode(event)]!;
      const transition = this.#transitions.getTransition(state, event);
      if (transition.sent === NO_MESSAGES || !changesNothing(transition, state)) continue;
      const replies = events.messageLists
        .appendTo([], transition.sent)
        .filter((message) => !inFlightClasses.has(equivalence.getMessageClass(message)));
      if (replies.length > 0) deliveries.push({ event, replies });
      waiting.push(...replies);
      for (const message of replies) inFlightClasses.add(equivalence.getMessageClass(message));
    }
    return deliveries;
  }
}

/** Returns the events of all steps, and of the automatic deliveries that a later event depends on. */
function selectNeededEvents(candidates: readonly (TraceStep | AutomaticDelivery)[]): EventId[] {
  const selected: EventId[] = [];
  // The selected events that no selected automatic delivery has sent.
  const needed = new Set<EventId>();
  for (const candidate of candidates.toReversed()) {
    if ('replies' in candidate) {
      if (!candidate.replies.some((reply) => needed.has(reply))) continue;
      for (const reply of candidate.replies) needed.delete(reply);
    }
    needed.add(candidate.event);
    selected.push(candidate.event);
  }
  return selected.toReversed();
}
