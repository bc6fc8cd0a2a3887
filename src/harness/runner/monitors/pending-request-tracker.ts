import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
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
  evictOldest,
  getRequestKey,
  MAX_TRACKED,
  NodeTraffic,
  type TrackedRpc,
} from './node-traffic.ts';

/**
 * Tracks the requests that each node has sent and received, and which of them still await a reply.
 */
export class PendingRequestTracker implements Journal {
  readonly trafficByNode: ReadonlyMap<EndpointId, NodeTraffic>;
  /** Request types that have received at least one reply. */
  readonly repliedTypes = new Set<unknown>();
  /** The client request timeout. */
  readonly clientTimeout: Nanoseconds;

  constructor(nodeIds: readonly EndpointId[], clientTimeout: Nanoseconds) {
    this.clientTimeout = clientTimeout;
    this.trafficByNode = new Map(nodeIds.map((id) => [id, new NodeTraffic(clientTimeout)]));
  }

  /**
   * Records a sent message. Returns the node's RPC that the message starts or replies to, if any.
   */
  sent(message: NetworkMessage, time: Nanoseconds): TrackedRpc | undefined {
    if (isReply(message.body)) return this.#replySent(message, time);
    if (hasMsgId(message.body)) return this.#requestSent(message, time);
    if (this.trafficByNode.has(message.src)) this.#recordReplyWithoutId(message);
    return undefined;
  }

  received(message: NetworkMessage, time: Nanoseconds): void {
    if (isReply(message.body)) this.#replyReceived(message, time);
    else this.#requestReceived(message, time);
  }

  #requestSent(message: NetworkMessage, time: Nanoseconds): TrackedRpc | undefined {
    const { src, dest, body } = message;
    const sender = this.trafficByNode.get(src);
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
    const sender = this.trafficByNode.get(src);
    if (isClient(dest)) {
      sender?.recordClientReply(message, time);
      return undefined;
    }
    const pending = this.trafficByNode.get(dest)?.pendingRpcs.get(jsonKey(body.in_reply_to));
    const rpc = pending?.message.dest === src ? pending : undefined;
    sender?.recordReply(message, time, rpc?.arrivedAt);
    if (!rpc) return undefined;
    rpc.replySentAt ??= time;
    rpc.wasQueued ??= sender?.wasLastQueued ?? false;
    this.repliedTypes.add(rpc.message.body.type);
    if (sender?.possiblyIgnored === rpc) sender.possiblyIgnored = undefined;
    return rpc;
  }

  /** Also handles a message without a `msg_id`, which enters the inbox but needs no reply. */
  #requestReceived(message: NetworkMessage, time: Nanoseconds): void {
    const { src, dest, body } = message;
    const rpc = this.trafficByNode.get(src)?.pendingRpcs.get(jsonKey(body.msg_id));
    const isFirstDelivery = rpc?.message === message && rpc.arrivedAt === undefined;
    if (isFirstDelivery) rpc.arrivedAt = time;

    const recipient = this.trafficByNode.get(dest);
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
    if (wasIdle && isFirstDelivery && !this.repliedTypes.has(body.type)) {
      recipient.possiblyIgnored = rpc;
    }
  }

  #replyReceived({ src, dest, body }: NetworkMessage, time: Nanoseconds): void {
    const recipient = this.trafficByNode.get(dest);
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
    for (const rpc of this.trafficByNode.get(dest)?.pendingRpcs.values() ?? []) {
      const { message, arrivedAt } = rpc;
      if (message.dest !== src || arrivedAt === undefined) continue;
      if (body.type === `${message.body.type}_ok`) rpc.replyWithoutId ??= body;
    }
  }
}
