import { type EventId, NO_MESSAGES } from '../model/ids.ts';
import { changesNothing, type TraceStep } from '../model/node-transition.ts';
import type { TransitionFunction } from '../model/transition-function.ts';
import { type ClusterState, getNetwork, getNodeStates, setNetwork } from './cluster-state.ts';
import type { NetworkModel } from './network-model.ts';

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
    const transitions = this.#transitions;
    const states = getNodeStates(start).slice();
    const waiting = [...this.#networks.getMessages(getNetwork(start))];
    const deliveries: { event: EventId; replies?: number[] }[] = [];
    for (const { event, kind } of steps) {
      deliveries.push(...this.#appendReplies(waiting, states), { event });
      const position = waiting.indexOf(event);
      if (position !== -1 && kind !== 'duplicate') waiting.splice(position, 1);
      const node = transitions.events.getTargetNode(event);
      const { next, sent } = transitions.getTransition(states[node]!, event);
      states[node] = next;
      waiting.push(...transitions.events.messageLists.getTuple(sent));
    }
    const needed = new Set<number>();
    const neededDeliveries = deliveries.toReversed().filter(({ event, replies }) => {
      if (replies?.filter((reply) => needed.delete(reply)).length === 0) return false;
      return needed.add(event);
    });
    return this.#markDuplicates(
      neededDeliveries.toReversed().map(({ event }) => event),
      start,
    );
  }

  /**
   * Converts events to trace steps. If a message is delivered more often than it was sent, marks an
   * earlier delivery as duplicated.
   */
  #markDuplicates(events: readonly EventId[], start: ClusterState): TraceStep[] {
    const transitions = this.#transitions;
    const states = getNodeStates(start).slice();
    const waiting = [...this.#networks.getMessages(getNetwork(start))];
    const steps = events.map((event): TraceStep => ({ event, kind: 'normal' }));
    for (const [index, { event }] of steps.entries()) {
      const position = waiting.indexOf(event);
      if (position !== -1) waiting.splice(position, 1);
      else if (transitions.events.isFromNode(event)) {
        const earlier = steps.slice(0, index).findLast((step) => step.event === event);
        if (earlier) earlier.kind = 'duplicate';
      }
      const node = transitions.events.getTargetNode(event);
      const { next, sent } = transitions.getTransition(states[node]!, event);
      states[node] = next;
      waiting.push(...transitions.events.messageLists.getTuple(sent));
    }
    return steps;
  }

  /**
   * Appends to `waiting` every reply that a node sends without changing its state.
   *
   * @returns the messages that triggered new replies, each with those replies
   */
  #appendReplies(waiting: EventId[], states: Int32Array): { event: EventId; replies: number[] }[] {
    const transitions = this.#transitions;
    const triggers: { event: EventId; replies: number[] }[] = [];
    const inFlightClasses = new Set(
      waiting.map((message) => transitions.equivalence.getMessageClass(message)),
    );
    // The loop also visits appended replies, because they can trigger further replies.
    for (const event of waiting) {
      const state = states[transitions.events.getTargetNode(event)]!;
      const transition = transitions.getTransition(state, event);
      if (transition.sent === NO_MESSAGES || !changesNothing(transition, state)) continue;
      const replies = transitions.events.messageLists
        .appendTo([], transition.sent)
        .filter(
          (message) => !inFlightClasses.has(transitions.equivalence.getMessageClass(message)),
        );
      if (replies.length > 0) triggers.push({ event, replies });
      waiting.push(...replies);
      for (const message of replies)
        inFlightClasses.add(transitions.equivalence.getMessageClass(message));
    }
    return triggers;
  }
}
