import { isDeepStrictEqual } from 'node:util';
import { isSameJson, jsonKey } from '../../../node/wire/canonical-json.ts';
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
  asked?: TrackedRpc;
  /**
   * The last service request that this request appears to have caused. See `NodeTraffic.handling`.
   */
  lastServiceCall?: TrackedRpc;
}

/** A reply that doesn't correspond to a pending client request. */
interface MisdirectedReply {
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
}

/** A request from a node to another node or a service, with its delivery and reply times. */
export interface TrackedRpc {
  readonly message: NetworkMessage;
  readonly requestedAt: Nanoseconds;
  arrivedAt?: Nanoseconds;
  replySentAt?: Nanoseconds;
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
  /** Messages received after the last message that the node replied to, oldest first. */
  inbox: NetworkMessage[] = [];
  /** The number of unanswered inbound requests, from both clients and nodes. */
  unanswered = 0;
  /** A request that arrived while the node was idle, of a type that no node has replied to yet. */
  receivedWhileIdle: TrackedRpc | undefined;
  lastReceivedRequest: NetworkMessage | undefined;
  lastRpc: TrackedRpc | undefined;
  /**
   * The client request that led, directly or through replies, to the last message that the node received. This is an
   * estimate: a process can receive another message before it reacts to the previous one.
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
  /** Unanswered client requests since the node last started, by `getRequestKey`, oldest first. */
  readonly pendingClientRequests = new Map<string, ArrivedRequest>();
  /** The keys of the client requests that the node replied to most recently. */
  readonly recentlyReplied = new Set<string>();
  /** The latest `msg_id` from each client. */
  readonly lastMsgIds = new Map<EndpointId, unknown>();
  /** The most recent reply sent after the client timed out, by request type. */
  readonly late = new Map<unknown, LateReply>();
}

interface LateReply {
  request: NetworkMessage;
  at: Nanoseconds;
  afterSeconds: number;
}

const getRequestKey = (client: EndpointId, msgId: unknown) => `${client} ${String(msgId)}`;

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
    const { src, dest, body } = message;
    const msgId = body.msg_id ?? undefined;
    const inReplyTo = body.in_reply_to ?? undefined;
    const traffic = this.#trafficByNode.get(src);
    if (msgId === undefined && inReplyTo === undefined) {
      if (traffic) this.#recordReplyWithoutId(message);
      return undefined; // The message is neither a request nor a reply.
    }
    if (inReplyTo !== undefined) {
      if (traffic) recordReply(traffic, message, time);
      if (traffic && isClient(dest)) this.#recordClientReply(traffic, message, time);
      const rpc = this.#trafficByNode.get(dest)?.pendingRpcs.get(jsonKey(inReplyTo));
      if (rpc?.message.dest !== src) return undefined;
      rpc.replySentAt ??= time;
      this.#repliedTypes.add(rpc.message.body.type);
      if (traffic?.receivedWhileIdle === rpc) traffic.receivedWhileIdle = undefined;
      return rpc;
    }
    if (traffic && !isClient(dest)) {
      const rpc = { message, requestedAt: time, causedBy: traffic.handling };
      if (traffic.handling && isService(dest)) traffic.handling.lastServiceCall = rpc;
      traffic.pendingRpcs.set(jsonKey(msgId), rpc);
      evictOldest(traffic.pendingRpcs);
      traffic.lastRpc = rpc;
      // Attribute the request to the only waiting client, or to the client whose request it
      // forwards.
      const [only, ...others] = traffic.pendingClientRequests.values();
      const clientRequest =
        others.length === 0
          ? only
          : [...traffic.pendingClientRequests.values()].find((candidate) =>
              hasSamePayload(body, candidate.message.body),
            );
      if (clientRequest) clientRequest.asked = rpc;
      // The node didn't ignore the request: it reacted by sending or forwarding a request.
      const { receivedWhileIdle } = traffic;
      if (
        receivedWhileIdle &&
        (traffic.lastReceivedRequest === receivedWhileIdle.message ||
          hasSamePayload(body, receivedWhileIdle.message.body))
      ) {
        traffic.receivedWhileIdle = undefined;
      }
      return rpc;
    }
    return undefined;
  }

  received(message: NetworkMessage, time: Nanoseconds): void {
    const { src, dest, body } = message;
    const traffic = this.#trafficByNode.get(dest);
    const inReplyTo = body.in_reply_to ?? undefined;
    if (inReplyTo !== undefined) {
      const rpc = traffic?.pendingRpcs.get(jsonKey(inReplyTo));
      if (!rpc || rpc.message.dest !== src) return;
      rpc.replyArrivedAt = time;
      rpc.reply = body;
      traffic?.pendingRpcs.delete(jsonKey(inReplyTo));
      traffic?.lastCompletedRpcs.set(src, rpc);
      if (traffic) traffic.handling = rpc.causedBy;
      return;
    }
    const rpc = this.#trafficByNode.get(src)?.pendingRpcs.get(jsonKey(body.msg_id));
    const isNew = rpc?.message === message && rpc.arrivedAt === undefined;
    if (isNew) rpc.arrivedAt = time;
    if (!traffic) return;
    if (body.type === 'init') {
      for (const msgId of traffic.pendingRpcs.keys()) traffic.abandonedIds.add(msgId);
      traffic.pendingRpcs.clear();
      traffic.pendingClientRequests.clear();
      traffic.unanswered = 0;
    }
    if (traffic.inbox.length < MAX_TRACKED) traffic.inbox.push(message);
    if (!hasMsgId(body)) return;
    traffic.lastReceivedRequest = message;
    if (isClient(src)) {
      traffic.handling = { message, arrivedAt: time };
      this.#recordClientRequest(traffic, traffic.handling);
    }
    const isIdle = traffic.unanswered++ === 0 && traffic.pendingRpcs.size === 0;
    if (isIdle && isNew && !this.#repliedTypes.has(body.type)) traffic.receivedWhileIdle = rpc;
  }

  #recordClientReply(traffic: NodeTraffic, message: NetworkMessage, at: Nanoseconds): void {
    const { pendingClientRequests, recentlyReplied } = traffic;
    const { dest, body } = message;
    const key = getRequestKey(dest, body.in_reply_to);
    const request = pendingClientRequests.get(key);
    const kind = classifyReply(traffic, request, message);
    const elapsed = at - (request?.arrivedAt ?? at);
    if (request && elapsed >= this.#clientTimeout) {
      const afterSeconds = elapsed / NANOSECONDS_PER_SECOND;
      traffic.late.set(request.message.body.type, { request: request.message, at, afterSeconds });
    }
    pendingClientRequests.delete(key);
    recentlyReplied.add(key);
    evictOldest(recentlyReplied);
    if (!kind) return;
    const waiting = [...pendingClientRequests.values()].filter(
      (candidate) =>
        !candidate.misdirectedReply && body.type === `${candidate.message.body.type}_ok`,
    );
    const isIntended = ({ message: { body: requestBody } }: ArrivedRequest) =>
      kind === 'not asked' && requestBody.msg_id === body.in_reply_to;
    const intended = waiting.find(isIntended) ?? waiting[0];
    if (intended) intended.misdirectedReply = { message, kind, request: request?.message.body };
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

  /** Returns the unanswered client requests that a node has received since the given time. */
  getUnansweredRequests(node: EndpointId, since: Nanoseconds): ArrivedRequest[] {
    const { pendingClientRequests = new Map<string, ArrivedRequest>() } =
      this.#trafficByNode.get(node) ?? {};
    return [...pendingClientRequests.values()].filter(({ arrivedAt }) => arrivedAt >= since);
  }

  /** Detects a reply that was sent to a node although a client is waiting for it. */
  findMisdirectedReply({
    src,
    dest,
    body,
  }: NetworkMessage): { node: EndpointId; client: EndpointId } | undefined {
    const inReplyTo = body.in_reply_to ?? undefined;
    if (inReplyTo === undefined || isClient(dest)) return undefined;
    // Clients never send replies. If `src` is a client, the node reused the request's envelope
    // without swapping `src` and `dest`.
    const node = isClient(src) ? dest : src;
    const recipient = this.#trafficByNode.get(dest);
    const key = jsonKey(inReplyTo);
    if (node === src && (recipient?.pendingRpcs.has(key) || recipient?.abandonedIds.has(key))) {
      return undefined;
    }
    const request = this.#trafficByNode
      .get(node)
      ?.inbox.find(
        (candidate) =>
          isClient(candidate.src) &&
          candidate.body.msg_id === inReplyTo &&
          body.type === `${candidate.body.type}_ok`,
      );
    return request && { node, client: request.src };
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
    return [...new Set([...inbox.slice(0, 1), ...(request ? [request] : [])])];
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
    return [...(this.#trafficByNode.get(node)?.pendingRpcs.values() ?? [])].find(
      ({ message: { dest }, requestedAt, arrivedAt = Infinity, replySentAt }) =>
        requestedAt >= from &&
        arrivedAt <= to &&
        replySentAt === undefined &&
        this.#trafficByNode.has(dest),
    );
  }

  /**
   * Returns the cycle in the wait-for graph that starts at `node`, if there is one. Each node in
   * the cycle has an unanswered request of the given type to the next node.
   */
  findWaitCycle(node: EndpointId, type: unknown): EndpointId[] | undefined {
    const path = [node];
    for (;;) {
      const open = [...(this.#trafficByNode.get(path.at(-1) ?? '')?.pendingRpcs.values() ?? [])];
      const pendingRpc = open.findLast(
        ({ message, replySentAt }) => message.body.type === type && replySentAt === undefined,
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
    const late = [...(this.#trafficByNode.get(node)?.late.values() ?? [])];
    return late.findLast(
      ({ at, request: { body } }) => at >= since && (type === undefined || body.type === type),
    );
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
      ({ receivedWhileIdle, repliedAt }) =>
        receivedWhileIdle?.message.body.type === type &&
        repliedAt > (receivedWhileIdle?.arrivedAt ?? Infinity),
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

function recordReply(
  traffic: NodeTraffic,
  { dest, body }: NetworkMessage,
  time: Nanoseconds,
): void {
  traffic.repliedAt = time;
  traffic.unanswered--;
  const index = traffic.inbox.findIndex(
    ({ src, body: { msg_id: msgId } }) => src === dest && isSameJson(msgId, body.in_reply_to),
  );
  // The list is bounded and may not contain the request. In that case, clear the list.
  traffic.inbox.splice(0, index === -1 ? traffic.inbox.length : index + 1);
}
