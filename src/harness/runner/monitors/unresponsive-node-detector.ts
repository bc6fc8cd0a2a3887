import type { EndpointId } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import {
  type HarnessClock,
  type Nanoseconds,
  NANOSECONDS_PER_MS,
  NANOSECONDS_PER_SECOND,
} from '../../cluster/time/clock.ts';
import { type Journal, type NetworkMessage, isReply } from '../../cluster/network/network.ts';
import { createHintFinding, type Suspicion, addExplanation } from '../../checkers/finding.ts';
import type { HistoryEvent } from '../../history/history.ts';
import { formatCountedNoun, formatWordList } from '../../utils/format.ts';
import { describeRpcWait, type RpcWait } from './describe-wait.ts';
import { RpcTimeoutDetector } from './rpc-timeout-detector.ts';
import {
  type ArrivedRequest,
  type TrackedRpc,
  PendingRequestTracker,
} from './pending-request-tracker.ts';

/** An unresponsive node that uses more than this fraction of a CPU may be in an infinite loop. */
const BUSY_CPU_FRACTION = 0.1;

/** A period in which a node left requests unanswered, and the request that it was waiting on. */
interface Stall extends RpcWait {
  since: Nanoseconds;
  /** Whether an injected fault may explain the missing replies. */
  isExplainedByFault: boolean;
  /** The request that the node sent on behalf of the client that timed out. */
  downstreamRequest?: TrackedRpc | undefined;
  /**
   * The timed-out requests whose last service call was a rejected `cas`: an example and the count.
   */
  rejectedCas?: { call: TrackedRpc; count: number } | undefined;
}

/** A period in which a node sent no replies at all. */
interface Silence extends Stall {
  /** When the node resumed replying, if it did. */
  until?: Nanoseconds;
  /**
   * The first message that the node received after the last one it replied to, and the first
   * unanswered request.
   */
  nextMessages: readonly NetworkMessage[];
  /** When the silence was detected. `cpuTimeMs` is the node's total CPU time at that moment. */
  noticedAt: Nanoseconds;
  cpuTimeMs: number | undefined;
}

/** The client requests that one node replied to or left unanswered, by request type. */
class ReplyStats {
  readonly replies = new Map<string, { times: number; last: Nanoseconds }>();
  /** The current stall and its number of timeouts, by request type. */
  readonly stalls = new Map<string, Stall & { times: number }>();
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
  /**
   * The most recent malformed or misdirected reply from each node, with a description of the error.
   */
  readonly #invalidReplies = new Map<EndpointId, { at: Nanoseconds; text: string }>();
  /** The type of request that nodes forward in a cycle, if a cycle was found. */
  #cycleType: unknown;
  loadBeganAt: Nanoseconds = 0;

  constructor(options: DetectorOptions) {
    this.#options = options;
    const timeout = options.replyTimeoutMs * NANOSECONDS_PER_MS;
    this.#requests = new PendingRequestTracker(options.nodeIds, timeout);
    this.#rpcTimeouts = new RpcTimeoutDetector(
      this.#requests,
      (node, since) => options.getFaultImpact(node, since) !== undefined,
    );
    this.#statsByNode = new Map(options.nodeIds.map((id) => [id, new ReplyStats()]));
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
    const misdirected = this.#requests.findMisdirectedReply(message);
    if (misdirected) {
      const { node, client } = misdirected;
      const explanation = `${node} sent the reply ${quote(message.body)} to ${message.dest}, but ${client} is waiting for it. Set the reply's dest to the request's src`;
      this.recordInvalidReply(node, explanation);
      addExplanation(this.#misdirected, explanation);
    }
    const rpc = this.#requests.sent(message, time);
    if (rpc && !isReply(message.body)) {
      this.#rpcTimeouts.recordRequest(rpc);
    } else if (rpc?.arrivedAt !== undefined) {
      this.#rpcTimeouts.recordReply(message.src, rpc.arrivedAt, time);
    }
    // Unlike `isReply`, this accepts `in_reply_to: null`: such a message also ends a silence.
    if (this.#silences.size === 0 || message.body.in_reply_to === undefined) return;
    const silence = this.#silences.get(message.src);
    if (silence) silence.until ??= time;
  }

  received(message: NetworkMessage, time: Nanoseconds): void {
    this.#requests.received(message, time);
  }

  readonly add = ({ type, process, f, error }: HistoryEvent, requests = [f]): void => {
    if (process === 'nemesis' || f === 'crash') return;
    const now = this.#options.clock.now();
    if (type === 'invoke') return void this.#invokedAt.set(process, now);
    const node = this.#options.getNode(process);
    const stats = this.#statsByNode.get(node);
    if (!stats) return;
    const { replies, stalls } = stats;
    const invokedAt = this.#invokedAt.get(process);
    this.#invokedAt.delete(process);
    const timedOutType = error === 'net-timeout' ? requests.at(-1) : undefined;
    for (const request of requests) {
      if (request === timedOutType) continue;
      replies.set(request, { times: (replies.get(request)?.times ?? 0) + 1, last: now });
      stalls.delete(request);
    }
    if (timedOutType === undefined) {
      if (invokedAt !== undefined) this.#rpcTimeouts.recordReply(node, invokedAt, now);
      return;
    }
    const since = now - this.#options.replyTimeoutMs * NANOSECONDS_PER_MS;
    const timedOut = this.#requests
      .getUnansweredRequests(node, invokedAt ?? since)
      .filter(({ message: { body } }) => body.type === timedOutType);
    // The request never arrived, or the node has restarted since.
    if (timedOut.length === 0) return;
    const misdirectedRequest = timedOut.find(
      (candidate) => candidate.misdirectedReply && !this.#explained.has(candidate),
    );
    if (misdirectedRequest) return this.#reportMisdirected(node, misdirectedRequest);
    const { times, last } = replies.get(timedOutType) ?? { times: 0, last: -1 };
    const stall = stalls.get(timedOutType) ?? { ...this.#createStall(node, since), times: 0 };
    const call = timedOut
      .map(({ lastServiceCall }) => lastServiceCall)
      .find((rpc) => isAbandonedCas(rpc, now));
    const rejectedCas = call
      ? { call, count: (stall.rejectedCas?.count ?? 0) + 1 }
      : stall.rejectedCas;
    // If the node replied to this request type before, an injected fault may explain the timeout.
    if (last < since && !(stall.isExplainedByFault && times > 0)) {
      stalls.set(timedOutType, {
        ...stall,
        downstreamRequest: stall.downstreamRequest ?? timedOut[0]?.downstreamRpc,
        rejectedCas,
        times: stall.times + 1,
      });
    }
    if (!this.#silences.has(node)) this.#recordSilence(node, now, invokedAt ?? since);
  };

  /** Reports a client timeout for which the node did send a reply, but addressed it incorrectly. */
  #reportMisdirected(node: EndpointId, request: ArrivedRequest): void {
    this.#explained.add(request);
    const explanation = describeMisdirectedReply(node, request);
    this.#misdirected.strict = false;
    addExplanation(this.#misdirected, explanation);
  }

  #createStall(node: EndpointId, since: Nanoseconds): Stall {
    const { clock, getFaultImpact } = this.#options;
    const pendingRpc = this.#requests.findAwaitedRpc(node, clock.now());
    const recipientRpc =
      pendingRpc && this.#requests.findAwaitedRpc(pendingRpc.message.dest, clock.now());
    const isExplainedByFault = getFaultImpact(node, since) !== undefined;
    return {
      node,
      asked: pendingRpc,
      blockedOn: recipientRpc?.message.dest,
      since,
      isExplainedByFault,
    };
  }

  /**
   * Records that a node stopped replying, unless the node was killed or paused.
   *
   * @param invokedAt When the operation that just timed out was invoked.
   */
  #recordSilence(node: EndpointId, now: Nanoseconds, invokedAt: Nanoseconds): void {
    const since = this.#requests.silentSince(node, now);
    if (since === undefined) return;
    const from = Math.min(since, invokedAt);
    if (this.#options.getFaultImpact(node, from) === 'own') return;
    this.#silences.set(node, {
      ...this.#createStall(node, from),
      since,
      nextMessages: this.#requests.getNextMessages(node),
      noticedAt: now,
      cpuTimeMs: this.#options.getCpuTimeMs(node),
    });
  }

  /**
   * Describes a cycle of nodes that wait on each other's requests, if such a cycle blocks a client.
   *
   * @param type The message type of the repeated request.
   */
  explainLoop(type: unknown): string | undefined {
    const lapses = [...this.#statsByNode.values()].flatMap((stats) => [...stats.stalls.values()]);
    const waits: Stall[] = [...lapses, ...this.#silences.values()];
    for (const { node, asked } of waits) {
      if (!asked || asked.message.body.type !== type) continue;
      const cycle = this.#requests.findWaitCycle(node, type);
      if (!cycle) continue;
      const { msg_id: _, ...payload } = asked.message.body;
      const edges = [...cycle.slice(1), node].map(
        (next, index) => `${cycle[index]} waits for ${next}`,
      );
      const cycleText = cycle.length === 1 ? `${node} waits for itself` : formatWordList(edges);
      this.#cycleType = type;
      return `Request cycle: ${cycleText}. Each node sends ${quote(payload)} before it replies, so no reply is ever sent`;
    }
    return undefined;
  }

  /** Findings about misdirected replies, unresponsive nodes, and requests that timed out. */
  get findings(): Suspicion[] {
    const silent = createHintFinding('silent', 'Nodes stopped replying to clients.');
    const unserved = createHintFinding('unserved', 'Some requests never received a reply.');
    for (const [node, { replies, stalls }] of this.#statsByNode) {
      const silence = this.#silences.get(node);
      const isResponsive = replies.size > 0 && (!silence || silence.until !== undefined);
      for (const [f, stall] of isResponsive ? stalls : []) {
        const explanation = this.#explainStall(f, stall, replies);
        addExplanation(unserved, explanation, { node });
        if (!stall.isExplainedByFault) unserved.strict = false;
      }
      if (silence && !(isResponsive && stalls.size > 0)) {
        const explanation = this.#explainSilence(silence);
        addExplanation(silent, explanation, { node });
        // Maelstrom can pass a test in which a node never replies again. The strict verdict fails
        // it.
        if (!silence.isExplainedByFault && silence.until === undefined) silent.strict = false;
      }
    }
    // Report timeouts between nodes only if clients received their replies and the harness isn't
    // ignoring any node.
    const hasClientTimeouts = silent.count + unserved.count > 0;
    const areAllMonitored = this.#statsByNode.size === this.#options.nodeIds.length;
    return [
      this.#misdirected,
      silent,
      unserved,
      ...(hasClientTimeouts || !areAllMonitored ? [] : this.#rpcTimeouts.findings),
    ];
  }

  #explainStall(
    f: string,
    stall: Stall & { times: number },
    replies: ReplyStats['replies'],
  ): string {
    const repliedText = formatWordList(
      [...replies].map(([name, { times }]) => formatCountedNoun(times, `${name} request`)),
    );
    const missingText = replies.has(f)
      ? `to any ${f} request since ${this.#formatTime(stall.since)}`
      : `to ${formatCountedNoun(stall.times, `${f} request`)}`;
    const summary = `${stall.node} replied to ${repliedText}, but not ${missingText}`;
    const invalidReply = this.#findInvalidReply(stall);
    const cause = this.#describeWait(stall, 'alive');
    const late = this.#describeLateReply(stall, f);
    const errorReply = describeErrorReply(stall);
    if (invalidReply) return `${summary}. ${invalidReply}`;
    const cas = describeRejectedCas(stall);
    if (cas) return `${summary}. ${cas}`;
    if (errorReply) return `${summary}. ${errorReply}`;
    if (cause) return `${summary}. ${cause}`;
    return late
      ? `${summary} before the client timeout. ${late}`
      : `${summary}. Check that its ${f} handler sends a reply`;
  }

  #describeWait(wait: Stall, activity: Parameters<typeof describeRpcWait>[2]): string | undefined {
    const { dest, body } = wait.asked?.message ?? {};
    if (body === undefined || body.type !== this.#cycleType) {
      const { asked } = wait;
      const lossCause =
        asked && this.#options.causeOfMessageLoss?.(asked.message, asked.requestedAt);
      return describeRpcWait({ ...wait, lossCause }, this.#isTypeIgnored, activity);
    }
    return `${wait.node} sent ${quote(body)} to ${dest}, and ${dest} sends the same request before it replies`;
  }

  /** Describes a reply that was sent after the client timed out, if there was one. */
  #describeLateReply({ node, since }: Stall, type?: string): string | undefined {
    const late = this.#requests.findLateReply(node, since, type);
    if (!late) return undefined;
    const { request, afterSeconds } = late;
    return `${node} took ${afterSeconds.toFixed(1)} s to reply to ${quote(request.body)} from ${request.src}, but clients time out after ${this.#options.replyTimeoutMs / 1000} s`;
  }

  #findInvalidReply({ node, since }: Stall): string | undefined {
    const { at = -1, text } = this.#invalidReplies.get(node) ?? {};
    return at >= since ? text : undefined;
  }

  #explainSilence(silence: Silence): string {
    const invalidReply = this.#findInvalidReply(silence);
    if (invalidReply) return invalidReply;
    const { node, until, asked, nextMessages } = silence;
    const since = Math.max(silence.since, asked?.requestedAt ?? 0);
    const summary =
      until === undefined
        ? `${node} has sent no replies since ${this.#formatTime(since)}`
        : `${node} sent no replies from ${this.#formatTime(since)} to ${this.#formatTime(until)}`;
    const isBusy = this.#isBusy(silence);
    const lapses = this.#statsByNode.get(node)?.stalls.values() ?? [];
    const cas = [...lapses].map(describeRejectedCas).find(Boolean);
    if (cas && !isBusy) return `${summary}. ${cas}`;
    const cause = this.#describeWait(silence, isBusy ? 'busy' : 'silent');
    if (cause) return `${summary}. ${cause}`;
    const late = this.#describeLateReply(silence);
    if (late && !isBusy) return late;
    const [first, request] = nextMessages.map(({ src, body }) => `${quote(body)} from ${src}`);
    const next = first ? `. The next message it received was ${first}` : '';
    const requestText = request ? `, and the first unanswered request was ${request}` : '';
    const advice = isBusy
      ? 'The node has been using CPU ever since. Check for an infinite loop'
      : 'Check whether the handler sleeps, waits for a lock, swallows an error, or returns without replying';
    return `${summary}${next}${requestText}. ${advice}`;
  }

  #isBusy({ node, noticedAt, cpuTimeMs }: Silence): boolean {
    const { clock, getCpuTimeMs } = this.#options;
    const wallMs = (clock.now() - noticedAt) / NANOSECONDS_PER_MS;
    const usedMs = (getCpuTimeMs(node) ?? 0) - (cpuTimeMs ?? 0);
    return cpuTimeMs !== undefined && wallMs > 0 && usedMs / wallMs > BUSY_CPU_FRACTION;
  }

  readonly #isTypeIgnored = (type: unknown) => this.#requests.isTypeIgnored(type);

  #formatTime(time: Nanoseconds): string {
    const seconds = (time - this.loadBeganAt) / NANOSECONDS_PER_SECOND;
    return seconds < 0 ? 'the start of the test' : `${seconds.toFixed(1)} s`;
  }
}

/** Returns whether a call is a `cas` that was rejected long enough ago for the node to have retried. */
function isAbandonedCas(call: TrackedRpc | undefined, now: Nanoseconds): boolean {
  if (call?.message.body.type !== 'cas' || call.reply?.type !== 'error') return false;
  return now - call.replyArrivedAt! > NANOSECONDS_PER_SECOND / 2;
}

/** Explains missing replies if at least half of them followed a rejected `cas` that the node didn't retry. */
function describeRejectedCas({
  node,
  rejectedCas,
  times,
}: Stall & { times: number }): string | undefined {
  if (!rejectedCas || rejectedCas.count < times / 2) return undefined;
  const { message, reply } = rejectedCas.call;
  return (
    `${message.dest} rejected ${quote(message.body)} (${String(reply?.text ?? quote(reply))}), and ${node} neither retried nor replied to the client. ` +
    'When a cas fails, read the key and retry, or reply with an error'
  );
}

/**
 * Describes an error that a node received while handling a client request that it then never
 * replied to.
 */
function describeErrorReply({ node, downstreamRequest }: Stall): string | undefined {
  const { message, reply } = downstreamRequest ?? {};
  if (!message || reply?.type !== 'error') return undefined;
  const { dest, body } = message;
  return `${dest} rejected ${quote(body)} (${String(reply.text ?? quote(reply))}). Check that ${node} still replies to the client after this error`;
}

function describeMisdirectedReply(
  node: EndpointId,
  { message, misdirectedReply }: ArrivedRequest,
): string {
  const { src: client, body: request } = message;
  const { kind, request: other, message: { dest, body } = message } = misdirectedReply ?? {};
  if (kind === 'not asked') {
    return `${node} sent the reply ${quote(body)} to ${dest}, but ${client} is waiting for it. Set the reply's dest to the request's src`;
  }
  const sent =
    kind === 'second'
      ? `replied twice to request ${String(body.in_reply_to)} from ${dest}`
      : `replied to ${quote(other)} from ${dest} with ${quote(body.type)}`;
  return `${node} ${sent}, and never replied to ${quote(request)} from ${client}. Check whether it stores the request in a variable that the next request overwrites`;
}
