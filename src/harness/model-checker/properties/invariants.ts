import type { NodeView, View } from '../../../node/api/view.ts';
import type { NodeFrame } from '../../player/frame.ts';
import { clusterMilestones, type ClusterObservation } from '../../player/goals.ts';
import { describeDeadlock } from '../../stepper/deadlock.ts';
import type { LocalNodeState } from '../model/transition-function.ts';
import type { FinalReadChecker } from './model-stepper.ts';
import type { ClientHistories } from './client-histories.ts';
import { TupleInterner } from '../search/interning.ts';
import type { ClusterModel } from '../search/state-search.ts';

interface InvariantsOptions {
  model: ClusterModel & { clients: ClientHistories };
  view: View<never> | undefined;
  /** Set if the workload's history can only be checked after final reads. */
  ends: FinalReadChecker | undefined;
}

/**
 * The result of evaluating the view's `invariant` and `settled` for one combination of node views.
 */
interface ViewResult {
  problem: string | undefined;
  isSettled: boolean;
}

/**
 * Checks the invariants that every cluster state must satisfy: no node failure, the view's
 * invariant, no deadlock, and a valid client history. Results are cached.
 */
export class Invariants {
  /** For each applicable milestone, such as electing a leader, whether any state has reached it. */
  readonly achieved = new Map<string, boolean>();
  /**
   * Whether final reads are checked only after the whole state space is known. By default, each
   * state is run to completion with round-robin timers. That schedule keeps some correct protocols,
   * such as leader election, from making progress.
   */
  defersFinalReads = false;
  readonly #options: InvariantsOptions;
  #initialObservation: ClusterObservation | undefined;
  /** Interns combinations of node views. `#viewResults` holds the result for each ID. */
  readonly #views = new TupleInterner();
  readonly #viewResults: ViewResult[] = [];

  constructor(options: InvariantsOptions) {
    this.#options = options;
  }

  /**
   * Describes the violation in a cluster state, or returns `undefined`. `cluster` holds the node
   * state IDs, the network ID, and the history ID.
   */
  findViolation(cluster: Int32Array): string | undefined {
    const { model, ends } = this.#options;
    const { behaviour, clients } = model;
    for (let node = 0; node < cluster.length - 2; node++) {
      const { failure } = behaviour.states[cluster[node]!]!;
      if (failure !== undefined) return failure;
    }
    const { problem = this.#findDeadlock(cluster) } = this.#evaluateViews(cluster);
    if (problem !== undefined) return problem;
    if (!ends) return clients.findViolation(cluster.at(-1) as number);
    return this.defersFinalReads ? undefined : ends.checkAfterRecovery(cluster);
  }

  /**
   * Returns whether a cluster state is stable: no client or node is waiting, and the view's
   * `settled` holds.
   */
  isSettled(cluster: Int32Array): boolean {
    const { model, ends } = this.#options;
    const { behaviour, clients } = model;
    const isAwaited = (node: number) => {
      const { isGone, seen } = behaviour.states[cluster[node]!]!;
      return !isGone && behaviour.views[seen]!.waits !== false;
    };
    return (
      !clients.getAwaitedNodes(cluster.at(-1) as number).some(isAwaited) &&
      this.#evaluateViews(cluster).isSettled &&
      !(this.defersFinalReads && ends?.checkNow(cluster))
    );
  }

  #evaluateViews(cluster: Int32Array): ViewResult {
    const { model, view } = this.#options;
    const { states, views } = model.behaviour;
    const viewNumbers: number[] = [];
    for (let node = 0; node < cluster.length - 2; node++) {
      viewNumbers.push(states[cluster[node]!]!.seen);
    }
    const cached = this.#viewResults[this.#views.intern(viewNumbers)];
    if (cached) return cached;
    const nodes = cluster.subarray(0, -2);
    const nodeViews = Array.from(nodes, (state) => views[states[state]!.seen]!);
    this.#recordMilestones(nodeViews);
    const running = nodeViews.flatMap((seen, node) =>
      states[nodes[node]!]!.isRunning ? { ...seen, id: `n${node}` } : [],
    );
    const result = {
      problem: view?.invariant?.(running),
      isSettled: !running.some(({ waits }) => waits) && (view?.settled?.(running) ?? true),
    };
    this.#viewResults.push(result);
    return result;
  }

  /**
   * Describes a deadlock: a client or node is waiting, but no message, timer, restart, or request
   * can make progress.
   */
  #findDeadlock(cluster: Int32Array): string | undefined {
    const { model, view } = this.#options;
    const { behaviour, networks, clients } = model;
    const history = cluster.at(-1) as number;
    const nodes: LocalNodeState[] = [];
    for (let node = 0; node < cluster.length - 2; node++) {
      const state = behaviour.states[cluster[node]!]!;
      if (!state.isGone && (!state.isRunning || state.timers.length > 0)) return undefined;
      nodes.push(state);
    }
    if (nodes.some(({ isGone }, node) => !isGone && clients.asks(history, node).length > 0))
      return undefined;
    const messages = networks.getMessages(cluster.at(-2) as number);
    const isIdle = (message: number) => {
      const state = cluster[behaviour.getTargetNode(message)] as number;
      const { next, answers, sent } = behaviour.getTransition(message, state);
      const areRepliesInFlight = behaviour.sent
        .getTuple(sent)
        .every((reply) => messages.includes(reply));
      return next === state && answers.length === 0 && areRepliesInFlight;
    };
    if (messages.length > 0 && !(networks.repeats && messages.every(isIdle))) return undefined;
    const awaitedNodes = clients.getAwaitedNodes(history);
    return describeDeadlock(
      nodes.flatMap(({ isGone, awaits, seen }, node) =>
        isGone
          ? []
          : {
              id: `n${node}`,
              awaits,
              view: behaviour.views[seen] as NodeView,
              isAsked: awaitedNodes.includes(node),
            },
      ),
      view?.settled,
    );
  }

  /** Records the milestones that the nodes have reached. */
  #recordMilestones(views: readonly NodeView[]): void {
    const observation: ClusterObservation = { nodes: views as readonly NodeFrame[], waiting: [] };
    const first = (this.#initialObservation ??= observation);
    for (const { name, isApplicable, isReached } of clusterMilestones) {
      if (!isApplicable(observation) || this.achieved.get(name)) continue;
      this.achieved.set(name, observation !== first && isReached(observation, first));
    }
  }
}
