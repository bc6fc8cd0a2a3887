import { isDeepStrictEqual } from 'node:util';
import { isSameJson, jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { Body, EndpointId } from '../../../node/wire/message.ts';
import { type Nanoseconds, NANOSECONDS_PER_SECOND } from '../../cluster/time/clock.ts';
import {
  isClient,
  isReply,
  type Journal,
  type NetworkMessage,
  hasMsgId,
} from '../../cluster/network/network.ts';
import { isService } from '../../cluster/services/services.ts';

/** The size limit for a node's lists of pending requests, received messages, and recent replies. */
const MAX_TRACKED = 100;
/** A node counts as silent if it has sent no replies for this fraction of the client timeout. */
const SILENCE_FRACTION = 0.9;
/** An unanswered client request is discarded after this many client timeouts. */
const RETENTION_TIMEOUTS = 2;

/** A client request that was delivered to a node. */
export interface ArrivedRequest {
  readonly message: NetworkMessage;
  readonly arrivedAt: Nanoseconds;
  /** An incorrectly addressed reply that the node probably intended for this request. */
  misdirectedReply?: MisdirectedReply;
  /** The last request that the node sent on behalf of this request, if the link is unambiguous. */
  downstreamRpc?: TrackedRpc;
  /**
   * The last service request that this request appears to have caused. See `NodeTraffic.handling`.
   */
  lastServiceCall?: TrackedRpc;
}

/** A reply that doesn't correspond to a pending client request. */
export interface MisdirectedReply {
  readonly message: NetworkMessage;
  /**
   * The error in the reply:
   *
   * - `second`: The node already replied to the request.
   * - `other type`: The reply type doesn't match the request type.
   * - `not asked`: The recipient never sent a request with this ID.
   */
  readonly kind: 'second' | 'other type' | 'not asked';
  /** The request that `in_reply_to` refers to, if that request was pending. */
  readonly request?: Body | undefined;
  /** Whether the recipient was itself waiting for a reply of this type. */
  readonly isRecipientWaiting: boolean;
}

/** A request from a node to another node or a service, with its delivery and reply times. */
export interface TrackedRpc {
  readonly message: NetworkMessage;
  readonly requestedAt: Nanoseconds;
  arrivedAt?: Nanoseconds;
  replySentAt?: Nanoseconds;
  /** Whether the reply had to wait for the replies to earlier requests. */
  wasQueued?: boolean;
  /** When the reply was delivered to the requesting node. */
  replyArrivedAt?: Nanoseconds;
  reply?: Body;
  /** A reply without `in_reply_to`, which the requesting node cannot match to this request. */
  replyWithoutId?: Body;
  /** The client request that the node appeared to be handling when it sent this request. */
  causedBy?: ArrivedRequest | undefined;
}

/** The inbound and outbound requests of one node. */
class NodeTraffic {
  repliedAt: Nanoseconds = 0;
  /** The latest arrival among the requests that the node has replied to. */
  answeredUntil: Nanoseconds = 0;
  /** Whether the last reply had to wait for the replies to earlier requests. */
  wasLastQueued = false;
  /** Messages received after the last message that the node replied to, oldest first. */
  inbox: NetworkMessage[] = [];
  /** The number of unanswered inbound requests, from both clients and nodes. */
  unanswered = 0;
  /** A request that arrived while the node was idle, of a type that no node has replied to yet. */
  possiblyIgnored: TrackedRpc | undefined;
  lastReceivedRequest: NetworkMessage | undefined;
  lastRpc: TrackedRpc | undefined;
  /**
   * The client request that led, directly or through replies, to the last message that the node
   * received. This is an estimate: a process can receive another message before it reacts to the
   * previous one.
   */
  handling: ArrivedRequest | undefined;
  /**
   * The most recent outbound request that each endpoint replied to. Earlier requests to that
   * endpoint are assumed to be handled.
   */
  readonly lastCompletedRpcs = new Map<EndpointId, TrackedRpc>();
  /** Outbound requests whose replies haven't arrived, by `msg_id`. */
  readonly pendingRpcs = new Map<unknown, TrackedRpc>();
  /**
   * The IDs of requests that were pending when the node was killed. Their replies may still arrive.
   */
  readonly abandonedIds = new Set<unknown>();
  /** The keys of the latest requests from nodes. Several requests of one node can share a `msg_id`. */
  readonly receivedRpcs = new Set<string>();
  /** Unanswered client requests since the node last started, by `getRequestKey`, oldest first. */
  readonly pendingClientRequests = new Map<string, ArrivedRequest>();
  /** The keys of the client requests that the node replied to most recently. */
  readonly recentlyReplied = new Set<string>();
  /** The latest `msg_id` from each client. */
  readonly lastMsgIds = new Map<EndpointId, unknown>();
  /** The most recent reply sent after the client timed out, by request type. */
  readonly lateReplies = new Map<unknown, LateReply>();

  /** Forgets the pending requests, as a node does when it restarts. */
  recordStart(): void {
    for (const msgId of this.pendingRpcs.keys()) this.abandonedIds.add(msgId);
    this.pendingRpcs.clear();
    this.pendingClientRequests.clear();
    this.unanswered = 0;
  }

  /**
   * Returns whether a request has spent most of its time in a backlog: the node was still replying to
   * earlier requests, and to no later one. A blocked handler leaves its node silent, or is overtaken.
   */
  isQueued(arrivedAt: Nanoseconds, now: Nanoseconds): boolean {
    return this.answeredUntil <= arrivedAt && this.repliedAt - arrivedAt > now - this.repliedAt;
  }

  /** @param arrivedAt When the request arrived, if it is tracked. */
  recordReply({ dest, body }: NetworkMessage, time: Nanoseconds, arrivedAt?: Nanoseconds): void {
    this.wasLastQueued = arrivedAt !== undefined && this.isQueued(arrivedAt, time);
    this.answeredUntil = Math.max(this.answeredUntil, arrivedAt ?? 0);
    this.repliedAt = time;
    this.unanswered--;
    const index = this.inbox.findIndex(
      ({ src, body: { msg_id: msgId } }) => src === dest && isSameJson(msgId, body.in_reply_to),
    );
    // The list is bounded and may not contain the request. In that case, clear the list.
    this.inbox.splice(0, index === -1 ? this.inbox.length : index + 1);
  }

  /** Attributes an outbound request to the only waiting client request, or to one that it forwards. */
  findClientRequestBehind(outbound: Body): ArrivedRequest | undefined {
    const waiting = [...this.pendingClientRequests.values()];
    if (waiting.length === 1) return waiting[0];
    return waiting.find(({ message }) => hasSamePayload(outbound, message.body));
  }

  /** Returns whether an outbound request directly follows an inbound request, or forwards it. */
  isReactionTo(inbound: NetworkMessage, outbound: Body): boolean {
    return this.lastReceivedRequest === inbound || hasSamePayload(outbound, inbound.body);
  }
}

interface LateReply {
  request: NetworkMessage;
  at: Nanoseconds;
  afterSeconds: number;
}

export const getRequestKey = (sender: EndpointId, msgId: unknown) => `${sender} ${String(msgId)}`;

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
    this.#trafficByNode = new Map(nodeIds.map((id) => [id, new NodeTraffic()]));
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
      if (sender) this.#recordClientReply(sender, message, time);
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
      this.#recordClientRequest(recipient, recipient.handling);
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

  #recordClientReply(traffic: NodeTraffic, message: NetworkMessage, at: Nanoseconds): void {
    const { pendingClientRequests, recentlyReplied } = traffic;
    const { dest, body } = message;
    const key = getRequestKey(dest, body.in_reply_to);
    const request = pendingClientRequests.get(key);
    traffic.recordReply(message, at, request?.arrivedAt);
    const kind = classifyReply(traffic, request, message);
    const elapsed = at - (request?.arrivedAt ?? at);
    if (request && elapsed >= this.#clientTimeout) {
      const afterSeconds = elapsed / NANOSECONDS_PER_SECOND;
      traffic.lateReplies.set(request.message.body.type, {
        request: request.message,
        at,
        afterSeconds,
      });
    }
    pendingClientRequests.delete(key);
    recentlyReplied.add(key);
    evictOldest(recentlyReplied);
    if (!kind) return;
    // Find the waiting request that this incorrect reply was probably meant for.
    const waiting = [...pendingClientRequests.values()].filter(
      (candidate) =>
        !candidate.misdirectedReply && body.type === `${candidate.message.body.type}_ok`,
    );
    const isIntended = ({ message: { body: requestBody } }: ArrivedRequest) =>
      kind === 'not asked' && requestBody.msg_id === body.in_reply_to;
    const intended = waiting.find(isIntended) ?? waiting[0];
    if (!intended) return;
    const isRecipientWaiting = waiting.some((candidate) => candidate.message.src === dest);
    intended.misdirectedReply = {
      message,
      kind,
      request: request?.message.body,
      isRecipientWaiting,
    };
  }

  #recordReplyWithoutId({ src, dest, body }: NetworkMessage): void {
    for (const rpc of this.#trafficByNode.get(dest)?.pendingRpcs.values() ?? []) {
      const { message, arrivedAt } = rpc;
      if (message.dest !== src || arrivedAt === undefined) continue;
      if (body.type === `${message.body.type}_ok`) rpc.replyWithoutId ??= body;
    }
  }

  #recordClientRequest(
    { pendingClientRequests, lastMsgIds }: NodeTraffic,
    request: ArrivedRequest,
  ): void {
    const { src, body } = request.message;
    pendingClientRequests.set(getRequestKey(src, body.msg_id), request);
    lastMsgIds.delete(src); // Reinserting keeps the map ordered from least to most recently used.
    lastMsgIds.set(src, body.msg_id);
    evictOldest(lastMsgIds);
    for (const [key, { arrivedAt }] of pendingClientRequests) {
      if (request.arrivedAt - arrivedAt <= RETENTION_TIMEOUTS * this.#clientTimeout) break;
      pendingClientRequests.delete(key);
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

/**
 * Returns the error in a reply to a client, or `undefined` if the tracked requests reveal no error.
 */
function classifyReply(
  { recentlyReplied, lastMsgIds }: NodeTraffic,
  request: ArrivedRequest | undefined,
  { dest, body: { type, in_reply_to: msgId } }: NetworkMessage,
): MisdirectedReply['kind'] | undefined {
  if (request) {
    const isOfType = type === 'error' || type === `${request.message.body.type}_ok`;
    return isOfType ? undefined : 'other type';
  }
  if (recentlyReplied.has(getRequestKey(dest, msgId))) return 'second';
  return Number(msgId) > Number(lastMsgIds.get(dest)) ? 'not asked' : undefined;
}

function evictOldest(entries: Set<unknown> | Map<unknown, unknown>): void {
  const [oldest] = entries.keys();
  if (entries.size > MAX_TRACKED) entries.delete(oldest);
}

/** Returns whether two message bodies are equal except for `msg_id`. */
function hasSamePayload(candidate: Body, other: Body): boolean {
  return isDeepStrictEqual({ ...candidate, msg_id: 0 }, { ...other, msg_id: 0 });
}
