import { BaseStepper, type NodeStep } from '../../stepper/base-stepper.ts';
import { drainGenerator, type Turns } from '../../stepper/turns.ts';
import type { EndpointId, Message } from '../../../node/wire/message.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import type { LocalNodeState, NodeTransition } from '../model/node-transition.ts';
import type { ClientHistories } from './client-histories.ts';
import type { ClusterModel } from '../search/state-search.ts';

/** Maximum number of deliveries per round. Remaining messages are delivered in the next round. */
const MAX_DELIVERIES = 1000;

/** The models of the nodes, the network, and the clients. */
export type Model = ClusterModel & { clients: ClientHistories };

/**
 * Applies scenario steps to an interned cluster state, using cached transitions instead of live
 * nodes. A message is represented by the ID of its delivery event.
 */
export class ModelStepper extends BaseStepper<number> {
  readonly nodeIds: readonly EndpointId[];
  /** Describes the first failure of a node, if any. See `ModelNode.failure`. */
  failure: string | undefined;
  readonly #model: Model;
  readonly #cluster: Int32Array;
  #requestCount = 0;
  /** The time since a client began to wait for a final read, in milliseconds. */
  #now = 0;
  /** When each timer of each node is due. Tracked only after a client has begun to wait. */
  #dueTimes: number[][] | undefined;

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

  get #history(): number {
    return this.#cluster[this.nodeIds.length + 1]!;
  }

  /** Applies an event to its target node. */
  applyEvent(event: number): void {
    const { behavior, clients } = this.#model;
    const cluster = this.#cluster;
    const node = behavior.getTargetNode(event);
    const transition = behavior.getTransition(event, cluster[node] as number);
    const history = this.nodeIds.length + 1;
    cluster[node] = transition.next;
    const { hasFailed, failure } = behavior.states[transition.next]!;
    // As in a replay, invariants apply only within the bounds, but a failure ends the run.
    if (hasFailed) this.failure ??= failure;
    if (this.#dueTimes) this.#dueTimes[node] = this.#getDueTimes(node, transition);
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
   * Runs one fault-free round: recovers from faults, fires the oldest enabled timer of each node,
   * and delivers the resulting messages. States don't record the remaining time of timers.
   *
   * @returns whether a node has failed
   */
  runRound(): boolean {
    this.recover();
    for (const node of this.nodeIds.keys()) {
      const [timer] = this.#getNodeState(node).timers;
      if (timer !== undefined) this.applyEvent(timer);
    }
    if (this.waiting.length > 0) this.deliverAll();
    return this.hasFailed;
  }

  /** Sends the final read to a node, and returns whether the client had to wait for it. */
  performFinalRead(node: number, timeoutMs: number): boolean {
    const { clients } = this.#model;
    const sendAndCheckWaiting = () => {
      for (;;) {
        const request = clients.getFinalRequest(this.#history, node);
        if (request === undefined) return clients.isReading(this.#history, node);
        this.applyEvent(request);
      }
    };
    if (!sendAndCheckWaiting()) return false;
    drainGenerator(this.awaitReply(sendAndCheckWaiting, timeoutMs));
    return true;
  }

  protected get nextTimerMs(): number {
    this.#dueTimes ??= this.nodeIds.map((_, node) => this.#getDueTimes(node));
    return Math.min(...this.#dueTimes.flat()) - this.#now;
  }

  protected *passTime(ms: number): Turns {
    const [start, dueTimes] = [this.#now, this.#dueTimes!];
    for (const node of this.nodeIds.keys()) {
      this.#now = start;
      for (let count = 0; count < MAX_DELIVERIES; count++) {
        const dueAt = Math.min(...dueTimes[node]!);
        if (dueAt > start + ms) break;
        this.#now = Math.max(this.#now, dueAt);
        const place = dueTimes[node]!.indexOf(dueAt) + 1;
        this.applyNodeStep(this.nodeIds[node]!, { verb: 'fire', place });
      }
    }
    this.#now = start + ms;
    yield;
  }

  protected *deliverWaiting(): Turns {
    this.deliverAll();
    yield;
  }

  /** Returns when each timer of a node is due. Timers that `transition` kept have their old time. */
  #getDueTimes(node: number, transition?: NodeTransition): number[] {
    return this.#getNodeState(node).timerDelays.map((delayMs, index) => {
      const origin = transition?.timerOrigins[index] ?? -1;
      return this.#dueTimes?.[node]![origin] ?? this.#now + delayMs;
    });
  }

  protected isRunning(id: EndpointId): boolean {
    return this.#getNodeState(parseNodeIndex(id)).isRunning;
  }

  isGone(id: EndpointId): boolean {
    return this.#getNodeState(parseNodeIndex(id)).isGone;
  }

  protected isSetupHeld(id: EndpointId): boolean {
    const { isRunning, isSetupHeld } = this.#getNodeState(parseNodeIndex(id));
    return isRunning && isSetupHeld;
  }

  #getNodeState(node: number): LocalNodeState {
    return this.#model.behavior.states[this.#cluster[node] as number] as LocalNodeState;
  }

  protected getEndpoints(message: number): Message {
    return this.#model.behavior.getMessage(message);
  }

  protected ask(id: EndpointId): void {
    for (const event of this.#model.clients.getRequestEvents(
      this.#history,
      this.#requestCount++,
      parseNodeIndex(id),
    ))
      this.applyEvent(event);
  }

  applyNodeStep(id: EndpointId, choice: NodeStep): void {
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
