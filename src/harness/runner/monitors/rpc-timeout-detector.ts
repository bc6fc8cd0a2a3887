import { getOrAdd } from '../../utils/get-or-add.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import type { Nanoseconds } from '../../cluster/time/clock.ts';
import { isService } from '../../cluster/services/services.ts';
import { Suspicion, addExplanation } from '../../checkers/finding.ts';
import { describeRpcWait, type RpcWait } from './describe-wait.ts';
import type { TrackedRpc } from './node-traffic.ts';
import type { PendingRequestTracker } from './pending-request-tracker.ts';
import { findAwaitedRpc, isQueued } from './pending-waits.ts';
import { MIN_RPC_TIMEOUT_NS, RetryDetector } from './retry-detector.ts';

/**
 * The minimum count and fraction of timed-out requests for a finding. On an overloaded host, a few
 * slow requests look like timeouts.
 */
const MIN_TIMEOUT_COUNT = 3;
const MIN_TIMEOUT_FRACTION = 0.03;

/** Statistics for one type of request between nodes. */
class RpcStats {
  asked = 0;
  readonly timedOut = new Set<TrackedRpc>();
  /** A retry detector for each sender. */
  readonly retries = new Map<EndpointId, RetryDetector>();
  /** The example to report: a request that timed out, or else the first request. */
  example: RpcWait | undefined;
}

/**
 * Detects requests between nodes that time out, even in a valid test.
 *
 * The harness can't observe a node's timeouts, so it infers them: with the request still
 * unanswered, the sender either replies late to its own caller or retries on a timer.
 */
export class RpcTimeoutDetector {
  readonly #requests: PendingRequestTracker;
  readonly #hadFault: (node: EndpointId, since: Nanoseconds) => boolean;
  readonly #statsByType = new Map<unknown, RpcStats>();

  /**
   * @param hadFault Returns whether an injected fault may have affected a node since the given
   *   time.
   */
  constructor(
    requests: PendingRequestTracker,
    hadFault: (node: EndpointId, since: Nanoseconds) => boolean,
  ) {
    this.#requests = requests;
    this.#hadFault = hadFault;
  }

  /** Records a request from a node. Requests to services are ignored. */
  recordRequest(rpc: TrackedRpc): void {
    const { requestedAt, message } = rpc;
    const { src, dest, body } = message;
    if (isService(dest)) return;
    const stats = getOrAdd(this.#statsByType, body.type, () => new RpcStats());
    stats.asked++;
    if (this.#requests.repliedTypes.has(body.type)) return;
    if (this.#hadFault(src, requestedAt - MIN_RPC_TIMEOUT_NS)) return;
    stats.example ??= { node: src, awaitedRpc: rpc, blockedOn: undefined };
    getOrAdd(stats.retries, src, () => new RetryDetector()).add(rpc);
  }

  /** Records that a node replied at `now` to a request that it received at `since`. */
  recordReply(node: EndpointId, since: Nanoseconds, now: Nanoseconds): void {
    if (now - since < MIN_RPC_TIMEOUT_NS) return;
    const rpc = this.#findUnansweredRpc(node, since, now - MIN_RPC_TIMEOUT_NS);
    const stats = this.#statsByType.get(rpc?.message.body.type);
    if (!rpc || !stats || this.#hadFault(node, since)) return;
    // The node's own backlog explains its late reply, unless nobody answers such requests.
    const isHandled = this.#requests.repliedTypes.has(rpc.message.body.type);
    if (isHandled && this.#requests.trafficByNode.get(node)?.wasLastQueued) return;
    stats.timedOut.add(rpc);
    if (stats.example?.blockedOn !== undefined) return;
    const blockedOn = findAwaitedRpc(this.#requests, rpc.message.dest, now);
    stats.example = {
      node,
      awaitedRpc: { ...rpc },
      blockedOn,
      isQueued: isQueued(this.#requests, rpc, now),
    };
  }

  /** Returns the first unanswered request to another node that was sent since `from` and had arrived by `to`. */
  #findUnansweredRpc(node: EndpointId, from: Nanoseconds, to: Nanoseconds): TrackedRpc | undefined {
    const { trafficByNode } = this.#requests;
    return [...(trafficByNode.get(node)?.pendingRpcs.values() ?? [])].find(
      ({ message: { dest }, requestedAt, arrivedAt = Infinity, replySentAt }) =>
        requestedAt >= from &&
        arrivedAt <= to &&
        replySentAt === undefined &&
        trafficByNode.has(dest),
    );
  }

  get findings(): Suspicion[] {
    return [...this.#statsByType].flatMap(
      ([type, stats]) => this.#createFinding(type, stats) ?? [],
    );
  }

  #createFinding(
    type: unknown,
    { asked, timedOut, retries, example }: RpcStats,
  ): Suspicion | undefined {
    const isIgnored = !this.#requests.repliedTypes.has(type);
    const timeoutCount = timedOut.size;
    const isFrequent =
      timeoutCount >= MIN_TIMEOUT_COUNT && timeoutCount >= MIN_TIMEOUT_FRACTION * asked;
    const isRetried = isIgnored && [...retries.values()].some(({ hasRetries }) => hasRetries);
    if (!example || !(isFrequent || isRetried)) return undefined;
    const outcome = isIgnored
      ? 'the senders appear to have waited for replies that never arrived'
      : `${timeoutCount} of them appear to have timed out`;
    const problem = `Nodes sent each other ${asked} ${quote(type)} requests, and ${outcome}.`;
    const finding = new Suspicion('no answer', problem, true);
    const explanation = describeRpcWait(example, () => isIgnored, 'alive') ?? problem;
    addExplanation(finding, explanation);
    return finding;
  }
}
