import { BaseStepper, type NodeStep } from '../../stepper/base-stepper.ts';
import { type CompletableCluster, drainGenerator, runToCompletion } from '../../player/ending.ts';
import type { EndpointId, Message } from '../../../node/wire/message.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import type { LocalNodeState } from '../model/node-transition.ts';
import type { ClientHistories } from './client-histories.ts';
import { TupleInterner } from '../search/interning.ts';
import type { ClusterModel } from '../search/state-search.ts';

/** Maximum number of deliveries per round. Remaining messages are delivered in the next round. */
const MAX_DELIVERIES = 1000;

/** The models of the nodes, the network, and the clients. */
type Model = ClusterModel & { clients: ClientHistories };

/**
 * Applies scenario steps to an interned cluster state, using cached transitions instead of live
 * nodes. A message is represented by the ID of its delivery event.
 */
class ModelStepper extends BaseStepper<number> {
  readonly nodeIds: readonly EndpointId[];
  /** Describes the first node failure, if any. */
  failure: string | undefined;
  readonly #model: Model;
  readonly #cluster: Int32Array;
  #requestCount = 0;

  /**
   * @param cluster The node state IDs, followed by the network ID, the history ID, and any other
   *   fields.
   */
  constructor(model: Model, cluster: Int32Array, nodeIds: readonly EndpointId[]) {
    super();
    this.#model = model;
    this.#cluster = cluster.slice();
    this.nodeIds = nodeIds;
    this.waiting = model.networks.copyMessages(cluster[nodeIds.length] as number);
  }

  /** The current cluster state. */
  get cluster(): Int32Array {
    this.#cluster[this.nodeIds.length] = this.#model.networks.intern(this.waiting);
    return this.#cluster;
  }

  /** Applies an event to its target node. */
  applyEvent(event: number): void {
    const { behavior, clients } = this.#model;
    const cluster = this.#cluster;
    const node = behavior.getTargetNode(event);
    const transition = behavior.getTransition(event, cluster[node] as number);
    const history = this.nodeIds.length + 1;
    cluster[node] = transition.next;
    this.failure ??= behavior.states[transition.next]!.failure;
    cluster[history] = clients.getNextHistory(cluster[history] as number, event, transition);
    this.waiting = behavior.expireReusedIds(this.waiting, transition.sent);
    behavior.sent.appendTo(this.waiting, transition.sent);
  }

  override get hasFailed(): boolean {
    return this.failure !== undefined;
  }

  /** Skips parsing for `deliver`, which runs twice for every state of the search. */
  override choose(line: string): unknown {
    return line === 'deliver' ? this.deliverAll() : super.choose(line);
  }

  override deliverAll(): boolean {
    super.deliverAll(MAX_DELIVERIES);
    this.waiting = this.#model.networks.copyMessages(this.cluster[this.nodeIds.length]!);
    return true;
  }

  /**
   * Fires the next timer of each node. The model doesn't track the remaining time of timers across
   * nodes.
   */
  protected wait(): void {
    for (const node of this.nodeIds.keys()) {
      const [timer] = this.#getNodeState(node).timers;
      if (timer !== undefined) this.applyEvent(timer);
    }
  }

  protected isRunning(id: EndpointId): boolean {
    return this.#getNodeState(parseNodeIndex(id)).isRunning;
  }

  isGone(id: EndpointId): boolean {
    return this.#getNodeState(parseNodeIndex(id)).isGone;
  }

  #getNodeState(node: number): LocalNodeState {
    return this.#model.behavior.states[this.#cluster[node] as number] as LocalNodeState;
  }

  protected getEndpoints(message: number): Message {
    return this.#model.behavior.getMessage(message);
  }

  protected ask(id: EndpointId): void {
    for (const event of this.#model.clients.getRequestEvents(
      this.#requestCount++,
      parseNodeIndex(id),
    ))
      this.applyEvent(event);
  }

  protected applyNodeStep(id: EndpointId, choice: NodeStep): void {
    this.applyEvent(this.#model.behavior.internEvent(parseNodeIndex(id), choice));
  }

  protected arrive(message: number): void {
    if (this.cut.size === 0 || !this.isCut(this.getEndpoints(message))) this.applyEvent(message);
  }

  protected lose(): void {}

  protected duplicate(message: number): void {
    this.waiting.push(message);
  }
}

const parseNodeIndex = (id: EndpointId) => Number(id.slice(1));

/**
 * Returns the initial state of a search: the cluster after setup and the given steps.
 *
 * @returns the node state IDs, the network ID, the history ID, and a fault count of zero
 * @throws UsageError if a step is invalid or the steps leave a link cut
 */
export function createInitialClusterState(
  choices: readonly string[],
  model: Model,
  nodeIds: readonly EndpointId[],
): Int32Array {
  const unstartedStates = nodeIds.map((_, node) => model.behavior.getUnstartedState(node));
  const stepper = new ModelStepper(model, Int32Array.from([...unstartedStates, 0, 0, 0]), nodeIds);
  stepper.recover();
  for (const choice of choices) stepper.choose(choice);
  if (stepper.cut.size > 0) {
    throw new UsageError(
      'Cannot start a search while the network is partitioned. End the script with a "heal" step.',
    );
  }
  return stepper.cluster;
}

/**
 * Checks the final reads of a cluster state. Each method returns a violation message, or
 * `undefined`.
 */
export interface FinalReadChecker {
  /** Checks final reads that are sent immediately. Doesn't modify `cluster`. */
  checkNow(cluster: Int32Array): string | undefined;
  /**
   * Checks final reads that are sent after the cluster has run without faults. See
   * `runToCompletion`.
   */
  checkAfterRecovery(cluster: Int32Array): string | undefined;
}

/**
 * Creates a checker for final reads. It takes cluster states that consist of the node state IDs,
 * the network ID, and the history ID.
 *
 * @param finalReadEvents The events that deliver the final reads.
 */
export function createFinalReadChecker(
  model: Model,
  nodeIds: readonly EndpointId[],
  finalReadEvents: readonly number[],
): FinalReadChecker {
  const { behavior, networks, clients } = model;
  const states = new TupleInterner();
  const outcomeCache = new Map<unknown, string | undefined>();
  const internCluster = (cluster: Int32Array): number => {
    if (!behavior.hasAbstraction) return states.intern(cluster);
    const messages = networks.getMessages(cluster.at(-2) as number);
    const [nodes, history] = [cluster.subarray(0, -2), cluster.subarray(-1)];
    return states.intern(behavior.getEquivalenceKey(nodes, messages, history, networks));
  };
  function* checkFinalOperations(cluster: Int32Array): Generator<void, string | undefined> {
    const stepper = new ModelStepper(model, cluster, nodeIds);
    for (const event of finalReadEvents) {
      if (!stepper.isGone(nodeIds[behavior.getTargetNode(event)]!)) stepper.applyEvent(event);
      yield;
    }
    return stepper.failure ?? clients.findViolation(stepper.cluster.at(-1) as number);
  }
  // This is a class because V8 is slow to create an object literal with a getter or a generator,
  // and the search needs one of these objects for every state.
  class Recovery implements CompletableCluster<string> {
    readonly #stepper: ModelStepper;

    constructor(cluster: Int32Array) {
      this.#stepper = new ModelStepper(model, cluster, nodeIds);
    }

    get state(): number {
      return internCluster(this.#stepper.cluster);
    }

    runRound(): boolean {
      return this.#stepper.runRound();
    }

    *ask(): Generator<void, string | undefined> {
      return this.#stepper.failure ?? (yield* checkFinalOperations(this.#stepper.cluster));
    }
  }
  return {
    checkNow: (cluster) => drainGenerator(checkFinalOperations(cluster)),
    checkAfterRecovery: (cluster) =>
      drainGenerator(runToCompletion(new Recovery(cluster), outcomeCache)),
  };
}

/** Number of fault-free rounds to try. Most clusters stabilize within this many. */
const MAX_ROUNDS = 5;

/**
 * Returns whether the cluster stabilizes when the nodes' timers fire in round-robin order. A
 * cluster that doesn't may still stabilize under a different timer order.
 */
export function settlesRoundRobin(
  model: Model,
  nodeIds: readonly EndpointId[],
  cluster: Int32Array,
  isSettled: (cluster: Int32Array) => boolean,
): boolean {
  const stepper = new ModelStepper(model, cluster, nodeIds);
  for (let round = 0; round < MAX_ROUNDS; round++) {
    if (stepper.runRound()) return false;
    if (isSettled(stepper.cluster)) return true;
  }
  return false;
}
