import type { EndpointId } from '../../../node/wire/message.ts';
import {
  type HarnessClock,
  type Nanoseconds,
  NANOSECONDS_PER_MS,
  NANOSECONDS_PER_SECOND,
} from '../../cluster/time/clock.ts';
import {
  type Journal,
  type NetworkMessage,
  hasMsgId,
  hasReplyField,
  isReply,
} from '../../cluster/network/network.ts';
import { createHintFinding, type Suspicion, addExplanation } from '../../checkers/finding.ts';
import type { HistoryEvent } from '../../history/history.ts';
import { RpcTimeoutDetector } from './rpc-timeout-detector.ts';
import { type ArrivedRequest, getRequestKey, type TrackedRpc } from './node-traffic.ts';
import { PendingRequestTracker } from './pending-request-tracker.ts';
import { findAwaitedRpc, findSilenceStart, findWaitCycle, isQueued } from './pending-waits.ts';
import {
  describeMisdirectedReply,
  describeWrongRecipient,
  findMisdirectedRequest,
} from './misdirected-replies.ts';
import {
  describeWaitCycle,
  type InvalidReply,
  type ReplyStats,
  type Silence,
  type Stall,
  StallExplainer,
} from './stall-explainer.ts';

/** An unresponsive node that uses more than this fraction of a CPU may be in an infinite loop. */
const BUSY_CPU_FRACTION = 0.1;

/** How long a node has to retry a rejected `cas` before the call counts as abandoned. */
const CAS_RETRY_WINDOW_NS = NANOSECONDS_PER_SECOND / 2;

/** A client request that timed out. */
interface ClientTimeout {
  node: EndpointId;
  type: string;
  /** When the operation began. It may have sent other requests before this one. */
  invokedAt: Nanoseconds;
  sentAt: Nanoseconds;
  timedOutAt: Nanoseconds;
}

interface DetectorOptions {
  clock: HarnessClock;
  nodeIds: readonly EndpointId[];
  getNode: (process: number) => EndpointId;
  /** The client request timeout. */
  replyTimeoutMs: number;
  /**
   * Returns `own` if the node was killed or paused since the given time, `others` if any other
   * fault was active, and otherwise `undefined`.
   */
  getFaultImpact: (node: EndpointId, since: Nanoseconds) => 'own' | 'others' | undefined;
  getCpuTimeMs: (node: EndpointId) => number | undefined;
  /** Describes the fault that dropped a message, if there was one. */
  causeOfMessageLoss?: (message: NetworkMessage, sentAt: Nanoseconds) => string | undefined;
}

/** A node that completed a request this recently is slow, not stuck. */
const RECENT_RPC_MS = 1000;

/**
 * Detects nodes that stop replying entirely (`silent`), never reply to one request type
 * (`unserved`), or send replies to the wrong recipient (`misdirected`), and suggests a likely
 * cause.
 */
export class UnresponsiveNodeDetector implements Journal {
  readonly #options: DetectorOptions;
  readonly #requests: PendingRequestTracker;
  readonly #rpcTimeouts: RpcTimeoutDetector;
  /** The invocation time of each process's pending operation. */
  readonly #invokedAt = new Map<number, Nanoseconds>();
  readonly #statsByNode: Map<EndpointId, ReplyStats>;
  readonly #silences = new Map<EndpointId, Silence>();
  readonly #misdirected = createHintFinding(
    'misdirected',
    'Replies were sent to the wrong recipient or for the wrong request.',
  );
  /** Client requests that were already reported as having a misdirected reply. */
  readonly #explained = new WeakSet<ArrivedRequest>();
  /** The most recent invalid reply from each node. */
  readonly #invalidReplies = new Map<EndpointId, InvalidReply>();
  /** The replies that seem to have gone to a node instead of a client that still has no reply. */
  readonly #suspectedReplies = new Map<string, InvalidReply & { node: EndpointId }>();
  loadBeganAt: Nanoseconds = 0;

  constructor(options: DetectorOptions) {
    this.#options = options;
    const timeout = options.replyTimeoutMs * NANOSECONDS_PER_MS;
    this.#requests = new PendingRequestTracker(options.nodeIds, timeout);
    this.#rpcTimeouts = new RpcTimeoutDetector(
      this.#requests,
      (node, since) => options.getFaultImpact(node, since) !== undefined,
    );
    this.#statsByNode = new Map(
      options.nodeIds.map((id) => [id, { replies: new Map(), stalls: new Map() }]),
    );
  }

  workloadStarted(time: Nanoseconds): void {
    this.loadBeganAt = time;
  }

  /** Stops monitoring a node. */
  forget(node: EndpointId): void {
    this.#statsByNode.delete(node);
  }

  /**
   * Records a reply that the recipient cannot match to a request, such as one without
   * `in_reply_to`.
   */
  recordInvalidReply(node: EndpointId, text: string): void {
    this.#invalidReplies.set(node, { at: this.#options.clock.now(), text });
  }

  sent(message: NetworkMessage, time: Nanoseconds): void {
    this.#checkRecipient(message, time);
    const rpc = this.#requests.sent(message, time);
    if (rpc && !isReply(message.body)) {
      this.#rpcTimeouts.recordRequest(rpc);
      this.#requests.trafficByNode.get(message.src)!.rpcsSinceReply++;
    } else if (rpc?.arrivedAt !== undefined) {
      this.#rpcTimeouts.recordReply(message.src, rpc.arrivedAt, time);
    }
    if (this.#silences.size === 0 || !hasReplyField(message.body)) return;
    const silence = this.#silences.get(message.src);
    if (silence) silence.until ??= time;
  }

  /** A node's own requests can match a client's by chance, so a later reply to the client clears it. */
  #checkRecipient(message: NetworkMessage, at: Nanoseconds): void {
    const request = findMisdirectedRequest(this.#requests, message);
    if (request) {
      const { src: client, dest: node, body } = request;
      const text = describeWrongRecipient(node, message, client);
      this.#suspectedReplies.set(getRequestKey(client, body.msg_id), { node, at, text });
    } else if (this.#suspectedReplies.size > 0) {
      this.#suspectedReplies.delete(getRequestKey(message.dest, message.body.in_reply_to));
    }
  }

  received(message: NetworkMessage, time: Nanoseconds): void {
    this.#requests.received(message, time);
  }

  readonly add = ({ type, process, f, error }: HistoryEvent, requestTypes = [f]): void => {
    if (process === 'nemesis' || f === 'crash') return;
    const now = this.#options.clock.now();
    if (type === 'invoke') {
      this.#invokedAt.set(process, now);
      return;
    }
    const node = this.#options.getNode(process);
    const stats = this.#statsByNode.get(node);
    if (!stats) return;
    const invokedAt = this.#invokedAt.get(process);
    this.#invokedAt.delete(process);

    const timedOutType = error === 'net-timeout' ? requestTypes.at(-1) : undefined;
    for (const requestType of requestTypes) {
      if (requestType !== timedOutType) recordReply(stats, requestType, now);
    }
    if (timedOutType !== undefined) {
      const sentAt = now - this.#options.replyTimeoutMs * NANOSECONDS_PER_MS;
      this.#recordTimeout(stats, {
        node,
        type: timedOutType,
        invokedAt: invokedAt ?? sentAt,
        sentAt,
        timedOutAt: now,
      });
    } else if (invokedAt !== undefined) {
      this.#rpcTimeouts.recordReply(node, invokedAt, now);
    }
  };

  #recordTimeout(stats: ReplyStats, timeout: ClientTimeout): void {
    const { node, type, invokedAt } = timeout;
    const pending = this.#requests.trafficByNode.get(node)?.pendingClientRequests.values() ?? [];
    const unanswered = [...pending].filter(
      ({ message, arrivedAt }) => arrivedAt >= invokedAt && message.body.type === type,
    );
    // The request never arrived, or the node has restarted since.
    if (unanswered.length === 0) return;
    const request = unanswered.find(
      (candidate) => candidate.misdirectedReply && !this.#explained.has(candidate),
    );
    if (request?.misdirectedReply) {
      // The node did reply, but addressed the reply incorrectly.
      const explanation = describeMisdirectedReply(node, request.message, request.misdirectedReply);
      this.#explained.add(request);
      this.#misdirected.strict = false;
      addExplanation(this.#misdirected, explanation);
      return;
    }
    this.#recordStall(stats, timeout, unanswered);
    if (!this.#silences.has(node)) this.#recordSilence(timeout);
  }

  /** Starts or extends the stall of a request type, unless the node still replies to that type. */
  #recordStall(
    { replies, stalls }: ReplyStats,
    { node, type, sentAt, timedOutAt }: ClientTimeout,
    unanswered: readonly ArrivedRequest[],
  ): void {
    const replied = replies.get(type);
    if (replied && replied.lastAt >= sentAt) return;
    const stall = stalls.get(type) ?? { ...this.#createStall(node, sentAt), timeoutCount: 0 };
    // If the node replied to this request type before, an injected fault may explain the timeout.
    if (replied && stall.isExplainedByFault) return;
    stall.timeoutCount++;
    stall.hasBacklog ??= isQueued(this.#requests, unanswered[0]!, timedOutAt);
    stall.downstreamRpc ??= unanswered[0]?.downstreamRpc;
    const call = unanswered
      .map(({ lastServiceCall }) => lastServiceCall)
      .find((rpc) => isAbandonedCas(rpc, timedOutAt));
    if (call) stall.rejectedCas = { call, count: (stall.rejectedCas?.count ?? 0) + 1 };
    stalls.set(type, stall);
  }

  #createStall(node: EndpointId, since: Nanoseconds): Stall {
    const { clock, getFaultImpact } = this.#options;
    const awaitedRpc = findAwaitedRpc(this.#requests, node, clock.now());
    const blockedOn =
      awaitedRpc && findAwaitedRpc(this.#requests, awaitedRpc.message.dest, clock.now());
    const isExplainedByFault = getFaultImpact(node, since) !== undefined;
    return {
      node,
      awaitedRpc,
      blockedOn,
      isQueued: awaitedRpc !== undefined && isQueued(this.#requests, awaitedRpc, clock.now()),
      since,
      isExplainedByFault,
    };
  }

  /** Records that a node stopped replying, unless the node was killed or paused. */
  #recordSilence({ node, invokedAt, timedOutAt }: ClientTimeout): void {
    const since = findSilenceStart(this.#requests, node, timedOutAt);
    if (since === undefined) return;
    const from = Math.min(since, invokedAt);
    if (this.#options.getFaultImpact(node, from) === 'own') return;
    const { inbox, rpcsSinceReply, lastCompletedRpcs } = this.#requests.trafficByNode.get(node)!;
    const next = new Set([inbox[0], inbox.find(({ body }) => hasMsgId(body))]);
    const stall = this.#createStall(node, from);
    const isRecent = (rpc: TrackedRpc | undefined) =>
      rpc !== undefined && timedOutAt - rpc.requestedAt < RECENT_RPC_MS * NANOSECONDS_PER_MS;
    const isWorking = isRecent(stall.awaitedRpc) && [...lastCompletedRpcs.values()].some(isRecent);
    this.#silences.set(node, {
      ...stall,
      requestCount: isWorking && rpcsSinceReply > 1 ? rpcsSinceReply : undefined,
      since,
      nextMessages: [...next].filter((message) => message !== undefined),
      noticedAt: timedOutAt,
      cpuTimeMs: this.#options.getCpuTimeMs(node),
    });
  }

  /**
   * Returns the findings about misdirected replies, unresponsive nodes, and requests that timed out.
   *
   * @param loop The message loop, if the test had one. If its requests wait on each other and block
   *   a client, `cycle` describes that.
   */
  conclude(loop?: { type: unknown }): { findings: Suspicion[]; cycle: string | undefined } {
    const { nodeIds, replyTimeoutMs, causeOfMessageLoss } = this.#options;
    for (const { node, ...reply } of this.#suspectedReplies.values()) {
      addExplanation(this.#misdirected, reply.text);
      if (reply.at >= (this.#invalidReplies.get(node)?.at ?? 0))
        this.#invalidReplies.set(node, reply);
    }
    this.#suspectedReplies.clear();
    const cycle = loop && this.#explainCycle(loop.type);
    const explainer = new StallExplainer({
      requests: this.#requests,
      invalidReplies: this.#invalidReplies,
      loadBeganAt: this.loadBeganAt,
      replyTimeoutMs,
      causeOfMessageLoss,
    });
    const clientTimeouts = this.#reportClientTimeouts(explainer);
    const findings = [this.#misdirected, ...clientTimeouts];
    // Report timeouts between nodes only if clients received their replies and the harness isn't
    // ignoring any node.
    const hasClientTimeouts = clientTimeouts.some(({ count }) => count > 0);
    const areAllMonitored = this.#statsByNode.size === nodeIds.length;
    if (!hasClientTimeouts && areAllMonitored) findings.push(...this.#rpcTimeouts.findings);
    return { findings, cycle };
  }

  #explainCycle(type: unknown): string | undefined {
    const stalls = [...this.#statsByNode.values()].flatMap((stats) => [...stats.stalls.values()]);
    for (const { node, awaitedRpc } of [...stalls, ...this.#silences.values()]) {
      if (!awaitedRpc || awaitedRpc.message.body.type !== type) continue;
      const cycle = findWaitCycle(this.#requests, node, awaitedRpc.message.body);
      if (cycle) return describeWaitCycle(cycle, awaitedRpc.message.body);
    }
    return undefined;
  }

  #reportClientTimeouts(explainer: StallExplainer): Suspicion[] {
    const silent = createHintFinding('silent', 'Nodes stopped replying to clients.');
    const unserved = createHintFinding(
      'unserved',
      'Some requests received no reply before the client timeout.',
    );
    for (const [node, stats] of this.#statsByNode) {
      const silence = this.#silences.get(node);
      const isStillSilent = silence !== undefined && silence.until === undefined;
      const isResponsive = stats.replies.size > 0 && !isStillSilent;
      if (isResponsive && stats.stalls.size > 0) {
        for (const [type, stall] of stats.stalls) {
          addExplanation(unserved, explainer.explainStall(type, stall, stats), { node });
          if (!stall.isExplainedByFault) unserved.strict = false;
        }
      } else if (silence) {
        const explanation = explainer.explainSilence(silence, stats, this.#isBusy(silence));
        const finding = silence.requestCount ? unserved : silent;
        addExplanation(finding, explanation, { node });
        // Maelstrom can pass a test in which a node never replies again. The strict rules fail it.
        if (isStillSilent && !silence.isExplainedByFault) finding.strict = false;
      }
    }
    return [silent, unserved];
  }

  #isBusy({ node, noticedAt, cpuTimeMs }: Silence): boolean {
    const { clock, getCpuTimeMs } = this.#options;
    const wallMs = (clock.now() - noticedAt) / NANOSECONDS_PER_MS;
    const usedMs = (getCpuTimeMs(node) ?? 0) - (cpuTimeMs ?? 0);
    return cpuTimeMs !== undefined && wallMs > 0 && usedMs / wallMs > BUSY_CPU_FRACTION;
  }
}

function recordReply({ replies, stalls }: ReplyStats, type: string, now: Nanoseconds): void {
  replies.set(type, { count: (replies.get(type)?.count ?? 0) + 1, lastAt: now });
  stalls.delete(type);
}

/** Returns whether a call is a `cas` that was rejected long enough ago for the node to have retried. */
function isAbandonedCas(call: TrackedRpc | undefined, now: Nanoseconds): boolean {
  if (call?.message.body.type !== 'cas' || call.reply?.type !== 'error') return false;
  return now - call.replyArrivedAt! > CAS_RETRY_WINDOW_NS;
}
