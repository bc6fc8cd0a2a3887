import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { Body, EndpointId } from '../../../node/wire/message.ts';
import type { Nanoseconds } from '../../cluster/time/clock.ts';
import {
  isClient,
  isReply,
  type Journal,
  type NetworkMessage,
  hasMsgId,
} from '../../cluster/network/network.ts';
import { isService } from '../../cluster/services/services.ts';
import {
  type ArrivedRequest,
  evictOldest,
  getRequestKey,
  hasSamePayload,
  type LateReply,
  MAX_TRACKED,
  NodeTraffic,
  type TrackedRpc,
} from './node-traffic.ts';

/** A node counts as silent if it has sent no replies for this fraction of the client timeout. */
const SILENCE_FRACTION = 0.9;

/**
 * Tracks the requests that each node has sent and received, and which of them still await a reply.
 */
export class PendingRequestTracker implements Journal {
  readonly #trafficByNode: ReadonlyMap<EndpointId, NodeTraffic>;
  /** Request types that have received at least one reply. */
  readonly #repliedTypes = new Set<unknown>();
  /** The client request timeout. */
  readonly #clientTimeout: Nanoseconds;

  constructor(nodeIds: readonly EndpointId[], clientTimeout: Nanoseconds) {
    this.#clientTimeout = clientTimeout;
    this.#trafficByNode = new Map(nodeIds.map((id) => [id, new NodeTraffic(clientTimeout)]));
  }

  /**
   * Records a sent message. Returns the node's RPC that the message starts or replies to, if any.
   */
  sent(message: NetworkMessage, time: Nanoseconds): TrackedRpc | undefined {
    if (isReply(message.body)) return this.#replySent(message, time);
    if (hasMsgId(message.body)) return this.#requestSent(message, time);
    if (this.#trafficByNode.has(message.src)) this.#recordReplyWithoutId(message);
    return undefined;
  }

  received(message: NetworkMessage, time: Nanoseconds): void {
    if (isReply(message.body)) this.#replyReceived(message, time);
    else this.#requestReceived(message, time);
  }

  #requestSent(message: NetworkMessage, time: Nanoseconds): TrackedRpc | undefined {
    const { src, dest, body } = message;
    const sender = this.#trafficByNode.get(src);
    if (!sender || isClient(dest)) return undefined;
    const rpc = { message, requestedAt: time, causedBy: sender.handling };
    if (sender.handling && isService(dest)) sender.handling.lastServiceCall = rpc;
    sender.pendingRpcs.set(jsonKey(body.msg_id), rpc);
    evictOldest(sender.pendingRpcs);
    sender.lastRpc = rpc;
    const clientRequest = sender.findClientRequestBehind(body);
    if (clientRequest) clientRequest.downstreamRpc = rpc;
    if (sender.possiblyIgnored && sender.isReactionTo(sender.possiblyIgnored.message, body)) {
      sender.possiblyIgnored = undefined;
    }
    return rpc;
  }

  #replySent(message: NetworkMessage, time: Nanoseconds): TrackedRpc | undefined {
    const { src, dest, body } = message;
    const sender = this.#trafficByNode.get(src);
    if (isClient(dest)) {
      sender?.recordClientReply(message, time);
      return undefined;
    }
    const pending = this.#trafficByNode.get(dest)?.pendingRpcs.get(jsonKey(body.in_reply_to));
    const rpc = pending?.message.dest === src ? pending : undefined;
    sender?.recordReply(message, time, rpc?.arrivedAt);
    if (!rpc) return undefined;
    rpc.replySentAt ??= time;
    rpc.wasQueued ??= sender?.wasLastQueued ?? false;
    this.#repliedTypes.add(rpc.message.body.type);
    if (sender?.possiblyIgnored === rpc) sender.possiblyIgnored = undefined;
    return rpc;
  }

  /** Also handles a message without a `msg_id`, which enters the inbox but needs no reply. */
  #requestReceived(message: NetworkMessage, time: Nanoseconds): void {
    const { src, dest, body } = message;
    const rpc = this.#trafficByNode.get(src)?.pendingRpcs.get(jsonKey(body.msg_id));
    const isFirstDelivery = rpc?.message === message && rpc.arrivedAt === undefined;
    if (isFirstDelivery) rpc.arrivedAt = time;

    const recipient = this.#trafficByNode.get(dest);
    if (!recipient) return;
    if (body.type === 'init') recipient.recordStart();
    if (recipient.inbox.length < MAX_TRACKED) recipient.inbox.push(message);
    if (!hasMsgId(body)) return;

    recipient.lastReceivedRequest = message;
    if (isClient(src)) {
      recipient.handling = { message, arrivedAt: time };
      recipient.recordClientRequest(recipient.handling);
    } else {
      recipient.receivedRpcs.add(getRequestKey(src, body.msg_id));
      evictOldest(recipient.receivedRpcs);
    }
    const wasIdle = recipient.unanswered === 0 && recipient.pendingRpcs.size === 0;
    recipient.unanswered++;
    if (wasIdle && isFirstDelivery && !this.#repliedTypes.has(body.type)) {
      recipient.possiblyIgnored = rpc;
    }
  }

  #replyReceived({ src, dest, body }: NetworkMessage, time: Nanoseconds): void {
    const recipient = this.#trafficByNode.get(dest);
    if (!recipient) return;
    const key = jsonKey(body.in_reply_to);
    const rpc = recipient.pendingRpcs.get(key);
    if (rpc?.message.dest !== src) return;
    rpc.replyArrivedAt = time;
    rpc.reply = body;
    recipient.pendingRpcs.delete(key);
    recipient.lastCompletedRpcs.set(src, rpc);
    recipient.handling = rpc.causedBy;
  }

  #recordReplyWithoutId({ src, dest, body }: NetworkMessage): void {
    for (const rpc of this.#trafficByNode.get(dest)?.pendingRpcs.values() ?? []) {
      const { message, arrivedAt } = rpc;
      if (message.dest !== src || arrivedAt === undefined) continue;
      if (body.type === `${message.body.type}_ok`) rpc.replyWithoutId ??= body;
    }
  }

  #getPendingRpcs(node: EndpointId): TrackedRpc[] {
    return [...(this.#trafficByNode.get(node)?.pendingRpcs.values() ?? [])];
  }

  /** Returns the unanswered client requests that a node has received since the given time. */
  getUnansweredRequests(node: EndpointId, since: Nanoseconds): ArrivedRequest[] {
    const requests = this.#trafficByNode.get(node)?.pendingClientRequests.values() ?? [];
    return [...requests].filter(({ arrivedAt }) => arrivedAt >= since);
  }

  /** Returns the client request that a reply matches, if it went to a node that didn't ask for it. */
  findMisdirectedRequest({ src, dest, body }: NetworkMessage): NetworkMessage | undefined {
    if (!isReply(body) || isClient(dest)) return undefined;
    // Clients never send replies. If `src` is a client, the node reused the request's envelope
    // without swapping `src` and `dest`.
    const node = isClient(src) ? dest : src;
    const recipient = this.#trafficByNode.get(dest);
    const key = jsonKey(body.in_reply_to);
    const { inbox, receivedRpcs } = this.#trafficByNode.get(node) ?? {};
    const wasAsked =
      recipient?.pendingRpcs.has(key) ||
      recipient?.abandonedIds.has(key) ||
      receivedRpcs?.has(getRequestKey(dest, body.in_reply_to));
    if (node === src && wasAsked) return undefined;
    return inbox?.find(
      (candidate) =>
        isClient(candidate.src) &&
        candidate.body.msg_id === body.in_reply_to &&
        body.type === `${candidate.body.type}_ok`,
    );
  }

  /**
   * Returns the time of a node's last reply, if the node has been silent and a client has been
   * waiting for almost the whole client timeout.
   */
  silentSince(node: EndpointId, now: Nanoseconds): Nanoseconds | undefined {
    const { repliedAt = now, pendingClientRequests } = this.#trafficByNode.get(node) ?? {};
    const [first] = pendingClientRequests?.values() ?? [];
    const latest = now - SILENCE_FRACTION * this.#clientTimeout;
    return first && first.arrivedAt <= latest && repliedAt <= latest ? repliedAt : undefined;
  }

  /**
   * Returns the first message and the first request that a node received after the last message it
   * replied to.
   */
  getNextMessages(node: EndpointId): NetworkMessage[] {
    const { inbox = [] } = this.#trafficByNode.get(node) ?? {};
    const request = inbox.find(({ body }) => hasMsgId(body));
    return [...new Set([inbox[0], request])].filter((message) => message !== undefined);
  }

  /**
   * Returns the RPC that a node appears to be waiting on: its oldest relevant pending RPC, or else
   * its latest RPC if the node has sent no reply since then.
   */
  findAwaitedRpc(node: EndpointId, now: Nanoseconds): TrackedRpc | undefined {
    const traffic = this.#trafficByNode.get(node);
    if (!traffic) return undefined;
    const { repliedAt, pendingRpcs, lastCompletedRpcs, lastRpc } = traffic;
    const silentSince = this.silentSince(node, now);
    // Ignore the RPCs that a silent node sent well before its last reply.
    const from =
      silentSince === undefined ? 0 : silentSince - (1 - SILENCE_FRACTION) * this.#clientTimeout;
    const first = [...pendingRpcs.values()].find(
      ({ requestedAt, message: { dest } }) =>
        requestedAt >= from && requestedAt >= (lastCompletedRpcs.get(dest)?.requestedAt ?? 0),
    );
    return first ?? (lastRpc && lastRpc.requestedAt >= repliedAt ? lastRpc : undefined);
  }

  /** Returns the first unanswered request to another node that was sent since `from` and had arrived by `to`. */
  findUnansweredRpc(node: EndpointId, from: Nanoseconds, to: Nanoseconds): TrackedRpc | undefined {
    return this.#getPendingRpcs(node).find(
      ({ message: { dest }, requestedAt, arrivedAt = Infinity, replySentAt }) =>
        requestedAt >= from &&
        arrivedAt <= to &&
        replySentAt === undefined &&
        this.#trafficByNode.has(dest),
    );
  }

  /**
   * Returns the cycle in the wait-for graph that starts at `node`, if there is one. Each node in
   * the cycle has sent the same request to the next node, which received it and hasn't replied.
   */
  findWaitCycle(node: EndpointId, request: Body): EndpointId[] | undefined {
    const path = [node];
    for (;;) {
      const pendingRpc = this.#getPendingRpcs(path.at(-1)!).findLast(
        ({ message, arrivedAt, replySentAt }) =>
          arrivedAt !== undefined &&
          replySentAt === undefined &&
          hasSamePayload(message.body, request),
      );
      const next = pendingRpc?.message.dest;
      if (next === node) return path;
      if (next === undefined || path.includes(next)) return undefined;
      path.push(next);
    }
  }

  /**
   * Returns a reply that a node sent after its client timed out, no earlier than `since`. `type`
   * optionally restricts the request type.
   */
  findLateReply(node: EndpointId, since: Nanoseconds, type?: unknown): LateReply | undefined {
    const late = [...(this.#trafficByNode.get(node)?.lateReplies.values() ?? [])];
    return late.findLast(
      ({ at, request: { body } }) => at >= since && (type === undefined || body.type === type),
    );
  }

  /** Returns whether a node's last reply had to wait for its replies to earlier requests. */
  wasLastReplyQueued(node: EndpointId): boolean {
    return this.#trafficByNode.get(node)?.wasLastQueued ?? false;
  }

  /** Returns whether a request waits, or has waited, for its recipient to reply to earlier requests. */
  isQueued(
    { message, arrivedAt, wasQueued }: Pick<TrackedRpc, 'message' | 'arrivedAt' | 'wasQueued'>,
    now: Nanoseconds,
  ): boolean {
    const recipient = this.#trafficByNode.get(message.dest);
    return wasQueued ?? (arrivedAt !== undefined && recipient?.isQueued(arrivedAt, now) === true);
  }

  /** Returns whether any request of this type has received a reply. */
  isHandled(type: unknown): boolean {
    return this.#repliedTypes.has(type);
  }

  /**
   * Returns whether nodes appear to ignore a request type: no node has replied to the type,
   * although an idle node received such a request and later replied to other requests.
   */
  isTypeIgnored(type: unknown): boolean {
    if (this.#repliedTypes.has(type)) return false;
    return [...this.#trafficByNode.values()].some(
      ({ possiblyIgnored, repliedAt }) =>
        possiblyIgnored?.message.body.type === type &&
        repliedAt > (possiblyIgnored?.arrivedAt ?? Infinity),
    );
  }
}
